"""The clients of the section `company`: what a person does, and the process that plays one node's people."""

import asyncio
import asyncio.sslproto
import collections
import contextlib
import dataclasses
import gc
import json
import random
import secrets
import time
from collections.abc import Awaitable, Callable
from multiprocessing.connection import Connection

import private_clients
from attention import SIDEBAR
from clusters import NODES, Failure
from connection_clients import Result
from plain_clients import Service
from private_channels import user_id
from private_clients import Item, Socket, for_each
from zipf_text import ZipfText

EVERYONE = "everyone"
STORED = 10  # messages of each person before the run
PHOTO_BYTES = 1_000_000
PATIENCE_SECONDS = 60
BACKOFF_SECONDS = 0.1  # as raftogram.js

Event = tuple[float, int, str]  # seconds from the beginning, the person, and a method of Person


@dataclasses.dataclass
class Visit:
    """A person's time in one channel, across reconnects."""

    channel: str
    last: int  # the sequence up to which all has arrived
    left_at: float = 0


@dataclasses.dataclass
class Log:
    """Times are time.monotonic(), which all processes share."""

    sends: list[tuple[str, int, str, float, float]]  # channel, sequence, text, due, acknowledged
    deliveries: list[tuple[str, int, str, float]]  # channel, sequence, text, read
    timings: list[tuple[str, float, float]]  # what, due, done
    visits: list[Visit]
    retries: list[str]
    failures: list[str]


class Company:
    def __init__(self, service: Service, text: ZipfText) -> None:
        self.service, self.text = service, text
        self.tokens: dict[int, str] = {}
        self.public: dict[int, list[str]] = collections.defaultdict(list)
        self.attention: dict[int, dict[str, float]] = collections.defaultdict(dict)  # each channel's share of visits
        self.log = Log([], [], [], [], [], [])
        self.tasks: set[asyncio.Task[None]] = set()
        self.dialing = asyncio.Semaphore(private_clients.AT_ONCE)  # one process cannot serve thousands of handshakes

    def spawn(self, what: str, due: float, work: Awaitable[object]) -> None:
        async def timed() -> None:
            try:
                await work
                self.log.timings.append((what, due, time.monotonic()))
            except Exception as failure:
                self.log.failures.append(f"{what}: {failure!r}")

        task = asyncio.create_task(timed())
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)

    async def retry(self, attempt: Callable[[], Awaitable[Item]]) -> Item:
        deadline, pause = time.monotonic() + PATIENCE_SECONDS, BACKOFF_SECONDS
        while True:
            try:
                return await attempt()
            except (Failure, OSError) as failure:
                if time.monotonic() > deadline:
                    raise
                self.log.retries.append(str(failure))
            await asyncio.sleep(pause * random.uniform(0.5, 1))
            pause = min(1, 2 * pause)

    async def play(self, node: int, events: list[Event], pipe: Connection) -> None:
        """Each step ends when all processes have finished it."""
        async def meet() -> float:
            while self.tasks:
                await asyncio.wait(self.tasks)
            pipe.send(None)
            return float(await asyncio.to_thread(pipe.recv))

        people = {number: Person(self, number) for number in self.tokens if number % NODES == node}
        await for_each(people.values(), Person.settle_in)
        await meet()
        await for_each(people.values(), Person.arrive)
        begin = await meet()
        for offset, number, action in events:
            if number in people:
                due = begin + offset
                if due > time.monotonic():
                    await asyncio.sleep(due - time.monotonic())
                self.log.timings.append(("lag", due, time.monotonic()))
                self.spawn(action, due, getattr(people[number], action)(due))
        await meet()
        self.spawn("end", 0, for_each(people.values(), Person.catch_up))
        await asyncio.wait(self.tasks)
        pipe.send(self.log)

    def run_process(self, node: int, events: list[Event], pipe: Connection) -> None:
        gc.disable()  # its pauses would count as latency
        asyncio.sslproto.SSLProtocol.max_size = 16 << 10  # else 256 KiB for each connection
        self.text.random.seed(node)
        asyncio.run(self.play(node, events, pipe))


