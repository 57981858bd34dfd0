"""Reads the direct channels for a consumer of the inbox. They take turns, a page at a time."""

from collections.abc import Iterable

from grpc import StatusCode

from raftogram._calls import MESSENGER, call
from raftogram._cluster import Cluster
from raftogram._consumer_sources import read_mark
from raftogram._current import apply_edits, stands
from raftogram._errors import AccessLostError, CursorTrimmedError, Error, of_reader
from raftogram._marks import Marks
from raftogram._messages import InboxItem, Reason, fields_of, to_message
from raftogram.v1 import messaging_pb2 as pb


class Directs:
    has_inbox = True
    _page_messages = 100

    def __init__(self, cluster: Cluster, marks: Marks) -> None:
        self.due: dict[str, None] = {}  # in the order of their turns
        self._cluster = cluster
        self._marks = marks
        self._cursors: dict[str, int] = {}

    async def skip(self, timeout: float) -> None:
        """Marks all direct channels as read."""
        request = pb.ListChannelsRequest(limit=1000)
        while True:
            page = await self._list(request, timeout)
            await self._marks.store({(c.channel_id, 0): c.last_sequence for c in page.channels if c.is_direct}, timeout)
            if not page.has_more:
                return
            request.after_channel_id = page.channels[-1].channel_id

    def note(self, changes: Iterable[pb.ChannelChange]) -> None:
        for change in changes:
            if change.channel.is_direct and (not change.HasField("unread") or self._is_behind(change.unread)):
                self._schedule(change.channel.channel_id)

    async def merge(self, items: list[InboxItem]) -> list[InboxItem]:
        """Adds a page of the next channel that is due to the inbox's items.

        Items that have a direct channel's mark wait for its turn: that mark would pass the messages before them.
        """
        direct_ids: set[str] = set()
        for channel_id in {item.channel_id for item in items}:
            page = await self._list(pb.ListChannelsRequest(prefix=channel_id, limit=1), None)
            direct_ids.update(channel.channel_id for channel in page.channels if channel.is_direct)
        kept = []
        for item in items:
            item.is_direct = item.channel_id in direct_ids
            if item.is_direct and not item.is_thread_only:
                self._schedule(item.channel_id)
            else:
                kept.append(item)
        if not self.due:
            return kept
        del self.due[channel_id := next(iter(self.due))]
        return kept + await self._take_turn(channel_id)

    def _is_behind(self, row: pb.UnreadRow) -> bool:
        return row.unread > 0

    def _wants(self, stored: pb.StoredMessage) -> bool:
        """Commands and presses are not chat."""
        return not stored.HasField("interaction")

    def _schedule(self, channel_id: str) -> None:
        self.due[channel_id] = None

    async def _list(self, request: pb.ListChannelsRequest, timeout: float | None) -> pb.ListChannelsResponse:
        return await call(self._cluster, MESSENGER + "ListChannels", request, pb.ListChannelsResponse, timeout)

    async def _take_turn(self, channel_id: str) -> list[InboxItem]:
        try:
            return await self._read(channel_id)
        except Error as raised:
            error = of_reader(raised, channel_id, was_open=True)
            if isinstance(error, CursorTrimmedError):
                self._cursors[channel_id] = error.first_sequence - 1
                self._schedule(channel_id)
            elif isinstance(error, AccessLostError) and error.code is not StatusCode.UNAUTHENTICATED:
                self._cursors.pop(channel_id, None)
            else:
                raise
            return []

    async def _read(self, channel_id: str) -> list[InboxItem]:
        cluster, marks = self._cluster, self._marks
        cursor = self._cursors.get(channel_id) or await read_mark(cluster, marks, channel_id, None)
        request = pb.ReadHistoryRequest(channel_id=channel_id, after_sequence=cursor, limit=self._page_messages)
        page = await call(cluster, MESSENGER + "ReadHistory", request, pb.ReadHistoryResponse, None, marks.cluster_id)
        messages = [
            to_message(channel_id, stored)
            for stored in page.messages
            if stored.author_id != marks.reader_id and not stored.is_thread_only and not stored.is_imported
            if self._wants(stored)
        ]
        await apply_edits(cluster, messages, None)
        self._cursors[channel_id] = page.messages[-1].sequence if page.messages else cursor
        if page.has_more:
            self._schedule(channel_id)
        items = [InboxItem(**fields_of(message), is_direct=True) for message in messages if stands(message)]
        for item in items:
            if item.mentioned is not None and marks.reader_id in item.mentioned.user_ids:
                item.reason = Reason.MENTION
        return items
