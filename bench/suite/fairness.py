"""The section `fairness`: what another user notices while one member goes to the limits. Each row starts a cluster of
its own, with the shipped roles."""

import argparse
import asyncio
import contextlib
import functools
import itertools
import math
import pathlib
import re
import secrets
import textwrap
import time
import uuid
from collections.abc import Awaitable, Callable

import account_clients
import clusters
import fairness_floods as floods
import fairness_pushes
import goals
import peers
import private_clients
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison
from plain_clients import Client, Service, running

# These have the shipped daily allowances too, which would end the other floods at once.
SHIPPED_ROWS = ("thread-replies", "unread-responses", "pushes")
ROWS = ("unread", "watchers", "searches", "history", "slack-history", "uploads", "hook-posts", "channels",
        "direct-channels", *SHIPPED_ROWS)
SHIPPED_LIMITS = "limits:\n  per_client: {channels_per_day: 200, bytes_per_day: 512MiB}\n"
MEMORY_MIB = 512  # limits.memory, as by default
PROBES = ("delivery", "login", "channel list", "/livez")
ACCOUNTS = "/raftogram.v1.Accounts/"
HOOKS = "/raftogram.v1.Hooks/"
PUSH = "/raftogram.v1.Push/"
PASSWORD = "the right password"
GENERAL = "general"  # the member writes here; the other user has it in their list
QUIET = "quiet"  # the other user's deliveries
PROBE_INTERVAL_SECONDS = 0.02
LOGIN_INTERVAL_SECONDS = 0.25
PUSH_INTERVAL_SECONDS = 0.2
PUSH_PATIENCE_SECONDS = 20
SECONDS_FACTOR = 3  # of --seconds: a p99 needs many samples
SHIPPED_SECONDS_FACTOR = 8  # their floods take seconds to fill the node
PAUSED_SECONDS_FACTOR = 32  # thread-replies gets a batch through every few seconds, and a p99 has to span many
NAMED_MESSAGES = 11_500
WATCHED_CHANNELS = 1000
SEARCHED_MESSAGES = 50_000
GROUP_MEMBERS = 20  # accounts that the direct channels combine
FOLLOWERS = 50  # as many as get an inbox item of their own for each reply
REPLIES = 300  # of a batch
PREFERENCES = 256
PREFERENCE_BYTES = 4096
DEVICES = 20
OWN_CHANNELS = 190
MENTIONS_OF_ALL = 27  # in each; together a little more than a walk of the inbox looks at


def add_arguments(parser: argparse.ArgumentParser) -> None:
    goals.add_group(parser, "fairness", ROWS)


