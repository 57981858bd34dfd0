"""The section `scheduled`: many messages that are due in one second, the leader's loss, and many that only wait."""

import argparse
import concurrent.futures
import contextlib
import math
import secrets
import signal
import time
from collections.abc import Callable, Iterator

import clusters
import goals
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison
from plain_clients import Client, Service, running

ROWS = ("sends", "failover", "idle")
ACCOUNTS = "/raftogram.v1.Accounts/"
DUE = 10_000
QUICK_DUE = 1000
WAITING_FACTOR = 10
EACH = 100  # that an account may have
THREADS = 16
DAY_SECONDS = 86400
PATIENCE_SECONDS = 60
QUIET_SECONDS = 2
IDLE_SECONDS = 20


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "scheduled", ROWS)
    group.add_argument("--scheduled-due", type=int, metavar="N",
                       help=f"in one second ({DUE}); {WAITING_FACTOR} times as many wait")


def count_stored(client: Client, channel: str) -> int:
    newest = client.call("ReadHistory", {"channelId": channel, "beforeSequence": str(2**63), "limit": 1})
    return sum(int(message["sequence"]) for message in newest["messages"])


def p99_ms(seconds: list[float]) -> float:
    if not seconds:
        raise Failure("the messages were sent before another send could be measured: raise --scheduled-due")
    return sorted(seconds)[math.ceil(len(seconds) * 0.99) - 1] * 1000


