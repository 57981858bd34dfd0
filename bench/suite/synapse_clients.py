"""One HTTP/1.1 client, and the same actions of a team in raftogram's API and in Matrix's."""

import asyncio
import itertools
import json
import re
import secrets
import urllib.parse
from collections.abc import AsyncGenerator

import search
import synapse_servers
from clusters import HOST, Failure
from connection_clients import Result
from plain_clients import MESSENGER, Service

PAGE_MESSAGES = 50
PAGE_HITS = 10
ACCOUNTS = "/raftogram.v1.Accounts/"
MATRIX = "/_matrix/client/v3/"


class Http:
    """Keeps connections open, and has one request at a time on each."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.idle: list[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = []

    def close(self) -> None:
        while self.idle:
            self.idle.pop()[1].close()

    async def chunks(self, line: str, token: str, request: Result | None = None) -> AsyncGenerator[bytes]:
        """`line` is the method and the target."""
        reader, writer = self.idle.pop() if self.idle else await asyncio.open_connection(HOST, self.port)
        body = "" if request is None else json.dumps(request)
        login = f"authorization: Bearer {token}\r\n" if token else ""
        try:
            writer.write(f"{line} HTTP/1.1\r\nhost: {HOST}\r\n{login}content-type: application/json\r\n"
                         f"content-length: {len(body)}\r\n\r\n{body}".encode())
            head = await reader.readuntil(b"\r\n\r\n")
            if not head.startswith(b"HTTP/1.1 200"):
                raise Failure(f"{line}: {head[9:12].decode()} {await reader.read(300)!r}")
            if length := re.search(rb"(?i)\ncontent-length: *(\d+)", head):
                yield await reader.readexactly(int(length[1]))
            else:
                while size := int(await reader.readline(), 16):
                    yield (await reader.readexactly(size + 2))[:-2]
                await reader.readline()
        except BaseException:
            writer.close()
            raise
        self.idle.append((reader, writer))

    async def call(self, line: str, token: str, request: Result | None = None) -> Result:
        return dict(json.loads(b"".join([chunk async for chunk in self.chunks(line, token, request)])))


class Team(Http):
    """Everybody is a member of every channel."""

    def __init__(self, port: int) -> None:
        super().__init__(port)
        self.tokens: list[str] = []
        self.channels: list[str] = []
        self.ids = itertools.count()


class Raftogram(Team):
    def __init__(self, service: Service, setup_code: str) -> None:
        super().__init__(service.cluster.ports[0][1])
        self.service, self.cluster = service, service.cluster
        self.admin, _ = service.register_admin(setup_code)
        self.sent = 0

    async def populate(self, people: int, channels: int) -> None:
        for number in range(channels):
            made = await self.call(f"POST {MESSENGER}CreatePrivateChannel", self.admin, {"name": f"c{number}"})
            self.channels.append(made["channel"]["channelId"])
        invite = await self.call(f"POST {ACCOUNTS}CreateInvite", self.admin,
                                 {"roles": ["member"], "maxUses": people, "channelIds": self.channels})
        for number in range(people):
            request = {"code": invite["code"], "userId": f"user{number}", "password": secrets.token_hex()}
            self.tokens.append((await self.call(f"POST {ACCOUNTS}Register", "", request))["token"])

    def await_index(self) -> None:
        search.await_index(self.service, self.admin, self.sent)

    def settle(self) -> None:
        self.await_index()
        self.service.await_flush(self.admin)

    async def send(self, token: str, channel: str, text: str) -> None:
        await self.call(f"POST {MESSENGER}SendMessage", token,
                        {"channelId": channel, "text": text, "clientMessageId": str(next(self.ids))})
        self.sent += 1

    async def latest(self, token: str, channel: str) -> list[Result]:
        request = {"channelId": channel, "beforeSequence": str(2**63), "limit": PAGE_MESSAGES, "encoding": "text"}
        return list((await self.call(f"POST {MESSENGER}ReadHistory", token, request))["messages"])

    async def find(self, token: str, word: str) -> list[Result]:
        request = {"query": word, "limit": PAGE_HITS, "matchForms": True}
        return list((await self.call(f"POST {MESSENGER}SearchMessages", token, request))["hits"])

    async def follow(self, token: str, channel: str) -> AsyncGenerator[str]:
        """Yields "" when it knows its position, and then the text of each message."""
        after = (await self.latest(token, channel))[-1]["sequence"]
        yield ""
        query, rest = urllib.parse.urlencode({"channel": channel, "after": after, "encoding": "text"}), b""
        async for chunk in self.chunks(f"GET /v1/events?{query}", token):
            *lines, rest = (rest + chunk).split(b"\n")
            for line in lines:
                if line.startswith(b"data: {"):
                    yield json.loads(line[6:])["text"]


class Synapse(Team):
    def __init__(self, servers: synapse_servers.Servers) -> None:
        super().__init__(servers.ports[1][0])
        self.cluster = servers

    async def populate(self, people: int, channels: int) -> None:
        for number in range(people):
            request = {"username": f"user{number}", "password": secrets.token_hex(), "auth": {"type": "m.login.dummy"}}
            self.tokens.append((await self.call(f"POST {MATRIX}register", "", request))["access_token"])
        for number in range(channels):
            request = {"name": f"c{number}", "preset": "public_chat"}
            self.channels.append((await self.call(f"POST {MATRIX}createRoom", self.tokens[0], request))["room_id"])
        for token in self.tokens[1:]:
            await asyncio.gather(*(self.call(f"POST {MATRIX}rooms/{room}/join", token, {}) for room in self.channels))

    def await_index(self) -> None:
        """Synapse indexes a message in the transaction that stores it."""

    def settle(self) -> None:
        self.cluster.await_sql("SELECT count(*) FROM background_updates", "0")
        self.cluster.await_sql("VACUUM ANALYZE", "VACUUM")

    async def send(self, token: str, channel: str, text: str) -> None:
        await self.call(f"PUT {MATRIX}rooms/{channel}/send/m.room.message/{next(self.ids)}", token,
                        {"msgtype": "m.text", "body": text})

    async def latest(self, token: str, channel: str) -> list[Result]:
        page = await self.call(f"GET {MATRIX}rooms/{channel}/messages?dir=b&limit={PAGE_MESSAGES}", token)
        return list(page["chunk"])

    async def find(self, token: str, word: str) -> list[Result]:
        request = {"room_events": {"search_term": word, "order_by": "recent", "filter": {"limit": PAGE_HITS}}}
        found = await self.call(f"POST {MATRIX}search", token, {"search_categories": request})
        return list(found["search_categories"]["room_events"]["results"])

    async def follow(self, token: str, channel: str) -> AsyncGenerator[str]:
        only = {"room": {"rooms": [channel], "state": {"lazy_load_members": True}}}
        line = f"GET {MATRIX}sync?filter={urllib.parse.quote(json.dumps(only))}"
        batch = await self.call(line, token)
        yield ""
        while True:
            batch = await self.call(f"{line}&timeout=30000&since={batch['next_batch']}", token)
            for room in batch.get("rooms", {}).get("join", {}).values():
                for event in room["timeline"]["events"]:
                    yield event["content"].get("body", "")