class Team:
    """An admin, the member "mallory" and the other user, "bo". Logins are timed as "cy", to keep the sessions of bo."""

    def __init__(self, service: Service, setup_code: str, push_service: fairness_pushes.PushService) -> None:
        self.service = service
        self.push_service = push_service
        self.has_devices = False
        self.address = service.cluster.http_address(service.leader)
        self.admin = self.register("admin", setup_code)
        self.member, self.other, _ = (self.join(user_id) for user_id in ("mallory", "bo", "cy"))
        for channel in (GENERAL, QUIET):
            self.call(self.admin, "CreateChannel", {"channelId": channel})

    def call(self, token: str, method: str, request: Result, *service: str) -> Result:
        with contextlib.closing(Client(self.address, token)) as client:
            return client.call(method, request, *service)

    def register(self, user_id: str, code: str) -> str:
        request = {"code": code, "userId": user_id, "password": PASSWORD}
        return str(self.call("", "Register", request, ACCOUNTS)["token"])

    def join(self, user_id: str, role: str = "member") -> str:
        return self.register(user_id, self.call(self.admin, "CreateInvite", {"roles": [role]}, ACCOUNTS)["code"])

    def write(self, channel: str, count: int, text_of: Callable[[int], str], batch: int = 500) -> None:
        for begin in range(0, count, batch):
            messages = [{"channelId": channel, "text": text_of(number)}
                        for number in range(begin, min(count, begin + batch))]
            self.call(self.member, "SendMessages", {"messages": messages})

    # Each of these prepares the data of a row, and returns its flood.

    def unread(self) -> floods.Flood:
        notes = self.call(self.member, "OpenDirect", {})["channel"]["channelId"]
        self.write(notes, NAMED_MESSAGES, lambda _: "@a " * 64)
        self.write(GENERAL, NAMED_MESSAGES, lambda number: " ".join(f"@u{number}-{name}" for name in range(64)))
        return floods.calls("ListUnread", itertools.repeat({}))

    def watchers(self) -> floods.Flood:
        for number in range(WATCHED_CHANNELS):
            self.call(self.member, "CreateChannel", {"channelId": f"watched{number}"})
        return floods.watchers

    def searches(self) -> floods.Flood:
        self.write(GENERAL, SEARCHED_MESSAGES, lambda number: f"one two three word{number}")
        # Every message has the words, and none the phrase. The index has no pair with a prefix.
        queries = ({"query": query, "limit": 1000} for query in ("one", "word*", '"three two*"'))
        return floods.calls("SearchMessages", itertools.cycle(queries))

    def history(self) -> floods.Flood:
        self.write(GENERAL, 20_000, lambda _: "x" * 1000)
        pages = ({"channelId": GENERAL, "afterSequence": after, "limit": 1000} for after in range(1, 19_000, 97))
        return floods.calls("ReadHistory", itertools.cycle(pages))

    def slack_history(self) -> floods.Flood:
        self.write(GENERAL, 1, lambda _: "*a _b `c #d " * 3400)  # 40 kB of signs that Slack might take for markup
        return floods.slack_history(GENERAL)

    def uploads(self) -> floods.Flood:
        return floods.uploads(GENERAL)

    def hook_posts(self) -> floods.Flood:
        leaver = self.join("leaver", "admin")
        paths = [self.call(token, "CreateIncomingHook", {"channelId": GENERAL, "name": "flood"}, HOOKS)["path"]
                 for token in (self.admin, leaver)]
        self.call(self.admin, "SetDisabled", {"userId": "leaver", "isDisabled": True}, ACCOUNTS)  # pauses a hook
        return floods.hook_posts(paths)

    def channels(self) -> floods.Flood:
        return floods.calls("CreateChannel", ({"channelId": uuid.uuid4().hex} for _ in itertools.count()))

    def direct_channels(self) -> floods.Flood:
        others = [f"other{number}" for number in range(GROUP_MEMBERS)]
        for user_id in others:
            self.call(self.admin, "CreateBot", {"userId": user_id}, ACCOUNTS)

        def group(_: int) -> Result:
            return {"userIds": ["bo", *secrets.SystemRandom().sample(others, 7)]}

        return floods.calls("OpenDirect", map(group, itertools.count()))

    def thread_replies(self) -> floods.Flood:
        followers = [f"follower{number}" for number in range(FOLLOWERS)]
        for user_id in followers:
            self.call(self.admin, "CreateBot", {"userId": user_id}, ACCOUNTS)
        root = self.call(self.member, "SendMessage", {"channelId": GENERAL, "text": "a thread"})["sequence"]
        reply = {"channelId": GENERAL, "targetSequence": root, "inThread": True, "text": "x"}
        self.call(self.member, "SendMessage", {**reply, "text": " ".join(f"@{user_id}" for user_id in followers)})
        return floods.calls("SendMessages", itertools.repeat({"messages": [reply] * REPLIES}))

    def unread_responses(self) -> floods.Flood:
        for number in range(PREFERENCES):  # JSON takes six bytes for each of these characters
            self.call(self.member, "SetPreference", {"key": f"key{number}", "value": "\x01" * PREFERENCE_BYTES})
        return floods.unread_calls("ListPreferences")

    def pushes(self) -> floods.Flood:
        mentions = [{"channelId": f"own{number}", "text": "@all"} for number in range(OWN_CHANNELS)]
        for mention in mentions:
            for method in ("CreateChannel", "JoinChannel"):
                self.call(self.member, method, {"channelId": mention["channelId"]})
        for _ in range(MENTIONS_OF_ALL):
            self.call(self.member, "SendMessages", {"messages": mentions})
        time.sleep(2 * fairness_pushes.DELAY_SECONDS)  # or these would be pushed in the calm phase
        for number in range(DEVICES):
            self.call(self.member, "RegisterPush", self.push_service.subscription(str(number)), PUSH)
        self.call(self.other, "RegisterPush", self.push_service.subscription(fairness_pushes.WATCHED_DEVICE), PUSH)
        self.has_devices = True
        return floods.periodic_batch(mentions, fairness_pushes.DELAY_SECONDS)


