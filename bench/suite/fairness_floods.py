"""The floods of the section `fairness`: one member keeps as many requests of one kind in flight as the limits allow.
A flood runs in a process of its own, and parses as little as it can, so that the node is the bottleneck."""

import asyncio
import base64
import contextlib
import itertools
import json
import multiprocessing
import os
from collections.abc import Awaitable, Callable, Iterator
from typing import NamedTuple

import account_clients
import private_clients
from clusters import Failure
from connection_clients import Result
from private_clients import TEXT, Socket

CONNECTIONS = 64  # limits.per_client, as by default
CALLS = 256
SUBSCRIPTIONS = 1000
SOCKETS = 4
SLACK_CONNECTIONS = 60
UNREAD_SOCKETS = 16
UNREAD_CALLS = 9  # on each
UPLOADS = 20  # unattached ones of one caller
UPLOAD_BYTES = 25 << 20
POST_BYTES = 852_000
REFUSAL_PAUSE_SECONDS = 0.01  # or the client would take the cores from the nodes
SOURCE = "127.0.0.2"
NICENESS = 10  # a real one would have its own machine


class Counts:
    """Shared with the process that measures."""

    def __init__(self) -> None:
        self.served = multiprocessing.RawValue("q")
        self.refused = multiprocessing.RawValue("q")

    def add(self, is_served: bool) -> None:
        (self.served if is_served else self.refused).value += 1


class Member(NamedTuple):
    address: str
    token: str
    counts: Counts


Flood = Callable[[Member], Awaitable[object]]


def repeat_calls(socket: Socket, counts: Counts, method: str, requests: Iterator[Result]) -> None:
    """From now on, each response on the socket starts another call."""
    take_control_frame = socket.take_frame

    def send() -> None:
        call = {"jsonrpc": "2.0", "id": 0, "method": method, "params": next(requests)}
        socket.send_frame(TEXT, json.dumps(call).encode())

    def take_frame(opcode: int, payload: bytes) -> None:
        if opcode != TEXT:
            take_control_frame(opcode, payload)
        elif b'"id":0' in payload[:40]:
            is_served = b'"result":' in payload[:40]
            counts.add(is_served)
            asyncio.get_running_loop().call_later(0 if is_served else REFUSAL_PAUSE_SECONDS, send)

    socket.take_frame = take_frame  # type: ignore[method-assign]
    for _ in range(CALLS // SOCKETS):
        send()


def calls(method: str, requests: Iterator[Result]) -> Flood:
    async def flood(member: Member) -> None:
        for _ in range(SOCKETS):
            repeat_calls(await private_clients.connect(member.address, member.token), member.counts, method, requests)
        await asyncio.Event().wait()

    return flood


def unread_calls(method: str) -> Flood:
    async def flood(member: Member) -> None:
        sockets = [await private_clients.connect(member.address, member.token) for _ in range(UNREAD_SOCKETS)]
        for socket in sockets:
            socket.transport.pause_reading()
            for number in range(UNREAD_CALLS):
                call = {"jsonrpc": "2.0", "id": number, "method": method, "params": {}}
                socket.send_frame(TEXT, json.dumps(call).encode())
        await asyncio.Event().wait()

    return flood


def periodic_batch(messages: list[Result], interval_seconds: float) -> Flood:
    async def flood(member: Member) -> None:
        async with account_clients.connect(member.address, member.token, SOURCE) as connection:
            while True:
                status, _ = await connection.try_call("Messenger/SendMessages", {"messages": messages})
                member.counts.add(status == 200)
                await asyncio.sleep(interval_seconds)

    return flood


async def watchers(member: Member) -> None:
    """Each connection opens its share of the subscriptions, waits for their lists, and starts again."""
    async def watch() -> None:
        while True:
            socket = await private_clients.connect(member.address, member.token)
            listed = asyncio.Semaphore(0)
            socket.on_page = note_complete(listed, member.counts)
            opened = await asyncio.gather(*(socket.call("WatchChannels", {}) for _ in range(SUBSCRIPTIONS // SOCKETS)),
                                          return_exceptions=True)
            for result in opened:
                if isinstance(result, Failure):
                    member.counts.add(False)
                else:
                    await listed.acquire()
            socket.transport.close()

    await asyncio.gather(*(watch() for _ in range(SOCKETS)))


def note_complete(listed: asyncio.Semaphore, counts: Counts) -> Callable[[bytes], None]:
    def note(page: bytes) -> None:
        if b'"isComplete":true' in page:
            counts.add(True)
            listed.release()

    return note


async def post_forever(member: Member, path: str, body: bytes,
                       then: Callable[[account_clients.Connection, bytes], Awaitable[object]] | None = None) -> None:
    """A refusal may close the connection."""
    while True:
        with contextlib.suppress(Failure, OSError):
            async with account_clients.connect(member.address, member.token, SOURCE) as connection:
                while True:
                    status, response = await connection.request(f"POST {path}", body)
                    if status != 200:
                        break
                    member.counts.add(True)
                    if then is not None:
                        await then(connection, response)
        member.counts.add(False)
        await asyncio.sleep(REFUSAL_PAUSE_SECONDS)


def uploads(channel: str) -> Flood:
    async def attach(connection: account_clients.Connection, response: bytes) -> None:
        message = {"channelId": channel, "fileIds": [json.loads(response)["fileId"]]}
        await connection.call("Messenger/SendMessage", message)

    async def flood(member: Member) -> None:
        body = os.urandom(UPLOAD_BYTES)
        await asyncio.gather(*(post_forever(member, f"/v1/files?channel={channel}&name=flood", body, attach)
                               for _ in range(UPLOADS)))

    return flood


def slack_history(channel: str) -> Flood:
    async def check(_: account_clients.Connection, response: bytes) -> None:
        if not response.startswith(b'{"ok":true'):  # Slack's errors have the status 200
            raise RuntimeError(response[:200])

    async def flood(member: Member) -> None:
        body = json.dumps({"channel": "C" + base64.b32encode(channel.encode()).decode().rstrip("=")}).encode()
        await asyncio.gather(*(post_forever(member, "/slack/api/conversations.history", body, check)
                               for _ in range(SLACK_CONNECTIONS)))

    return flood


def hook_posts(paths: list[str]) -> Flood:
    """The body has many small values, which cost the most to parse."""
    async def flood(member: Member) -> None:
        block = {"type": "section", "text": {"type": "mrkdwn", "text": "*a* _b_ <c|d>"}}
        body = json.dumps({"blocks": [block] * (POST_BYTES // (len(json.dumps(block)) + 2))}).encode()
        await asyncio.gather(*(post_forever(member._replace(token=""), path, body)
                               for path in itertools.islice(itertools.cycle(paths), CONNECTIONS)))

    return flood


@contextlib.contextmanager
def running(flood: Flood, member: Member) -> Iterator[None]:
    async def main() -> None:
        await flood(member)

    def run() -> None:
        os.nice(NICENESS)
        asyncio.run(main())

    process = multiprocessing.get_context("fork").Process(target=run)
    process.start()
    try:
        yield
        if not process.is_alive():
            raise Failure("the flood ended early")
    finally:
        process.kill()
        process.join()
