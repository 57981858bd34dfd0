"""Reads the direct channels for an app. Each channel's messages are handled in order, and the channels concurrently."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import NoReturn

from raftogram._cluster import Cluster
from raftogram._consumer_direct import Directs
from raftogram._marks import Marks
from raftogram._messages import InboxItem
from raftogram.v1 import messaging_pb2 as pb

_LANES_MAX = 32


class Lanes(Directs):
    _page_messages = 16  # Then the channel goes to the end of the queue.

    def __init__(self, cluster: Cluster, marks: Marks, has_inbox: bool) -> None:
        super().__init__(cluster, marks)
        self.has_inbox = has_inbox
        self._waiting: dict[str, None] = {}  # in the order of their turns
        self._changed = asyncio.Event()

    async def run(self, handle: Callable[[InboxItem], Awaitable[None]]) -> NoReturn:
        """Raises what `handle` or reading raises. Its end cancels the handlers."""
        running: dict[str, asyncio.Task[None]] = {}
        try:
            while True:
                self._changed.clear()
                for channel_id in [each for each, task in running.items() if task.done()]:
                    running.pop(channel_id).result()
                while len(running) < _LANES_MAX and (due := next((c for c in self._waiting if c not in running), "")):
                    del self._waiting[due]
                    running[due] = asyncio.create_task(self._handle_page(due, handle))
                    running[due].add_done_callback(lambda _: self._changed.set())
                await self._changed.wait()
        finally:
            for task in running.values():
                task.cancel()
            await asyncio.gather(*running.values(), return_exceptions=True)

    async def _handle_page(self, channel_id: str, handle: Callable[[InboxItem], Awaitable[None]]) -> None:
        for item in await self._take_turn(channel_id):
            await handle(item)
            self._marks.advance((channel_id, 0), item.sequence)
        if cursor := self._cursors.get(channel_id):
            self._marks.advance((channel_id, 0), cursor)

    def _is_behind(self, row: pb.UnreadRow) -> bool:
        return row.read_sequence < row.last_sequence

    def _wants(self, stored: pb.StoredMessage) -> bool:
        return True

    def _schedule(self, channel_id: str) -> None:
        self._waiting[channel_id] = None
        self._changed.set()
