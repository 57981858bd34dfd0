"""A consumer's source for its inbox: the unread items, oldest first."""

import asyncio
import contextlib

from raftogram._calls import MESSENGER, call
from raftogram._cluster import Cluster
from raftogram._consumer_direct import Directs
from raftogram._consumer_sources import Batches
from raftogram._errors import Error, of_reader
from raftogram._marks import Marks, Place, place_of
from raftogram._messages import InboxItem, to_inbox_item
from raftogram._retry import Stream
from raftogram.v1 import messaging_pb2 as pb


class Inbox:
    """Lists the unread items whenever WatchChannels says that there are some."""

    def __init__(self, cluster: Cluster, marks: Marks, directs: Directs | None, timeout: float) -> None:
        self._directs = directs
        self._cluster = cluster
        self._marks = marks
        self._stream = Stream(cluster, None, timeout)
        self._tokens: list[str] = []  # of the pages to come back to, the oldest last
        self._handled: dict[Place, int] = {}  # Items stay unread until their marks are stored.
        self._failure: Error | None = None
        self._changed = asyncio.Event()

    async def skip(self, timeout: float) -> None:
        """Marks all items as read."""
        if self._directs is not None:
            await self._directs.skip(timeout)
        token = ""
        while True:
            items, token = await self._list(token, timeout)
            await self._marks.store({place_of(item): item.sequence for item in reversed(items)}, timeout)
            if not token:
                return

    async def batches(self) -> Batches:
        watcher = self._cluster.spawn(self._watch())
        is_open = False
        try:
            while True:
                await self._changed.wait()
                if self._failure is not None:
                    raise self._failure
                if not is_open:
                    is_open = True
                    yield []
                    continue
                if not self._tokens:  # Only a whole listing shows that nothing is left.
                    self._changed.clear()
                if self._directs is not None and not self._directs.has_inbox:
                    continue
                try:
                    items = await self._oldest()
                    for item in items:
                        self._handled[place_of(item)] = max(item.sequence, self._handled.get(place_of(item), 0))
                    batch = items[::-1] if self._directs is None else await self._directs.merge(items[::-1])
                except Error as error:
                    raise of_reader(error, "", was_open=True) from error.__cause__
                if items or self._has_directs_due:
                    self._changed.set()
                yield batch
        finally:
            watcher.cancel()

    @property
    def _has_directs_due(self) -> bool:
        return self._directs is not None and bool(self._directs.due)

    async def _list(self, token: str, timeout: float | None) -> tuple[list[InboxItem], str]:
        request = pb.ListInboxRequest(reader_id=self._marks.reader_id, unread_only=True, page_token=token)
        path = MESSENGER + "ListInbox"
        page = await call(self._cluster, path, request, pb.ListInboxResponse, timeout, self._marks.cluster_id)
        return [to_inbox_item(item) for item in page.items], page.next_page_token

    async def _oldest(self) -> list[InboxItem]:
        """Returns the oldest page of items that are not handled, newest first. It holds one page at a time."""
        token = self._tokens.pop() if self._tokens else ""
        is_whole = not token
        listed: set[Place] = set()
        oldest: list[InboxItem] = []
        while True:
            items, next_token = await self._list(token, None)
            listed.update(place for place in map(place_of, items) if place in self._handled)
            if items := [item for item in items if item.sequence > self._handled.get(place_of(item), 0)]:
                oldest = items
                self._tokens.append(token)
            if not (token := next_token):
                break
        if oldest:
            self._tokens.pop()
        if is_whole:
            self._handled = {place: self._handled[place] for place in listed}
        return oldest

    async def _watch(self) -> None:
        request = pb.WatchChannelsRequest(reader_id=self._marks.reader_id, joined_only=True)
        responses = self._stream.read(MESSENGER + "WatchChannels", lambda: request, pb.WatchChannelsResponse)
        try:
            async with contextlib.aclosing(responses):
                async for response in responses:
                    self._marks.cluster_id = self._stream.cluster_id
                    if self._directs is not None and not isinstance(response, dict):
                        self._directs.note(response.changes)
                    if isinstance(response, dict) or response.inbox_unread or self._has_directs_due:
                        self._changed.set()
        except Error as error:
            self._failure = of_reader(error, "", was_open=self._stream.was_open)
            self._changed.set()
