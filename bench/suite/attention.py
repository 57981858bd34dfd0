"""The section `attention`: whether one person's cost grows with the team, the unread messages or the history. Each row
compares a small node with a large one. People are accounts with API tokens, which spares the password hashes."""

import argparse
import asyncio
import base64
import collections
import contextlib
import gc
import json
import math
import pathlib
import random
import resource
import secrets
import signal
import ssl
import statistics
import threading
import time
import urllib.request
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable

import clusters
import goals
import private_clients
from clusters import Failure
from connection_clients import Result
from connection_servers import SPARE_CONNECTIONS, make_certificate
from goals import SETTLE_SECONDS, Amount, Comparison, alternating
from page_calls import Tab
from plain_clients import Client, Service
from private_channels import Countdown, user_id
from private_clients import Socket, for_each, in_time

ROWS = ("team", "reaction", "unread", "history", "reconnect")
PEOPLE = 5000
PEOPLE_MIN = 1000  # a tenth of them must have more channels than one person joins
JOINED = 30  # public channels of each person
DIRECT = 50
MESSAGES = 5_000_000
MESSAGES_MIN = 100_000
BATCH = 1000
IMPORT_BATCH = 250
IMPORTED_SHARE = 5  # a channel of --history / IMPORTED_SHARE messages is imported
PAUSE_SECONDS = 0.3  # before a timed message: watchers get at most four responses a second
TIMED_MESSAGES = 16  # of each case in a round
PROBE_INTERVAL_SECONDS = 0.05
REACTIONS = 16  # of each case in a round
UNREAD_READERS = 20
ITEMS = 50  # of the thread and of the inbox that are read
SLICES = 10  # of each method and case in a round
SLICE_CALLS = 20
SIDEBAR_SIZES = (55, 300)  # of the row `reconnect`; a third are direct conversations
RECONNECTS = 20  # of each case in a round
SIDEBAR = {"joinedOnly": True, "badgesOnly": True}  # how the web UI watches

def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "attention", ROWS)
    group.add_argument("--people", type=int, metavar="N", help=f"to compare with a tenth of them ({PEOPLE})")
    group.add_argument("--history", type=int, metavar="N",
                       help=f"messages to compare with a hundredth of them; a 25th are unread ({MESSAGES})")

def check_arguments(parser: argparse.ArgumentParser, arguments: argparse.Namespace) -> None:
    if arguments.people is None:
        arguments.people = PEOPLE_MIN if arguments.quick else PEOPLE
    if arguments.history is None:
        arguments.history = MESSAGES_MIN if arguments.quick else MESSAGES
    if not PEOPLE_MIN <= arguments.people <= 100_000:
        parser.error(f"--people: must be from {PEOPLE_MIN} to 100000")
    if arguments.history < MESSAGES_MIN or arguments.history % MESSAGES_MIN:
        parser.error(f"--history: must be a multiple of {MESSAGES_MIN}")

def channel_count(people: int) -> int:
    return people * 2 // 5

def unread_counts(history: int) -> tuple[int, int]:
    return history // 5000, history // 25