class Person:
    socket: Socket

    def __init__(self, company: Company, number: int) -> None:
        self.company, self.number, self.log = company, number, company.log
        self.node = number % NODES
        self.visit = Visit("", 0)
        self.subscription = ""
        self.target: Result = {}  # the latest message seen, until the person reacts to it
        self.is_online = asyncio.Event()
        self.switching = asyncio.Lock()

    def choose_channel(self) -> str:
        shares = self.company.attention[self.number]
        return random.choices(list(shares), list(shares.values()))[0]

    def words(self) -> str:
        return self.company.text.messages(1)[0].decode()

    async def dial(self) -> None:
        cluster = self.company.service.cluster
        source = f"127.1.{self.number // 250}.{self.number % 250 + 1}"
        self.socket = await private_clients.connect(cluster.http_address(self.node), self.company.tokens[self.number],
                                                    cluster.tls, source)

    async def settle_in(self) -> None:
        await self.dial()
        await asyncio.gather(*(self.socket.call("JoinChannel", {"channelId": each})
                               for each in self.company.public[self.number]))
        await self.socket.call("SendMessages", {"messages": [
            {"channelId": self.choose_channel(), "text": self.words()} for _ in range(STORED)]})

    async def arrive(self) -> None:
        await self.resume()
        await self.enter()

    async def resume(self) -> None:
        await self.socket.watch(len(self.company.attention[self.number]),
                                {**SIDEBAR, "withHidden": True, "withPermissions": True})
        self.socket.on_page = self.take_page
        if self.subscription:
            await self.subscribe(self.visit.channel, {"afterSequence": self.visit.last})
        self.socket.check()
        self.socket.on_lost = self.lose
        self.is_online.set()

    def lose(self) -> None:
        lost = self.node

        async def attempt() -> None:
            self.socket.transport.abort()
            self.node = random.choice([node for node in range(NODES) if node != lost])
            await asyncio.sleep(random.uniform(0, BACKOFF_SECONDS))
            async with self.company.dialing:
                await self.dial()
                await self.resume()

        self.is_online.clear()
        self.company.spawn("offline", time.monotonic(), self.company.retry(attempt))

    async def when_online(self, action: Callable[[], Awaitable[Item]]) -> Item:
        async def attempt() -> Item:
            if not self.is_online.is_set():
                await private_clients.in_time("a connection", self.is_online.wait())
            return await action()

        return await self.company.retry(attempt)

    async def call(self, method: str, params: Result) -> Result:
        return await self.when_online(lambda: self.socket.call(method, params))

    async def subscribe(self, channel: str, start: Result) -> None:
        params = {"channelId": channel, "encoding": "text", "presence": True, "userId": user_id(self.number), **start}
        self.subscription = (await self.socket.call("Subscribe", params))["subscription"]

    def take_page(self, page: bytes) -> None:
        if b'"method":"messages"' not in page[:40]:
            return
        now, params, visit = time.monotonic(), json.loads(page)["params"], self.visit
        for message in params["messages"]:
            if (params["channelId"], int(message["sequence"])) != (visit.channel, visit.last + 1):
                self.log.failures.append(f"{params['channelId']}: {message['sequence']} arrived after {visit}")
            visit.last = int(message["sequence"])
            self.log.deliveries.append((visit.channel, visit.last, message["text"], now))
        self.read(params["messages"])

    def read(self, messages: list[Result]) -> None:
        if shown := [each["sequence"] for each in messages if each.get("kind", "MESSAGE") == "MESSAGE"]:
            self.target = {"channelId": self.visit.channel, "targetSequence": shown[-1]}
            mark = {"channelId": self.visit.channel, "sequence": shown[-1]}
            self.company.spawn("mark", time.monotonic(), self.call("MarkRead", mark))

    async def latest(self, channel: str, limit: int) -> tuple[int, list[Result]]:
        params = {"channelId": channel, "beforeSequence": str(2**63), "limit": limit, "encoding": "text"}
        messages = (await self.call("ReadHistory", params)).get("messages", [])
        return int(messages[-1]["sequence"]) if messages else 0, messages

    async def enter(self) -> None:
        channel = self.choose_channel()
        last, messages = await self.latest(channel, 50)
        self.visit = Visit(channel, last)
        self.log.visits.append(self.visit)
        await self.when_online(lambda: self.subscribe(channel, {"afterSequence": self.visit.last}))
        self.read(messages)

    async def catch_up(self) -> None:
        """Only for the check: whatever is acknowledged by now must arrive before the person leaves."""
        self.visit.left_at = time.monotonic()
        last, _ = await self.latest(self.visit.channel, 1)
        while self.visit.last < last:
            if time.monotonic() > self.visit.left_at + PATIENCE_SECONDS:
                raise Failure(f"message {last} did not reach {self.visit}")
            await asyncio.sleep(0.01)

    async def switch(self, _: float) -> None:
        async with self.switching:
            await self.catch_up()
            await self.when_online(lambda: self.socket.call("Unsubscribe", {"subscription": self.subscription}))
            self.subscription = ""
            await self.enter()

    async def send(self, due: float, **fields: object) -> None:
        params: Result = {"channelId": self.visit.channel, "text": self.words(),
                          "clientMessageId": secrets.token_hex(16), **fields}
        sequence = int((await self.call("SendMessage", params))["sequence"])
        self.log.sends.append((params["channelId"], sequence, params["text"], due, time.monotonic()))

    async def announce(self, due: float) -> None:
        await self.send(due, channelId=EVERYONE)

    async def react(self, due: float) -> None:
        target, self.target = self.target, {}
        if target:
            await self.send(due, kind="REACTION", text=f":{secrets.token_hex(4)}:", **target)

    async def photo(self, _: float) -> None:
        channel = self.visit.channel

        def upload() -> str:
            with contextlib.closing(self.company.service.client(self.company.tokens[self.number], self.node)) as client:
                client.request(f"/v1/files?channel={channel}&name=a.jpg", random.randbytes(PHOTO_BYTES), "image/jpeg")
                return str(json.load(client.response())["fileId"])

        file_id = await self.when_online(lambda: asyncio.to_thread(upload))
        await self.send(time.monotonic(), channelId=channel, fileIds=[file_id])

    async def search(self, _: float) -> None:
        await self.call("SearchMessages", {"query": self.company.text.word(range(20, 2000)), "limit": 20})

    async def poll(self, _: float) -> None:
        await self.call("GetOnline", {"userIds": [*map(user_id, random.sample(range(len(self.company.tokens)), 20))]})

    async def reconnect(self, _: float) -> None:
        if self.is_online.is_set():
            self.socket.transport.abort()
