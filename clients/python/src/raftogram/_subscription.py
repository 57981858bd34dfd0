"""Every message of a channel, once and in order."""

import contextlib
from collections.abc import AsyncGenerator, Sequence

from grpc import StatusCode

from raftogram._calls import MESSENGER
from raftogram._cluster import Cluster
from raftogram._errors import CursorTrimmedError, Error, of_reader
from raftogram._feed import AsyncFeed
from raftogram._messages import Message, to_message
from raftogram._presence import Notices, Presence
from raftogram._retry import Stream
from raftogram.v1 import messaging_pb2 as pb


class Cursor:
    """How far a channel has been fetched."""

    def __init__(self, channel_id: str, sequence: int, last_sequence: int) -> None:
        self.channel_id = channel_id
        self.sequence = sequence
        self.last_sequence = last_sequence  # of the channel, as far as it is known
        self._last_at_start = last_sequence

    def advance(self, stored: Sequence[pb.StoredMessage]) -> list[Message]:
        """Checks that these messages are the next ones."""
        messages = [to_message(self.channel_id, message) for message in stored]
        if messages:
            self.last_sequence = max(self.last_sequence, messages[-1].sequence)
            self.check_start(messages[0].sequence)
            first = self.sequence + 1 if self.sequence else messages[0].sequence
            for expected, message in enumerate(messages, first):
                if message.sequence != expected:
                    text = f"message {message.sequence} of {self.channel_id!r} arrived instead of {expected}"
                    raise Error(text, StatusCode.INTERNAL, "GAP")
            self.sequence = messages[-1].sequence
        return messages

    def check_start(self, first_sequence: int) -> None:
        """The server starts the cursor 0 at the oldest message, even if some came and went since the reader began."""
        if self.sequence == 0 and first_sequence > self._last_at_start + 1:
            raise CursorTrimmedError(self.channel_id, first_sequence, self.last_sequence)


class ChannelStream(Stream):
    def __init__(
        self,
        cluster: Cluster,
        channel_id: str,
        after: int | None,
        cluster_id: str | None,
        timeout: float | None,
        presence: Presence | None = None,
    ) -> None:
        super().__init__(cluster, cluster_id, timeout)
        self.channel_id = channel_id
        self.after = after
        self.notices = Notices(presence or Presence())
        self._presence = presence

    async def batches(self) -> AsyncGenerator[list[Message]]:
        """Starts after `self.after`. The first batch is empty, and says that the stream is open.

        Later empty ones say that notices wait.
        """
        cursor: Cursor | None = None

        def request() -> pb.SubscribeRequest:
            after = cursor.sequence if cursor else self.after
            return pb.SubscribeRequest(
                channel_id=self.channel_id,
                after_sequence=after or 0,
                live_only=after is None,
                cluster_id=self.cluster_id or "",
                presence=self._presence is not None,
                user_id=self._presence.user_id if self._presence else "",
            )

        try:
            async with contextlib.aclosing(self.read(MESSENGER + "Subscribe", request, pb.SubscribeChunk)) as items:
                async for item in items:
                    if isinstance(item, dict):
                        self.notices.restart()
                        last = int(item["raftogram-last-sequence"])
                        if cursor is None:
                            self.after = last if self.after is None else self.after
                            cursor = Cursor(self.channel_id, self.after, last)
                            yield []
                        cursor.last_sequence = last
                    elif self.notices.queue(item) or item.messages:
                        assert cursor is not None
                        yield cursor.advance(item.messages)
        except Error as error:
            raise of_reader(error, self.channel_id, was_open=self.was_open) from error.__cause__


class AsyncSubscription(AsyncFeed[Message]):
    """An async iterator over a channel's messages. It opens at `async with`, or else at the first iteration."""

    def __init__(self, cluster: Cluster, stream: ChannelStream) -> None:
        super().__init__(cluster, stream.batches())
        self._stream = stream
        self._taken = 0

    @property
    def cursor(self) -> int | None:
        """The last sequence that was handed out, to pass as `after` later. None until the start is known."""
        return self._taken or self._stream.after

    @property
    def cluster_id(self) -> str | None:
        """The cluster that the cursor belongs to. None until it is known."""
        return self._stream.cluster_id

    def _collect(self) -> bool:
        is_open = super()._collect()
        if is_open:
            self._stream.notices.run()
        return is_open

    def _take(self) -> Message:
        message = super()._take()
        self._taken = message.sequence
        return message