def p99_of(times: list[float]) -> float:
    return sorted(times)[math.ceil(0.99 * len(times)) - 1]


async def p99_ms(probe: Callable[[], Awaitable[object]], interval: float, seconds: float, refusals: list[str]) -> float:
    """Times count from when a probe was due, so that a stall counts for every probe that it held back."""
    begin, times = time.perf_counter(), []
    for number in range(math.ceil(seconds / interval)):
        due = begin + number * interval
        await asyncio.sleep(due - time.perf_counter())
        try:
            await probe()
        except Failure as failure:
            refusals.append(str(failure))
        times.append(time.perf_counter() - due)
        if times[-1] > seconds:  # so far behind that the rest could take many minutes
            break
    return p99_of(times) * 1000


async def push_p99_ms(team: Team, seconds: float, refusals: list[str]) -> float:
    """From the end of push.delay until the other user's push arrives, or until the patience ends."""
    if not team.has_devices:
        return 0
    arrivals, due = team.push_service.arrivals, []
    arrivals.clear()
    async with account_clients.connect(team.address, team.admin) as connection:
        async def mention() -> None:
            channel = {"channelId": uuid.uuid4().hex}  # the pushes of one channel would be merged
            await connection.call("Messenger/CreateChannel", channel)
            begin = time.perf_counter()
            await connection.call("Messenger/SendMessage", {**channel, "text": "@bo"})
            due.append(begin + fairness_pushes.DELAY_SECONDS)

        await p99_ms(mention, PUSH_INTERVAL_SECONDS, seconds, refusals)
    deadline = time.perf_counter() + PUSH_PATIENCE_SECONDS
    while len(arrivals) < len(due) and time.perf_counter() < deadline:
        await asyncio.sleep(PROBE_INTERVAL_SECONDS)
    ends = itertools.chain(arrivals, itertools.repeat(deadline))
    return p99_of([end - begin for begin, end in zip(due, ends, strict=False)] or [PUSH_PATIENCE_SECONDS]) * 1000


async def sample_memory(team: Team, samples: list[int]) -> None:
    """Adds each node's anonymous resident bytes until it is cancelled. The kernel's own peak includes the store."""
    while True:
        for process in team.service.cluster.processes:
            status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
            samples.extend(int(size) * 1024 for size in re.findall(r"RssAnon:\s*(\d+)", status))
        await asyncio.sleep(PROBE_INTERVAL_SECONDS)


async def probe_all(team: Team, seconds: float) -> Result:
    """Returns the p99 of each of PROBES and of pushes, their failures, and the peak memory. Each has a connection."""
    refusals: list[str] = []
    memory: list[int] = []
    sampler = asyncio.create_task(sample_memory(team, memory))
    socket = await private_clients.connect(team.address, team.other)
    delivered = asyncio.Event()
    socket.on_page = lambda _: delivered.set()
    await socket.call("Subscribe", {"channelId": QUIET, "liveOnly": True})

    async def deliver() -> None:
        delivered.clear()
        await socket.call("SendMessage", {"channelId": QUIET, "text": "hello"})
        await private_clients.in_time("a delivery", delivered.wait())

    async with (account_clients.connect(team.address) as login, account_clients.connect(team.address) as anonymous,
                account_clients.connect(team.address, team.other) as lists):
        async def list_channels() -> None:
            await lists.call("Messenger/ListChannels", {})
            await lists.call("Messenger/ListUnread", {})

        async def check_live() -> None:
            if (await anonymous.request("GET /livez"))[0] != 200:
                raise Failure("/livez failed")

        with contextlib.closing(socket.transport):
            results = await asyncio.gather(
                p99_ms(deliver, PROBE_INTERVAL_SECONDS, seconds, refusals),
                p99_ms(lambda: login.call("Accounts/Login", {"userId": "cy", "password": PASSWORD}),
                       LOGIN_INTERVAL_SECONDS, seconds, refusals),
                p99_ms(list_channels, 5 * PROBE_INTERVAL_SECONDS, seconds, refusals),
                p99_ms(check_live, PROBE_INTERVAL_SECONDS, seconds, refusals),
                push_p99_ms(team, seconds, refusals))
    sampler.cancel()
    return {**dict(zip((*PROBES, "push"), results, strict=True)), "refusals": refusals, "memory": max(memory)}