class Team:
    """Bots that schedule, and an admin who sends and reads."""

    def __init__(self, service: Service, setup_code: str, size: int) -> None:
        self.service, self.text = service, "x" * size
        self.admin, self.other_channel = service.register_admin(setup_code)

    def client(self, token: str = "") -> contextlib.closing[Client]:
        return contextlib.closing(self.service.client(token or self.admin))

    def add_authors(self, messages: int) -> list[str]:
        """Returns the tokens of enough new accounts."""
        with self.client() as admin:
            ids = [f"b{secrets.token_hex(8)}" for _ in range(messages // EACH)]
            for user_id in ids:
                admin.call("CreateBot", {"userId": user_id, "roles": ["member"]}, ACCOUNTS)
            return [admin.call("CreateToken", {"userId": user_id}, ACCOUNTS)["token"] for user_id in ids]

    def schedule(self, authors: list[str], due: float, each: int = EACH) -> str:
        """Returns a new channel, for which all are due at the same time."""
        channel = secrets.token_hex(8)
        with self.client() as admin:
            admin.call("CreateChannel", {"channelId": channel})

        def schedule_all(token: str) -> None:
            with self.client(token) as author:
                for number in range(each):  # without a client id, which would hide a second sending
                    message = {"channelId": channel, "text": f"{number} {self.text}"}
                    author.call("ScheduleMessage", {"message": message, "sendUnixMs": int(due * 1000)})

        with concurrent.futures.ThreadPoolExecutor(THREADS) as pool:
            list(pool.map(schedule_all, authors))
        return channel

    def prepare_burst(self, count: int) -> tuple[str, float]:
        """Returns its channel and time. A sample tells how long scheduling takes on this machine."""
        authors, samplers = self.add_authors(count), self.add_authors(min(count, THREADS * EACH))
        began = time.time()
        self.schedule(samplers, began + DAY_SECONDS, EACH // 5)
        seconds = (time.time() - began) * 5 * len(authors) / len(samplers)
        due = math.ceil(time.time() + 2 * seconds + goals.SETTLE_SECONDS + QUIET_SECONDS)
        channel = self.schedule(authors, due)
        if time.time() > due - QUIET_SECONDS:
            raise Failure("scheduling took over twice as long as its sample")
        time.sleep(max(0, due - QUIET_SECONDS - time.time()))
        return channel, due

    def await_stored(self, channel: str, count: int, pause_seconds: float) -> None:
        """Gives up in silence: the missing ones are a result."""
        deadline = time.time() + PATIENCE_SECONDS
        with self.client() as admin:
            while count_stored(admin, channel) < count and time.time() < deadline:
                time.sleep(pause_seconds)

    def history(self, channel: str) -> Iterator[Result]:
        page: Result = {"hasMore": True, "messages": [{"sequence": 0}]}
        with self.client() as admin:
            while page["hasMore"]:
                after = page["messages"][-1]["sequence"]
                page = admin.call("ReadHistory", {"channelId": channel, "afterSequence": after, "limit": 1000})
                yield from page["messages"]

    def arrivals(self, channel: str, count: int, due: float) -> Result:
        messages = list(self.history(channel))
        if not messages:
            raise Failure("no scheduled message has arrived")
        distinct = {(message["authorId"], message["payload"]) for message in messages}
        delays = [int(message["timestampUnixMs"]) / 1000 - due for message in messages]
        return {"missing": count - len(distinct), "repeated": len(messages) - len(distinct),
                "early": sum(delay < 0 for delay in delays), "first": min(delays), "last": max(delays)}


class Section(goals.Section):
    def sends(self, team: Team, count: int) -> Result:
        """Only the sends that overlap the burst count, from its first message to its last."""
        channel, due = team.prepare_burst(count)
        spans = []
        with team.client() as admin, concurrent.futures.ThreadPoolExecutor(1) as pool:
            stored = pool.submit(team.await_stored, channel, count, 0.5)
            while not stored.done():
                began = time.time() - due
                admin.call("SendMessage", {"channelId": team.other_channel, "text": team.text})
                spans.append((began, time.time() - due))
            stored.result()
        result = team.arrivals(channel, count, due)
        busy = [end - began for began, end in spans if end >= result["first"] and began <= result["last"]]
        return {**result, "quiet": p99_ms([end - began for began, end in spans if end < 0]), "busy": p99_ms(busy)}

    def failover(self, team: Team, count: int) -> Result:
        service, killed = team.service, team.service.leader
        channel, due = team.prepare_burst(count)
        team.await_stored(channel, count // 4, 0.002)
        service.cluster.signal_node(killed, signal.SIGKILL)
        killed_at = time.time() - due
        service.cluster.await_end(killed)
        service.leader = clusters.await_condition("a new leader", service.cluster.leader)
        team.await_stored(channel, count, 0.1)
        service.restart(killed)
        time.sleep(goals.SETTLE_SECONDS)  # for any repeats
        result = team.arrivals(channel, count, due)
        if result["last"] < killed_at and result["missing"] == 0:
            raise Failure("all were sent before the kill: raise --scheduled-due")
        return result

    def idle(self, team: Team, count: int) -> Result:
        seconds = QUIET_SECONDS if self.arguments.quick else IDLE_SECONDS

        def cpu_ms_per_second() -> float:
            time.sleep(max(goals.SETTLE_SECONDS, seconds / 2))
            before = sum(team.service.cluster.cpu_seconds())
            time.sleep(seconds)
            return (sum(team.service.cluster.cpu_seconds()) - before) * 1000 / seconds

        authors = team.add_authors(count * WAITING_FACTOR)
        without = cpu_ms_per_second()
        team.schedule(authors, time.time() + DAY_SECONDS)
        return {"without": without, "waiting": cpu_ms_per_second()}

    def on_new_cluster(self, measure: Callable[[Team, int], Result], count: int, rounds: int) -> list[Result]:
        code_file = self.folder / "setup_code"
        code_file.touch(mode=0o600)
        code_file.write_text(secrets.token_urlsafe())
        cluster = clusters.Raftogram(self.folder, self.daemon, measure.__name__, settings=(
            f"auth:\n  mode: required\n  accounts: {{enabled: true, setup_code_file: {code_file}}}\n"
            '  roles:\n    member: {channels: {"*": [read, send]}}\n'
            '    admin: {channels: {"*": [read, send, create]}, cluster: [users], conversations: [create]}\n'))
        with running(cluster, self.arguments.keep) as service:
            team = Team(service, code_file.read_text(), self.arguments.size)
            return [measure(team, count) for _ in range(rounds)]

    def run(self, say: Callable[[str], None]) -> Result:
        count = max(1, (self.arguments.scheduled_due or (QUICK_DUE if self.arguments.quick else DUE)) // EACH) * EACH
        rows: dict[str, Callable[[], list[Result]]] = {
            "sends": lambda: self.on_new_cluster(self.sends, count, self.arguments.rounds),
            "failover": lambda: self.on_new_cluster(self.failover, count, 1),
            "idle": lambda: self.on_new_cluster(self.idle, count, 1)}
        chosen = {row: rows[row] for row in ROWS if row in self.arguments.scheduled_rows}
        return {"due": count, "waiting": count * WAITING_FACTOR, **goals.run_rows("scheduled", chosen, say)}


def title(document: Result) -> str:
    return f"{document['due']:,} scheduled messages are due at once. In `idle`, {document['waiting']:,} wait"


REPORT = goals.Report("scheduled", title, [
    Comparison("sends", "another send meanwhile, p99 ms", lambda run: (run["quiet"], run["busy"]), 3),
    Amount("sends", "from their time to the last one, s", "last", 5),
    Amount("failover", "missing after kill -9", "missing", 0, 0, relation="at most"),
    Amount("failover", "sent twice", "repeated", 0, 0, relation="at most"),
    Amount("failover", "sent early", "early", 0, 0, relation="at most"),
    Amount("failover", "from their time to the last one, s", "last", 5),
    Comparison("idle", "CPU time of three nodes, ms per s", lambda run: (run["without"], run["waiting"]), 1.2),
])
