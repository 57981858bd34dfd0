"""The section `push`: a mention of everyone to thousands of devices, what it costs others, what keywords cost a send,
and the leader's loss."""

import argparse
import base64
import concurrent.futures
import contextlib
import itertools
import json
import math
import secrets
import signal
import statistics
import time
from collections.abc import Callable, Iterator

import clusters
import foreign
import goals
import nginx_server
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison
from plain_clients import MESSENGER, Service, running
from webhook_clients import LoggingReceiver

ROWS = ("everyone", "sends", "keywords", "failover")
ACCOUNTS = "/raftogram.v1.Accounts/"
DEVICES = 5000
QUICK_DEVICES = 500
DEVICES_EACH = 10  # of one person: a session costs a password hash
DELAY_SECONDS = 2
SLICE_SECONDS = 1
SLICE_PUSHES = 15_000  # enough to outlast a slice
KEYWORD_PEOPLE = 1000
KEYWORDS_EACH = 20
KEYWORD_SENDS = 2000
SETUP_THREADS = 16  # whose writes share a commit
KEYWORD_TEXT = "The rollout of PAY-412 is done on two nodes, and I will look at the third one after lunch. Any doubts?"
# The browser's key in the example of RFC 8291. Nothing is decrypted here.
POINT = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "push", ROWS)
    group.add_argument("--devices", type=int, metavar="N", help=f"with a subscription ({DEVICES})")


def in_parallel[T](count: int, action: Callable[[int], T]) -> list[T]:
    with concurrent.futures.ThreadPoolExecutor(SETUP_THREADS) as pool:
        return list(pool.map(action, range(count)))


class Team:
    """People with devices, who join the channels that it creates."""

    def __init__(self, service: Service, receiver: LoggingReceiver, setup_code: str, devices: int) -> None:
        self.service, self.receiver, self.devices = service, receiver, devices
        self.numbers = itertools.count()
        self.tokens: list[str] = []
        password = secrets.token_urlsafe()
        with contextlib.closing(service.client()) as client:
            def register(code: str, user_id: str) -> str:
                request = {"code": code, "userId": user_id, "password": password}
                return str(client.call("Register", request, ACCOUNTS)["token"])

            self.admin = register(setup_code, "admin")
            self.call(self.admin, "CreateChannel", {"channelId": foreign.CHANNEL})
            for first in range(0, devices, DEVICES_EACH):
                code = self.call(self.admin, "CreateInvite", {"roles": ["member"]}, ACCOUNTS)["code"]
                self.tokens.append(register(code, f"u{first}"))
                for device in range(first, min(first + DEVICES_EACH, devices)):
                    auth = base64.urlsafe_b64encode(secrets.token_bytes(16)).decode()
                    subscription = {"endpoint": f"http://{receiver.address}/{device}", "p256dh": POINT, "auth": auth}
                    self.call(self.tokens[-1], "RegisterPush", subscription, "/raftogram.v1.Push/")

    def call(self, token: str, method: str, request: Result, *service: str) -> Result:
        with contextlib.closing(self.service.client(token)) as client:
            return client.call(method, request, *service)

    def channel(self, people: int | None = None) -> str:
        """Only the first `people` join it, if that is given."""
        channel_id = f"town{next(self.numbers)}"
        self.call(self.admin, "CreateChannel", {"channelId": channel_id})
        for token in self.tokens[:people]:
            self.call(token, "JoinChannel", {"channelId": channel_id})
        return channel_id

    def mention(self, channel_ids: list[str]) -> float:
        """Returns the wall time before the first send. Only pushes from now on count."""
        time.sleep(max(DELAY_SECONDS, goals.SETTLE_SECONDS))  # a channel rests for one delay after a push
        self.receiver.await_deliveries(0)
        self.receiver.times.clear()
        began = time.time()
        for channel_id in channel_ids:
            self.call(self.admin, "SendMessage", {"channelId": channel_id, "text": "@channel lunch is here"})
        return began


