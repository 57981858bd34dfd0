"""Where a consumer's messages come from: a subscription to one channel, or the histories of all."""

import asyncio
import contextlib
from collections.abc import AsyncGenerator, Sequence

from grpc import StatusCode

from raftogram._calls import MESSENGER, call
from raftogram._cluster import Cluster
from raftogram._errors import AccessLostError, CursorTrimmedError, Error, of_reader
from raftogram._marks import Marks
from raftogram._messages import Message
from raftogram._retry import Stream
from raftogram._subscription import ChannelStream, Cursor
from raftogram.v1 import messaging_pb2 as pb

Gap = CursorTrimmedError | AccessLostError
Batches = AsyncGenerator[Sequence[Message | Gap]]

_PAGE_MESSAGES = 100  # of one channel, before the others have their turn
_SEQUENCE_MAX = 2**63 - 1


async def read_mark(cluster: Cluster, marks: Marks, channel_id: str, timeout: float | None, least: int = 0) -> int:
    """A mark only grows, so marking 0 changes nothing. Unlike ListUnread, it does not count the unread messages."""
    request = pb.MarkReadRequest(channel_id=channel_id, reader_id=marks.reader_id, sequence=least)
    path = MESSENGER + "MarkRead"
    return (await call(cluster, path, request, pb.MarkReadResponse, timeout, marks.cluster_id)).sequence


async def one_channel(cluster: Cluster, marks: Marks, channel_id: str, from_now: bool, timeout: float) -> Batches:
    # A mark ends with the channel.
    mark = await read_mark(cluster, marks, channel_id, timeout, _SEQUENCE_MAX if from_now else 0)
    stream = ChannelStream(cluster, channel_id, mark, None, timeout)
    while True:
        try:
            async with contextlib.aclosing(stream.batches()) as batches:
                async for batch in batches:
                    marks.cluster_id = stream.cluster_id
                    yield batch
        except CursorTrimmedError as gap:
            yield [gap]
            stream.after = gap.first_sequence - 1


class AllChannels:
    def __init__(self, cluster: Cluster, marks: Marks, timeout: float) -> None:
        self._cluster = cluster
        self._marks = marks
        self._stream = Stream(cluster, None, timeout)
        self._cursors: dict[str, Cursor] = {}
        self._mark_unknown: set[str] = set()
        self._behind: dict[str, None] = {}  # in the order of their turns
        self._lost: dict[str, AccessLostError] = {}
        self._failure: Error | None = None
        self._changed = asyncio.Event()

    async def skip(self, timeout: float) -> None:
        """Marks all channels as read."""
        request = pb.ListUnreadRequest(reader_id=self._marks.reader_id)
        while True:
            page = await call(self._cluster, MESSENGER + "ListUnread", request, pb.ListUnreadResponse, timeout)
            behind = [row for row in page.rows if row.read_sequence < row.last_sequence]
            await self._marks.store({(row.channel_id, 0): row.last_sequence for row in behind}, timeout)
            if not page.has_more:
                return
            request.after_channel_id = page.rows[-1].channel_id

    async def batches(self) -> Batches:
        watcher = self._cluster.spawn(self._watch())
        is_open = False
        try:
            while True:
                if self._failure is not None:
                    raise self._failure
                if self._stream.was_open and not is_open:
                    is_open = True
                    yield []
                elif self._lost:
                    yield [self._lost.pop(next(iter(self._lost)))]
                elif self._behind:
                    yield await self._read_page(self._cursors[next(iter(self._behind))])
                else:
                    self._changed.clear()
                    await self._changed.wait()
        finally:
            watcher.cancel()

    async def _read_page(self, cursor: Cursor) -> Sequence[Message | Gap]:
        channel_id = cursor.channel_id
        del self._behind[channel_id]
        try:
            if channel_id in self._mark_unknown:
                self._mark_unknown.remove(channel_id)
                cursor.sequence = await read_mark(self._cluster, self._marks, channel_id, None)
            last = cursor.last_sequence
            request = pb.ReadHistoryRequest(channel_id=channel_id, after_sequence=cursor.sequence, limit=_PAGE_MESSAGES)
            path = MESSENGER + "ReadHistory"
            page = await call(self._cluster, path, request, pb.ReadHistoryResponse, None, self._marks.cluster_id)
            if not page.messages:  # Nothing is left up to `last`.
                cursor.check_start(last + 1)
                cursor.sequence = max(cursor.sequence, last)
            return cursor.advance(page.messages)
        except Error as raised:
            error = of_reader(raised, channel_id, was_open=True)
            if isinstance(error, CursorTrimmedError):
                cursor.sequence = error.first_sequence - 1
                return [error]
            if not isinstance(error, AccessLostError) or error.code is StatusCode.UNAUTHENTICATED:
                raise error from raised.__cause__
            if self._cursors.get(channel_id) is cursor:
                self._drop(error)
            return []
        finally:
            self._schedule(channel_id)

    async def _watch(self) -> None:
        request = pb.WatchChannelsRequest(reader_id=self._marks.reader_id)
        responses = self._stream.read(MESSENGER + "WatchChannels", lambda: request, pb.WatchChannelsResponse)
        missing: set[str] = set()
        try:
            async with contextlib.aclosing(responses):
                async for response in responses:
                    self._changed.set()
                    if isinstance(response, dict):
                        self._marks.cluster_id = self._stream.cluster_id
                        missing = set(self._cursors)
                        continue
                    for change in response.changes:
                        missing.discard(change.channel.channel_id)
                        self._apply(change)
                    while response.is_complete and missing:
                        self._drop_gone(missing.pop())
        except Error as error:
            self._failure = of_reader(error, "", was_open=self._stream.was_open)
            self._changed.set()

    def _apply(self, change: pb.ChannelChange) -> None:
        channel_id, last = change.channel.channel_id, change.channel.last_sequence
        if change.is_gone:
            self._drop_gone(channel_id, change.moved_to)
            return
        if channel_id not in self._cursors:
            self._cursors[channel_id] = Cursor(channel_id, change.unread.read_sequence, last)
            if not change.HasField("unread"):
                self._mark_unknown.add(channel_id)
        cursor = self._cursors[channel_id]
        cursor.last_sequence = max(cursor.last_sequence, last)
        self._schedule(channel_id)

    def _schedule(self, channel_id: str) -> None:
        cursor = self._cursors.get(channel_id)
        if cursor is not None and cursor.sequence < cursor.last_sequence:
            self._behind[channel_id] = None

    def _drop_gone(self, channel_id: str, moved_to: str = "") -> None:
        if channel_id not in self._cursors:
            return
        if moved_to:
            text = f"the channel {channel_id!r} was made private"
            cause = Error(text, StatusCode.NOT_FOUND, "CHANNEL_MOVED", metadata={"channel_id": moved_to})
        else:
            text = f"the channel {channel_id!r} was deleted, or may no longer be read"
            cause = Error(text, StatusCode.NOT_FOUND, "CHANNEL_NOT_FOUND")
        self._drop(AccessLostError(channel_id, cause))

    def _drop(self, error: AccessLostError) -> None:
        del self._cursors[error.channel_id]
        self._behind.pop(error.channel_id, None)
        self._mark_unknown.discard(error.channel_id)
        self._lost[error.channel_id] = error