class Section(goals.Section):
    def __init__(self, arguments: argparse.Namespace, folder: pathlib.Path, daemon: str) -> None:
        super().__init__(arguments, folder, daemon)
        self.setup_code = secrets.token_urlsafe()
        (self.folder / "setup_code").touch(mode=0o600)
        (self.folder / "setup_code").write_text(self.setup_code)

    def cluster(self, name: str, settings: str) -> clusters.Raftogram:
        roles = textwrap.indent((peers.ROOT / "conf/roles.yaml").read_text(), "    ")
        return clusters.Raftogram(self.folder, self.daemon, name, settings=settings + (
            "files: {quota: 4GiB}\nsearch: {enabled: true}\nauth:\n  mode: required\n"
            f"  accounts: {{enabled: true, setup_code_file: {self.folder}/setup_code}}\n  roles:\n{roles}"))

    def measure_round(self, name: str, row: str) -> Result:
        is_shipped = row in SHIPPED_ROWS
        factor = SHIPPED_SECONDS_FACTOR if is_shipped else SECONDS_FACTOR
        seconds = self.arguments.seconds * (PAUSED_SECONDS_FACTOR if row == "thread-replies" else factor)
        settings = "slack: {enabled: true}\n" if row == "slack-history" else ""
        with (fairness_pushes.running() as push_service,
              running(self.cluster(name, SHIPPED_LIMITS + push_service.settings() if is_shipped else settings),
                      self.arguments.keep) as service):
            team = Team(service, self.setup_code, push_service)
            flood = getattr(team, row.replace("-", "_"))()
            time.sleep(goals.SETTLE_SECONDS)
            calm = asyncio.run(probe_all(team, seconds))
            counts, begin = floods.Counts(), time.monotonic()
            with floods.running(flood, floods.Member(team.address, team.member, counts)):
                flooded = asyncio.run(probe_all(team, seconds))
            elapsed = time.monotonic() - begin
            service.cluster.check_alive()
        if failures := calm["refusals"] + ([] if is_shipped else flooded["refusals"]):
            raise Failure(failures[0])
        return {"calm": calm, "flooded": flooded, "served": counts.served.value / elapsed,
                "refused": counts.refused.value / elapsed}

    def measure(self, row: str) -> list[Result]:
        """A new cluster for each round, since some floods leave data that would slow the next calm phase."""
        rounds = [self.measure_round(f"{row}{number}", row) for number in range(self.arguments.rounds)]
        totals = {"othersRefused": sum(len(each["flooded"]["refusals"]) for each in rounds),
                  "peakMemory": max(each["flooded"]["memory"] for each in rounds)}
        return [{**each, **totals} for each in rounds]

    def run(self, say: Callable[[str], None]) -> Result:
        rows = {row: functools.partial(self.measure, row) for row in ROWS if row in self.arguments.fairness_rows}
        return goals.run_rows("fairness", rows, say)


def times_of(probe: str) -> Callable[[Result], tuple[float, float]]:
    return lambda run: (run["calm"][probe], run["flooded"][probe])


def lines_of(row: str) -> list[Comparison | Amount]:
    lines: list[Comparison | Amount] = [Comparison(row, f"{probe}, p99 ms", times_of(probe), 3, 1,
                                                   allowance=0 if (row, probe) == ("uploads", "delivery") else 100)
                                        for probe in ((*PROBES, "push") if row == "pushes" else PROBES)]
    if row in SHIPPED_ROWS:
        lines += [Amount(row, "the others' requests refused", "othersRefused", 0, 0, is_once=True, relation="at most"),
                  Amount(row, "peak memory of a node, MiB", "peakMemory", MEMORY_MIB, 0, unit=1 << 20, is_once=True,
                         relation="at most")]
    if row != "unread-responses":  # whose member learns of no outcome
        lines += [Amount(row, "the member's requests served a second", "served", digits=0),
                  Amount(row, "refused a second", "refused", digits=0)]
    return lines


REPORT = goals.Report("fairness", lambda _: "Each row compares another user's latencies beside one member's flood to "
                      "those without it", [line for row in ROWS for line in lines_of(row)])