class Section(goals.Section):
    @contextlib.contextmanager
    def team(self, nginx: str, devices: int) -> Iterator[Team]:
        log, code_file = self.folder / "pushes.log", self.folder / "setup_code"
        log.touch()
        code_file.touch(mode=0o600)
        code_file.write_text(secrets.token_urlsafe())
        with nginx_server.running(nginx, self.folder, f"access_log {log} push buffer=64k flush=20ms; return 201;",
                                  "log_format push '$msec $request_uri$http_topic';") as server:
            cluster = clusters.Raftogram(self.folder, self.daemon, "push", settings=(
                f"push: {{contact: 'mailto:bench@example.com', allowed_hosts: ['{server.address}'], "
                f"delay: {DELAY_SECONDS}s}}\n"
                f"auth:\n  mode: required\n  accounts: {{enabled: true, setup_code_file: {code_file}}}\n"
                '  roles:\n    member: {channels: {"*": [read, send]}}\n'
                '    admin: {channels: {"*": [read, send, create]}, cluster: [users]}\n'))
            with running(cluster, self.arguments.keep) as service:
                yield Team(service, LoggingReceiver(server, log), code_file.read_text(), devices)

    def everyone(self, team: Team) -> list[Result]:
        channel_id = team.channel()
        rounds: list[Result] = []
        for _ in range(self.arguments.rounds):
            began = team.mention([channel_id])
            rounds.append({"seconds": team.receiver.await_deliveries(team.devices)[-1] - began - DELAY_SECONDS})
        return rounds

    def sends(self, team: Team) -> list[Result]:
        channel_ids = [team.channel() for _ in range(math.ceil(SLICE_PUSHES / team.devices))]
        count = len(channel_ids) * team.devices

        def p99_ms() -> float:
            result = foreign.load(team.service.cluster.address(team.service.leader), "write", "raftogram", 1,
                                  SLICE_SECONDS, self.arguments.size, token=team.admin)
            return float(result["latencyUs"]["p99"]) / 1000

        def quiet() -> float:
            team.mention([])
            return p99_ms()

        def pushing() -> float:
            team.mention(channel_ids)
            team.receiver.await_deliveries(1)
            p99, ended = p99_ms(), time.time()
            if team.receiver.await_deliveries(count)[-1] < ended - SLICE_SECONDS / 2:
                raise Failure("the pushes have ended before the measurement")
            return p99

        def dead() -> float:
            team.receiver.process.send_signal(signal.SIGSTOP)
            try:
                team.mention(channel_ids)
                time.sleep(DELAY_SECONDS)
                p99 = p99_ms()
            finally:
                team.receiver.process.send_signal(signal.SIGCONT)
            team.receiver.await_deliveries(count)
            return p99

        cases = [quiet, pushing, dead]
        return [{case.__name__: case() for case in cases[number % 3:] + cases[:number % 3]}
                for number in range(self.arguments.rounds)]

    def keywords(self, team: Team) -> list[Result]:
        """The leader matches each message for push and for a watcher. Some keywords begin with its words."""
        channel_id, cluster = team.channel(people=1), team.service.cluster

        def add_person(number: int) -> str:
            team.call(team.admin, "CreateBot", {"userId": f"k{number}", "roles": ["member"]}, ACCOUNTS)
            token = str(team.call(team.admin, "CreateToken", {"userId": f"k{number}"}, ACCOUNTS)["token"])
            team.call(token, "JoinChannel", {"channelId": channel_id})
            return token

        people = in_parallel(KEYWORD_PEOPLE, add_person)

        def set_keywords(number: int, count: int) -> None:
            words = [f"{('topic', 'PAY-9', 'the ')[place % 3]}{number}{place:02}" for place in range(count)]
            team.call(people[number], "SetNotifications", {"settings": {"keywords": {"words": words}}}, ACCOUNTS)

        def send(count: int) -> Result:
            in_parallel(KEYWORD_PEOPLE, lambda number: set_keywords(number, count))
            request, seconds = {"channelId": channel_id, "text": KEYWORD_TEXT}, []
            team.call(team.admin, "SendMessage", request)  # which has the leader load the keywords
            time.sleep(goals.SETTLE_SECONDS)
            cpu_before = sum(cluster.cpu_seconds())
            with contextlib.closing(team.service.client(team.admin)) as client:
                for _ in range(KEYWORD_SENDS):
                    began = time.perf_counter()
                    client.call("SendMessage", request)
                    seconds.append(time.perf_counter() - began)
            time.sleep(max(DELAY_SECONDS, goals.SETTLE_SECONDS))
            return {"p50": statistics.median(seconds) * 1e6,
                    "cpu": (sum(cluster.cpu_seconds()) - cpu_before) / KEYWORD_SENDS * 1e6}

        with contextlib.closing(team.service.client(people[0])) as watcher:
            body = json.dumps({"joinedOnly": True}).encode()
            watcher.request(f"{MESSENGER}WatchChannels", len(body).to_bytes(5) + body, "application/connect+json")
            with watcher.response():
                cases = [("without", 0), ("with", KEYWORDS_EACH)]
                return [{name: send(count) for name, count in cases[::-1 if number % 2 else 1]}
                        for number in range(self.arguments.rounds)]

    def failover(self, team: Team) -> list[Result]:
        service = team.service
        losses: list[Result] = []
        for _ in range(self.arguments.losses):
            began = team.mention([team.channel()])
            time.sleep(DELAY_SECONDS * 0.8)  # after the leader has written its position
            service.cluster.signal_node(service.leader, signal.SIGKILL)
            with contextlib.suppress(Failure):
                team.receiver.await_deliveries(team.devices)
            losses.append({"missed": team.devices - len(team.receiver.times),
                           "seconds": max(team.receiver.times.values(), default=time.time()) - began})
            service.restart(service.leader)
        return [{**each, "missed": sum(loss["missed"] for loss in losses)} for each in losses]

    def run(self, say: Callable[[str], None]) -> Result:
        devices = max(1, self.arguments.devices or (QUICK_DEVICES if self.arguments.quick else DEVICES))
        nginx = nginx_server.find()
        if nginx is None or foreign.program() is None:
            say("push: needs nginx (./do setup) and h2load (nghttp2-client); left out")
            return {"devices": devices, **goals.run_rows("push", {}, say)}
        needs_devices = set(self.arguments.push_rows) != {"keywords"}
        with self.team(nginx, devices if needs_devices else DEVICES_EACH) as team:
            rows: dict[str, Callable[[], list[Result]]] = {
                "everyone": lambda: self.everyone(team), "sends": lambda: self.sends(team),
                "keywords": lambda: self.keywords(team), "failover": lambda: self.failover(team)}
            chosen = {row: rows[row] for row in ROWS if row in self.arguments.push_rows}
            return {"devices": devices, **goals.run_rows("push", chosen, say)}


def title(document: Result) -> str:
    return (f"`@channel` reaches {document['devices']:,} devices, {DEVICES_EACH} for each person, with a delay of "
            f"{DELAY_SECONDS} s. `sends` compares another channel's sends meanwhile to those without pushes")


REPORT = goals.Report("push", title, [
    Amount("everyone", "from the end of the delay to the last request, s", "seconds", 10, 2, relation="at most"),
    Comparison("sends", "while pushing, p99 ms", lambda run: (run["quiet"], run["pushing"]), 1.5),
    Comparison("sends", "with a service that hangs, p99 ms", lambda run: (run["quiet"], run["dead"]), 1.5),
    Comparison("keywords", "a send with 20 keywords for each of 1,000 people, p50 us",
               lambda run: (run["without"]["p50"], run["with"]["p50"]), 1.05, 0),
    Comparison("keywords", "the same, CPU us of all nodes",
               lambda run: (run["without"]["cpu"], run["with"]["cpu"]), 1.05, 0),
    Amount("failover", "devices missed after kill -9 during the delay", "missed", 0, 0, is_once=True,
           relation="at most"),
    Amount("failover", "from the send to the last request, s", "seconds", digits=2),
])
