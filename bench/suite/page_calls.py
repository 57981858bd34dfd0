"""What the web UI asks for on a new connection. tests/e2e/app/reconnect.test.mjs keeps the list equal to the page's."""

import asyncio
import json
import pathlib

from clusters import Failure
from connection_clients import Result
from private_clients import Socket, in_time

CALLS = (pathlib.Path(__file__).resolve().parents[1] / "people/page_calls.json").read_text()


class Tab:
    """One person's page across connections. Its token is in the handshake, in place of Authenticate."""

    def __init__(self, channels: int, open_id: str, user_ids: list[str]) -> None:
        self.channels = channels
        self.open_id = open_id
        self.calls = json.loads(CALLS.replace("$channel", open_id).replace('"$users"', json.dumps(user_ids)))
        self.cursor = ""
        self.resumed: Result | None = None

    async def watch(self, socket: Socket) -> None:
        pages: list[bytes] = []
        complete = asyncio.Event()

        def take(page: bytes) -> None:
            if b'"method":"channels"' in page[:64] and not complete.is_set():
                pages.append(page)
                if b'"isComplete":true' in page:
                    complete.set()

        socket.on_page = take
        await socket.call("WatchChannels", {**self.calls["watch"], "cursor": self.cursor})
        await in_time("the list of WatchChannels", complete.wait())
        end = json.loads(b"{" + pages[-1][pages[-1].index(b'"isComplete"'):-1])  # without the rows, which take long
        self.cursor, self.resumed = end.get("cursor", ""), end.get("resumed")
        count = sum(page.count(b'{"channel":') for page in pages)
        if self.resumed is None and count != self.channels:
            raise Failure(f"WatchChannels listed {count} channels, not {self.channels}")

    async def connect(self, socket: Socket) -> None:
        subscribe = {"channelId": self.open_id, "liveOnly": True, "encoding": "text", "presence": True}
        await asyncio.gather(socket.call("Subscribe", subscribe), self.watch(socket))
        is_rest_due = self.resumed is None or self.resumed.get("hasRestChanged")
        is_inbox_due = is_rest_due or (self.resumed or {}).get("hasInboxChanged")
        due = [*(self.calls["rest"] if is_rest_due else []), *(self.calls["inbox"] if is_inbox_due else [])]
        await asyncio.gather(*(socket.call(call["method"], call["params"]) for call in due))