class Node(Service):
    """One node, or a cluster, with accounts. People are numbers."""

    def __init__(self, folder: pathlib.Path, daemon: str, arguments: argparse.Namespace, nodes: int = 1) -> None:
        folder.mkdir()
        self.setup_code = secrets.token_urlsafe()
        (folder / "setup_code").touch(mode=0o600)
        (folder / "setup_code").write_text(self.setup_code)
        super().__init__(clusters.Raftogram(folder, daemon, nodes=nodes, settings=(
            f"limits:\n  max_connections: {2 * arguments.people + SPARE_CONNECTIONS}\n  memory: 4GiB\n"
            "  per_client: {connections: 0}\n"
            f"auth:\n  mode: required\n  accounts: {{enabled: true, setup_code_file: {folder}/setup_code}}\n"
            '  roles:\n    member: {channels: {"*": [read, send]}, conversations: [create]}\n'
            '    admin: {channels: {"*": [read, send, create, manage]}, cluster: [users, status],'
            " conversations: [create]}\n")))
        self.text = "x" * arguments.size
        self.tokens: dict[int, str] = {}
        self.sockets: list[Socket] = []
        self.tls: ssl.SSLContext | None = None

    async def populate(self, people: int, channels: Iterable[str]) -> None:
        with contextlib.closing(Client(self.cluster.http_address(0))) as client:
            request = {"code": self.setup_code, "userId": "admin", "password": secrets.token_urlsafe()}
            self.tokens[-1] = client.call("Register", request, "/raftogram.v1.Accounts/")["token"]
        admin = await self.connect(-1)

        async def create(person: int) -> None:
            await admin.call("CreateBot", {"userId": user_id(person), "roles": ["member"]})
            self.tokens[person] = (await admin.call("CreateToken", {"userId": user_id(person)}))["token"]

        await for_each(range(people), create)
        await for_each(channels, lambda channel_id: admin.call("CreateChannel", {"channelId": channel_id}))

    async def connect(self, person: int) -> Socket:
        self.sockets.append(await private_clients.connect(self.cluster.http_address(0), self.tokens[person], self.tls))
        return self.sockets[-1]

    def disconnect(self) -> None:
        for socket in self.sockets:
            socket.transport.abort()
        self.sockets = []

    async def start_anew(self) -> None:
        """So that the measurements find nothing in memory that the filling has left there."""
        self.disconnect()
        await asyncio.sleep(SETTLE_SECONDS)
        self.cluster.signal_node(0, signal.SIGTERM)
        self.restart(0)

    async def start_with_tls(self) -> None:
        """With a P-256 key, as `raftogramctl init` writes it."""
        certificate, key = make_certificate(self.cluster.folder)
        self.disconnect()
        self.cluster.signal_node(0, signal.SIGTERM)
        self.cluster.await_end(0)
        with (self.cluster.folder / "node1.yaml").open("a") as file:
            file.write(f"tls:\n  cert_file: {certificate}\n  key_file: {key}\n")
        self.tls = private_clients.Resuming(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.load_verify_locations(certificate)
        # About as cheap as the browsers' X25519, which Python cannot choose. A system may prefer a much slower group.
        self.tls.set_ecdh_curve("prime256v1")
        self.cluster.start_node(0)

        def is_ready() -> bool:
            with contextlib.suppress(OSError):
                urllib.request.urlopen(f"https://{self.cluster.http_address(0)}/readyz", context=self.tls).close()
                return True
            return False

        clusters.await_condition("the node to be ready with TLS", is_ready, 120)

    def cpu_us(self) -> float:
        return sum(self.cluster.cpu_seconds()) * 1e6

    async def badge_cpu_us(self, sender: Socket, channel_id: str, readers: list[Socket]) -> float:
        """Of one message, until each reader has its badge. That is mostly waiting for the watchers' next turn, so what
        the node uses for as long when idle, for heartbeats and the like, is taken off."""
        idle_cpu, idle_begin = self.cpu_us(), time.perf_counter()
        await asyncio.sleep(PAUSE_SECONDS)
        badges = Countdown()
        badges.expect(len(readers))
        for socket in readers:
            socket.on_page = lambda page: badges.count() if b'"unread":{' in page else None
        cpu, begin = self.cpu_us(), time.perf_counter()
        await sender.call("SendMessage", {"channelId": channel_id, "text": self.text})
        await in_time("the badges", badges.ended.wait())
        return self.cpu_us() - cpu - (cpu - idle_cpu) / (begin - idle_begin) * (time.perf_counter() - begin)

async def medians(measure: Callable[[int], Awaitable[float]], count: int) -> list[float]:
    """Of the small case, 0, and the large one, 1, which take turns."""
    values: list[list[float]] = [[], []]
    for number in range(count):
        for case in alternating((0, 1), number):
            values[case].append(await measure(case))
    return [statistics.median(each) for each in values]

class Team:
    """Each person has joined JOINED random channels and has DIRECT conversations, each with one message."""

    def __init__(self, node: Node, people: int) -> None:
        self.node = node
        self.people = range(people)
        self.random = random.Random(1)
        self.channels = [f"channel{number:05}" for number in range(channel_count(people))]
        self.joined = [self.random.sample(self.channels, JOINED) for _ in self.people]
        self.readers = collections.defaultdict(list)
        for person in self.people:
            for channel_id in self.joined[person]:
                self.readers[channel_id].append(person)
        self.online: dict[int, Socket] = {}
        self.sessions: dict[int, ssl.SSLSession] = {}
        self.tabs = [Tab(JOINED + DIRECT, self.joined[person][0],
                         [user_id((person + offset) % people) for offset in range(DIRECT)]) for person in self.people]

    async def fill(self) -> None:
        await self.node.populate(len(self.people), self.channels)
        offsets = [1, *self.random.sample(range(2, len(self.people) // 2), DIRECT // 2 - 1)]  # 1: for the probe

        async def settle_in(person: int) -> None:
            socket = await self.node.connect(person)
            await asyncio.gather(*(socket.call("JoinChannel", {"channelId": each}) for each in self.joined[person]))
            others = (user_id((person + offset) % len(self.people)) for offset in offsets)
            opened = await asyncio.gather(*(socket.call("OpenDirect", {"userIds": [other]}) for other in others))
            await socket.call("SendMessages", {"messages": [
                {"channelId": each["channel"]["channelId"], "text": self.node.text} for each in opened]})

        await for_each(self.people, settle_in)
        admin = await self.node.connect(-1)
        await for_each(self.channels, lambda each: admin.call("SendMessage", {"channelId": each, "text": "hello"}))
        await self.node.start_anew()

    async def come(self, person: int) -> None:
        private_clients.SESSION.set(self.sessions.get(person))
        socket = self.online[person] = await self.node.connect(person)
        await self.tabs[person].connect(socket)
        if self.node.tls is not None:
            tls = socket.transport.get_extra_info("ssl_object")
            if person in self.sessions and not tls.session_reused:
                raise Failure("the node has not resumed a TLS session")
            self.sessions[person] = tls.session

    async def leave(self) -> None:
        self.node.disconnect()
        await asyncio.sleep(1)  # until the node has closed the connections

    async def connect(self) -> tuple[float, float]:
        """Returns the CPU time and the bytes for each person."""
        await self.leave()
        for tab in self.tabs:
            tab.cursor = ""
        cpu = self.node.cpu_us()
        await for_each(self.people, self.come)
        return (self.node.cpu_us() - cpu) / len(self.people), self.received_bytes() / len(self.people)

    async def connect_with_tls(self) -> list[float]:
        """Returns the CPU time for each person: with a new session, and when they offer it again."""
        self.sessions = {}
        return [(await self.connect())[0] for _ in range(2)]

    def received_bytes(self) -> int:
        return sum(socket.received_bytes for socket in self.online.values())

    async def message(self) -> float:
        """Returns the CPU time for each reader. Only channels of about the mean size are used."""
        mean = len(self.people) * JOINED / len(self.channels)
        channel_id = self.random.choice([each for each in self.channels if abs(len(self.readers[each]) - mean) < 3])
        readers = [self.online[person] for person in self.readers[channel_id]]
        return await self.node.badge_cpu_us(readers[0], channel_id, readers) / len(readers)

    async def presence(self) -> float:
        """Returns the bytes for each person, until all have heard that all are there."""
        whole = Countdown()
        whole.expect(len(self.people))

        async def enter(socket: Socket) -> None:
            socket.on_presence = lambda notice: whole.count() if notice["count"] == len(self.people) else None
            await socket.call("Subscribe", {"channelId": self.channels[0], "liveOnly": True, "presence": True})

        before = self.received_bytes()
        await for_each(self.online.values(), enter)
        await in_time("the last presence", whole.ended.wait())
        while True:  # the count may come before the last names
            received = self.received_bytes()
            await asyncio.sleep(1 + len(self.people) / 2000)  # longer than between two notices
            if self.received_bytes() - received < 100 * len(self.people):  # heartbeats
                return (self.received_bytes() - before) / len(self.people)

    async def probe(self, has_begun: threading.Event, is_over: threading.Event) -> float:
        """Returns the p99 in ms from when a direct message was due until the other person has a badge for it."""
        address = self.node.cluster.http_address(0)
        due: collections.deque[tuple[int, float]] = collections.deque()
        delays: list[float] = []
        sends: list[asyncio.Task[Result]] = []
        caught_up = asyncio.Event()
        with contextlib.ExitStack() as stack:
            stack.callback(has_begun.set)
            sender, reader = [await private_clients.connect(address, self.node.tokens[person]) for person in (0, 1)]
            for socket in (sender, reader):
                stack.callback(socket.transport.abort)
            channel = (await sender.call("OpenDirect", {"userIds": [user_id(1)]}))["channel"]
            await reader.watch(JOINED + DIRECT, {"joinedOnly": True})

            def note(page: bytes) -> None:
                for change in json.loads(page)["params"].get("changes", []):
                    while due and "unread" in change and due[0][0] <= int(change["unread"]["lastSequence"]):
                        delays.append(time.perf_counter() - due.popleft()[1])
                if not due:
                    caught_up.set()

            reader.on_page = note
            has_begun.set()
            begin, count = time.perf_counter(), 0
            while count == 0 or not is_over.is_set():
                due_at = begin + count * PROBE_INTERVAL_SECONDS
                await asyncio.sleep(due_at - time.perf_counter())
                count += 1
                due.append((int(channel["lastSequence"]) + count, due_at))
                caught_up.clear()
                request = {"channelId": channel["channelId"], "text": self.node.text}
                sends.append(asyncio.create_task(sender.call("SendMessage", request)))  # none waits for another
            await asyncio.gather(*sends)
            await in_time("the last badge", caught_up.wait())
        return sorted(delays)[math.ceil(0.99 * len(delays)) - 1] * 1e3

    async def reconnect(self) -> Result:
        """All at once. The probe has a thread, so that it does not wait in this loop behind them."""
        has_begun, is_over = threading.Event(), threading.Event()
        probe = asyncio.create_task(asyncio.to_thread(asyncio.run, self.probe(has_begun, is_over)))
        try:
            await asyncio.to_thread(has_begun.wait)
            begin = time.perf_counter()
            self.node.disconnect()
            await asyncio.gather(*map(self.come, self.people))
            seconds = time.perf_counter() - begin
        finally:
            is_over.set()
        return {"badgeP99Ms": await probe, "reconnectSeconds": seconds}

async def open_crowd(node: Node, people: int) -> list[Socket]:
    """All have joined one channel and watch their sidebars. Only the first has it open."""
    await node.populate(people, ["all"])

    async def come(person: int) -> None:
        socket = await node.connect(person)
        await socket.call("JoinChannel", {"channelId": "all"})
        await socket.watch(1, SIDEBAR)

    await for_each(range(people), come)
    crowd = node.sockets[1:]
    await crowd[0].call("SendMessage", {"channelId": "all", "text": node.text})
    await crowd[0].call("Subscribe", {"channelId": "all", "liveOnly": True})
    await asyncio.sleep(SETTLE_SECONDS)
    return crowd

async def react(node: Node, crowd: list[Socket]) -> tuple[float, float]:
    """Returns the CPU time and the bytes of one reaction and the watchers' next turn, less those of an idle time."""
    def totals() -> tuple[float, int]:
        return node.cpu_us(), sum(socket.received_bytes for socket in crowd)

    idle = totals()
    await asyncio.sleep(PAUSE_SECONDS)
    before = totals()
    await crowd[0].call("SendMessage", {"channelId": "all", "kind": "REACTION", "targetSequence": 1,
                                        "text": secrets.token_hex(4)})
    await asyncio.sleep(PAUSE_SECONDS)
    after = totals()
    return after[0] - 2 * before[0] + idle[0], after[1] - 2 * before[1] + idle[1]

async def open_unread(node: Node, count: int) -> list[Socket]:
    """Returns the writer, then the watching readers. One message in a hundred mentions one of them."""
    await node.populate(UNREAD_READERS + 1, ["unread"])
    writer, *readers = [await node.connect(person) for person in range(UNREAD_READERS + 1)]
    await for_each(readers, lambda socket: socket.call("JoinChannel", {"channelId": "unread"}))

    def text(number: int) -> str:
        return node.text if number % 100 else f"@{user_id(1 + number // 100 % UNREAD_READERS)} {node.text}"

    for first in range(0, count, BATCH):
        await writer.call("SendMessages", {"messages": [{"channelId": "unread", "text": text(number)}
                                                        for number in range(first, min(first + BATCH, count))]})
    await asyncio.sleep(SETTLE_SECONDS)
    for socket in readers:
        [row] = (await socket.call("ListUnread", {"joinedOnly": True}))["rows"]
        if int(row["unread"]) != count:
            raise Failure(f"{row['unread']} messages are unread, not {count}")
        await socket.watch(1, {"joinedOnly": True})
    return [writer, *readers]

async def import_history(node: Node, count: int) -> None:
    """Person 3 is a member of the channel, and has never opened it."""
    admin = await node.connect(-1)
    await admin.call("ImportChannel", {"sourceKey": "bench:old", "channelId": "old", "memberIds": [user_id(3)],
                                       "oldestUnixMs": 1, "messageCount": count})
    message = {"authorId": user_id(1), "payload": base64.b64encode(node.text.encode()).decode()}
    for first in range(0, count, IMPORT_BATCH):
        await admin.call("ImportMessages", {"channelId": "old", "messages": [
            {**message, "sourceKey": str(number), "timestampUnixMs": 1 + number}
            for number in range(first, min(first + IMPORT_BATCH, count))]})
    [row] = (await (await node.connect(3)).call("ListUnread", {"joinedOnly": True}))["rows"]
    if int(row["lastSequence"]) != count:
        raise Failure(f"{row['lastSequence']} messages were imported, not {count}")


async def first_watch_cpu_us(node: Node) -> float:
    await node.start_anew()
    socket = await node.connect(3)
    cpu = node.cpu_us()
    await socket.watch(1, SIDEBAR)
    return node.cpu_us() - cpu


async def fill_history(node: Node, count: int) -> None:
    """Person 1 writes. Person 0 has ITEMS mentions, and message 1 as many replies, evenly spread. Each batch also
    has a thread of its own and a mention of person 2, so that the indexes grow with the channel."""
    await node.populate(4, ["long"])
    await import_history(node, count // IMPORTED_SHARE)
    writer = await node.connect(1)
    plain = {"channelId": "long", "text": node.text}
    size = min(BATCH, count // ITEMS)
    batches = count // size

    def batch(number: int) -> Result:
        special = [{**plain, "inThread": True, "targetSequence": number * size + 2},
                   {**plain, "text": f"@{user_id(2)} {node.text}"}]
        if number % (batches // ITEMS) == 0:
            special += [{**plain, "inThread": True, "targetSequence": 1},
                        {**plain, "text": f"@{user_id(0)} {node.text}"}]
        return {"messages": [plain] * (size - len(special)) + special}

    for first in range(0, batches, 4):  # a connection's writes keep their order
        numbers = range(first, min(first + 4, batches))
        await asyncio.gather(*(writer.call("SendMessages", batch(number)) for number in numbers))
    await node.start_anew()

async def read_cpu_us(node: Node, socket: Socket, method: str) -> float:
    request, field = (({"channelId": "long", "rootSequence": 1}, "messages") if method == "ReadThread" else
                      ({}, "items"))
    cpu = node.cpu_us()
    for _ in range(SLICE_CALLS):
        found = len((await socket.call(method, request)).get(field, []))
        if found != ITEMS:
            raise Failure(f"{method} returned {found} {field}, not {ITEMS}")
    return (node.cpu_us() - cpu) / SLICE_CALLS

async def open_tab(node: Node, size: int) -> Tab:
    """Of person 0, who has one unread mention, and a message in each channel."""
    directs = size // 3
    channels = [f"channel{number:05}" for number in range(size - directs)]
    await node.populate(directs + 1, channels)
    own, admin = await node.connect(0), await node.connect(-1)
    await for_each(channels, lambda each: own.call("JoinChannel", {"channelId": each}))
    await for_each(channels, lambda each: admin.call("SendMessage", {"channelId": each, "text": node.text}))
    await admin.call("SendMessage", {"channelId": channels[-1], "text": f"@{user_id(0)}"})

    async def talk(person: int) -> None:
        opened = await own.call("OpenDirect", {"userIds": [user_id(person)]})
        await own.call("SendMessage", {"channelId": opened["channel"]["channelId"], "text": node.text})

    await for_each(range(1, directs + 1), talk)
    await node.start_anew()
    return Tab(size, channels[0], [user_id(person) for person in range(directs + 1)])

async def reconnect_cpu_us(node: Node, tab: Tab, resumes: bool) -> float:
    """Of one reconnect when nothing has changed."""
    await tab.connect(await node.connect(0))
    cpu = node.cpu_us()
    for _ in range(RECONNECTS):
        node.disconnect()
        tab.cursor = tab.cursor if resumes else ""
        await tab.connect(await node.connect(0))
        if resumes and tab.resumed is None:
            raise Failure("a cursor was not used")
    return (node.cpu_us() - cpu) / RECONNECTS

class Section(goals.Section):
    @contextlib.asynccontextmanager
    async def pair(self, row: str) -> AsyncIterator[list[Node]]:
        nodes = [Node(self.folder / f"{row}-{case}", self.daemon, self.arguments) for case in ("small", "large")]
        try:
            for node in nodes:
                node.start()
            yield nodes
        finally:
            for node in nodes:
                node.disconnect()
                (node.cluster.stop if self.arguments.keep else node.cluster.remove)()

    async def team(self) -> list[Result]:
        async with self.pair("team") as (small, large):
            teams = [Team(small, self.arguments.people // 10), Team(large, self.arguments.people)]
            for team in teams:
                await team.fill()
            rounds = []
            for _ in range(self.arguments.rounds):
                cpu, received = zip(*[await team.connect() for team in teams], strict=True)
                gc.collect()  # now, and not while a badge is timed
                rounds.append({"connectCpuUs": cpu, "connectBytes": received,
                               "messageCpuUs": await medians(lambda case: teams[case].message(), TIMED_MESSAGES),
                               **await teams[1].reconnect(),
                               "presenceBytes": [await team.presence() for team in teams]})
            await large.start_with_tls()
            await teams[1].connect()  # fills the caches
            return [{**each, "tlsCpuUs": await teams[1].connect_with_tls()} for each in rounds]

    async def reconnect(self) -> list[Result]:
        async with self.pair("reconnect") as nodes:
            tabs = [await open_tab(node, size) for node, size in zip(nodes, SIDEBAR_SIZES, strict=True)]

            async def measure() -> Result:
                resumed = await medians(lambda case: reconnect_cpu_us(nodes[case], tabs[case], True), 3)
                whole = await reconnect_cpu_us(nodes[1], tabs[1], False)
                return {"bySize": resumed, "byCursor": [whole, resumed[1]]}

            return [await measure() for _ in range(self.arguments.rounds)]

    async def reaction(self) -> list[Result]:
        async with self.pair("reaction") as nodes:
            sizes = (self.arguments.people // 10, self.arguments.people)
            crowds = [await open_crowd(node, size) for node, size in zip(nodes, sizes, strict=True)]

            async def measure(case: int, part: int) -> float:
                return (await react(nodes[case], crowds[case]))[part]

            return [{"cpuUs": await medians(lambda case: measure(case, 0), REACTIONS),
                     "bytes": await medians(lambda case: measure(case, 1), REACTIONS)}
                    for _ in range(self.arguments.rounds)]

    async def unread(self) -> list[Result]:
        async with self.pair("unread") as nodes:
            counts = unread_counts(self.arguments.history)
            rooms = [await open_unread(node, count) for node, count in zip(nodes, counts, strict=True)]

            def measure(case: int) -> Awaitable[float]:
                return nodes[case].badge_cpu_us(rooms[case][0], "unread", rooms[case][1:])

            return [{"cpuUs": await medians(measure, TIMED_MESSAGES)} for _ in range(self.arguments.rounds)]

    async def history(self) -> list[Result]:
        async with self.pair("history") as nodes:
            for node, count in zip(nodes, (self.arguments.history // 100, self.arguments.history), strict=True):
                await fill_history(node, count)
            sockets = [await node.connect(0) for node in nodes]

            async def measure(method: str) -> list[float]:
                return await medians(lambda case: read_cpu_us(nodes[case], sockets[case], method), SLICES)

            rounds = [{method: await measure(method) for method in ("ReadThread", "ListInbox")}
                      for _ in range(self.arguments.rounds)]
            return [{**each, "firstWatch": [await first_watch_cpu_us(node) for node in nodes]} for each in rounds]

    def run(self, say: Callable[[str], None]) -> Result:
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        rows = {"team": lambda: asyncio.run(self.team()), "reaction": lambda: asyncio.run(self.reaction()),
                "unread": lambda: asyncio.run(self.unread()), "history": lambda: asyncio.run(self.history()),
                "reconnect": lambda: asyncio.run(self.reconnect())}
        chosen = {row: rows[row] for row in ROWS if row in self.arguments.attention_rows}
        return {"people": self.arguments.people, "history": self.arguments.history,
                **goals.run_rows("attention", chosen, say)}

def compare(row: str, text: str, key: str, goal: float | None, digits: int = 0) -> Comparison:
    return Comparison(row, text, lambda run: (run[key][0], run[key][1]), goal, digits)

def title(document: Result) -> str:
    people, history = document["people"], document["history"]
    few, many = unread_counts(history)
    return (f"`team` compares {people:,} people and {channel_count(people):,} channels to {people // 10:,} and "
            f"{channel_count(people // 10):,}, `reaction` as many people in one channel, `unread` {many:,} unread "
            f"messages to {few:,}, and `history` a channel of {history:,} messages to one of {history // 100:,}. "
            f"The first watch lists an imported channel of {history // IMPORTED_SHARE:,} messages, or of a hundredth")

REPORT = goals.Report("attention", title, [
    compare("team", "connect and list, CPU us each", "connectCpuUs", 1.3),
    compare("team", "connect and list, bytes each", "connectBytes", 1.3),
    compare("team", "connect and list with TLS, a resumed session to a new one, CPU us each", "tlsCpuUs", None),
    compare("team", "a message, CPU us for each reader", "messageCpuUs", 1.3, 1),
    Amount("team", "all reconnect, seconds", "reconnectSeconds"),
    Amount("team", "a direct message's badge meanwhile, p99 ms", "badgeP99Ms", 1000, 0),
    compare("team", "all enter one channel with presence, bytes each", "presenceBytes", 2),
    compare("reaction", "one reaction, CPU us", "cpuUs", 1.5),
    compare("reaction", "one reaction, bytes to all", "bytes", 1.5),
    compare("unread", f"a message and {UNREAD_READERS} badges, CPU us", "cpuUs", 1.5),
    compare("history", "ReadThread, CPU us", "ReadThread", 1.5),
    compare("history", "ListInbox, CPU us", "ListInbox", 1.5),
    compare("history", "the first watch after a restart, CPU us", "firstWatch", 1.5),
    compare("reconnect", "with a cursor to without, 300 channels, CPU us", "byCursor", 0.125),
    compare("reconnect", "with a cursor, 300 channels to 55, CPU us", "bySize", 1.5),
])
