"""A named reader that resumes from its read marks on the server."""

import asyncio
import contextlib
import copy
import dataclasses
import hashlib
import inspect
from collections.abc import Callable, Iterable
from typing import Self

from grpc import StatusCode

from raftogram._calls import MESSENGER, call
from raftogram._cluster import DISCOVER, Cluster
from raftogram._consumer_direct import Directs
from raftogram._consumer_inbox import Inbox
from raftogram._consumer_sources import AllChannels, Batches, Gap, one_channel
from raftogram._errors import CursorTrimmedError, Error, InvalidArgumentError
from raftogram._feed import AsyncFeed
from raftogram._first_ids import FirstIds
from raftogram._marks import Marks, Place, place_of
from raftogram._messages import InboxItem, Json, Kind, Message, Reason, fields_of, mentions
from raftogram._process import INTERRUPTED_CLOSE_S
from raftogram._retry import log
from raftogram._sender import Future, Sender
from raftogram._steps import UNNUMBERED, Step, Steps
from raftogram.v1 import messaging_pb2 as pb
from raftogram.v1.accounts_pb2 import GetUsersRequest, GetUsersResponse
from raftogram.v1.cluster_pb2 import DiscoverRequest, DiscoverResponse
from raftogram.v1.messaging_pb2 import Button, File

# What GetUsers responds where there are no accounts, or none for this caller.
_NO_ACCOUNTS = (
    StatusCode.FAILED_PRECONDITION,
    StatusCode.INVALID_ARGUMENT,
    StatusCode.PERMISSION_DENIED,
)
_SERVED_KEY = "raftogram.serve"  # a preference, whose value is the bot's id


def close_timeout(raised: BaseException | None) -> float | None:
    return None if raised is None or isinstance(raised, Exception) else INTERRUPTED_CLOSE_S


async def _has_account(cluster: Cluster, name: str, timeout: float) -> bool:
    """Stored mentions name only accounts."""
    path = "/raftogram.v1.Accounts/GetUsers"
    try:
        return bool((await call(cluster, path, GetUsersRequest(user_ids=[name]), GetUsersResponse, timeout)).users)
    except Error as error:
        if error.code in _NO_ACCOUNTS:
            return False
        raise


def reply_id(name: str, channel_id: str, sequence: int, step: int | str) -> str:
    return "re-" + hashlib.sha256(f"{name}\n{channel_id}\n{sequence}\n{step}".encode()).hexdigest()[:32]


@dataclasses.dataclass
class _Progress:
    """Shared by all deliveries of one message."""

    is_acked: bool = False
    is_interrupted: bool = False  # in its last reply


class BaseDelivery(Message):
    def __init__(self, message: Message, intake: Intake, sender: Sender) -> None:
        super().__init__(**fields_of(message))
        self.reason: Reason | None = message.reason if isinstance(message, InboxItem) else None
        self.is_direct = isinstance(message, InboxItem) and message.is_direct  # only for a consumer with `direct`
        self._place = place_of(message)
        self._first_id = intake.first_ids.of(message.channel_id)
        self._marks = intake.marks
        self._sender = sender
        self._replies = Steps()
        self._progress = _Progress()

    @property
    def mentions(self) -> bool:
        """Whether this is someone else's message that mentions the consumer's name, and was not imported."""
        return mentions(self, self._marks.reader_id, self._marks.has_account)

    def ack(self) -> None:
        """Finishes with this message. With `auto_ack`, asking for the next one does so too."""
        self._marks.advance(self._place, self.sequence)
        self._progress.is_acked = True

    def _again(self) -> Self:
        """A copy, because another task may still be replying to this one."""
        again = copy.copy(self)
        again._replies = Steps()  # The program starts over, and its replies get the same ids.
        return again

    def _note_failure(self, step: Step, raised: BaseException) -> None:
        self._replies.fail(step)
        if isinstance(raised, Error):
            is_closed = raised.reason in ("CHANNEL_ARCHIVED", "CHANNEL_RESTRICTED")
            if is_closed or (raised.reason == "FORBIDDEN" and self.reason is not None):
                self.ack()  # It would otherwise come first again, and stop the bot at every start.

    def _queue_reply(
        self,
        loop: asyncio.AbstractEventLoop,
        future: Future,
        step: Step,
        payload: str | bytes,
        files: Iterable[File | str],
        in_thread: bool,
        buttons: Iterable[Button],
        layout: Json,
        is_streaming: bool,
        timeout: float | None,
    ) -> None:
        name, cluster_id = self._marks.reader_id, self._marks.cluster_id
        target = self.sequence if self.kind is Kind.MESSAGE else 0
        request = self._sender.request(
            self.channel_id, payload, name, UNNUMBERED, Kind.MESSAGE, target, files,
            None, in_thread and target > 0, False, buttons, "", layout, is_streaming,
        )  # fmt: skip
        number = self._replies.begin(step, request)
        request.client_message_id = reply_id(name, self._first_id, self.sequence, number)
        self._sender.add(loop, future, request, timeout, cluster_id)


class AsyncDelivery(BaseDelivery):
    """A message from an `AsyncConsumer`."""

    async def reply(
        self,
        payload: str | bytes,
        *,
        files: Iterable[File | str] = (),
        in_thread: bool = False,
        buttons: Iterable[Button] = (),
        layout: Json = "",
        is_streaming: bool = False,
        timeout: float | None = None,
    ) -> int:
        """Sends a reply. If this message is delivered again, its nth reply is still stored only once."""
        loop = asyncio.get_running_loop()
        future: asyncio.Future[int] = loop.create_future()
        step = Step()
        try:
            self._queue_reply(loop, future, step, payload, files, in_thread, buttons, layout, is_streaming, timeout)
            return await future
        except BaseException as raised:
            self._note_failure(step, raised)
            raise


class Intake(AsyncFeed[Message | Gap]):
    """What both kinds of consumer share. `hold` and `finish` may be called from any thread."""

    marks: Marks

    def __init__(
        self,
        cluster: Cluster,
        opened: set[Intake],
        channel_id: str | None,
        name: str,
        inbox: bool,
        direct: bool,
        from_now: bool,
        timeout: float,
        lanes: Callable[[Marks], Directs] | None = None,
    ) -> None:
        if inbox and channel_id is not None:
            raise InvalidArgumentError(
                "a consumer reads the inbox or a channel, not both", StatusCode.INVALID_ARGUMENT, "INVALID_FIELD"
            )
        if direct and not inbox:
            raise InvalidArgumentError("direct is an option of the inbox", StatusCode.INVALID_ARGUMENT, "INVALID_FIELD")
        super().__init__(cluster, self._read(channel_id, name, inbox, direct, from_now))
        self.first_ids = FirstIds(cluster)
        self._is_of_all = channel_id is None
        self._lanes = lanes
        self._opened = opened
        self._timeout = timeout
        self._held: tuple[Place, int] | None = None

    def take_unhandled(self, gap: Gap) -> None:
        """Without `on_gap`, trimmed messages end only a consumer of one channel."""
        if isinstance(gap, CursorTrimmedError):
            if not self._is_of_all:
                raise gap
            log.warning("skipping a gap in %s: %s", gap.channel_id, gap)

    def hold(self, item: Message | Gap) -> None:
        """Notes what the caller is working on."""
        if isinstance(item, Message):
            self._held = place_of(item), item.sequence
        elif isinstance(item, CursorTrimmedError):
            self._held = (item.channel_id, 0), item.first_sequence - 1

    def finish(self) -> None:
        if (held := self._held) is not None:
            self.marks.advance(*held)
            self._held = None

    async def close(self, timeout: float | None = None) -> None:
        await super().close()
        if self in self._opened and not self._cluster.is_inherited:
            try:
                await self.marks.close(self._timeout if timeout is None else timeout)
            finally:
                self._opened.discard(self)

    async def close_after(self, raised: BaseException | None) -> None:
        """Closes without hiding the exception that has ended the consumer."""
        try:
            await self.close(close_timeout(raised))
        except Error as error:
            if raised is None:
                raise
            log.warning("read marks were not written, so some messages will be delivered again: %s", error)

    async def _read(self, channel_id: str | None, name: str, inbox: bool, direct: bool, from_now: bool) -> Batches:
        cluster, timeout = self._cluster, self._timeout
        name = name or (await call(cluster, DISCOVER, DiscoverRequest(), DiscoverResponse, timeout)).subject
        if not name:
            raise ValueError("a consumer needs a name if the cluster has no authentication")
        self.marks = Marks(cluster, name, await _has_account(cluster, name, timeout))
        if inbox and not self.marks.has_account:
            text = f"{name!r} has no account, and so no inbox"
            raise InvalidArgumentError(text, StatusCode.INVALID_ARGUMENT, "INVALID_FIELD")
        self._opened.add(self)
        if self._lanes:
            claim = pb.SetPreferenceRequest(key=_SERVED_KEY, value=name)
            await call(cluster, MESSENGER + "SetPreference", claim, pb.SetPreferenceResponse, None)
        elif channel_id is None:
            await self._refuse_if_served(timeout)
        if channel_id is None:
            marks = self.marks
            directs = self._lanes(marks) if self._lanes else Directs(cluster, marks) if direct else None
            watched = Inbox(cluster, marks, directs, timeout) if inbox else AllChannels(cluster, marks, timeout)
            if from_now:
                await watched.skip(timeout)
            source = watched.batches()
        else:
            source = one_channel(cluster, self.marks, channel_id, from_now, timeout)
        async with contextlib.aclosing(source):
            async for batch in source:
                messages = [item for item in batch if isinstance(item, Message)]
                for each in {message.channel_id for message in messages}:
                    await self.first_ids.learn(each, self.marks.cluster_id)
                if messages and (inbox or any(message.interaction is not None for message in messages)):
                    await self._refuse_if_served(None)
                yield batch

    async def _refuse_if_served(self, timeout: float | None) -> None:
        """An app keeps its position in the bot's read marks. It may run in another process, or be down."""
        if self._lanes or not self.marks.has_account:
            return
        name, path = self.marks.reader_id, MESSENGER + "ListPreferences"
        try:
            found = await call(self._cluster, path, pb.ListPreferencesRequest(), pb.ListPreferencesResponse, timeout)
        except Error as error:
            if error.code in _NO_ACCOUNTS:
                return
            raise
        if any(each.key == _SERVED_KEY and each.value == name for each in found.preferences):
            text = f"{name!r} is run by serve, and this consumer would mark its commands as read: use App.on_message"
            raise Error(text, StatusCode.FAILED_PRECONDITION, "SERVED_BY_APP")


class AsyncConsumer:
    """An async iterator over unfinished messages. It opens at `async with`, or else at the first iteration."""

    def __init__(self, sender: Sender, intake: Intake, on_gap: Callable[[Gap], object] | None, auto_ack: bool) -> None:
        self._sender = sender
        self._intake = intake
        self._on_gap = on_gap
        self._auto_ack = auto_ack
        self._current: AsyncDelivery | None = None

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> AsyncDelivery:
        if not self._auto_ack and (current := self._current) is not None:
            await asyncio.sleep(0)  # A loop that never calls ack() must not starve other tasks.
            if not current._progress.is_acked:
                if self._intake._is_finished:
                    raise StopAsyncIteration
                self._current = current._again()
                return self._current
        while True:
            self._intake.finish()
            item = await anext(self._intake)
            if isinstance(item, Message):
                self._intake.hold(item)
                self._current = AsyncDelivery(item, self._intake, self._sender)
                return self._current
            try:
                if self._on_gap is not None:
                    result = self._on_gap(item)
                    if inspect.isawaitable(result):
                        await result
                else:
                    self._intake.take_unhandled(item)
            except BaseException as raised:
                await self._intake.close_after(raised)
                raise
            self._intake.hold(item)

    async def __aenter__(self) -> Self:
        await self._intake.__aenter__()
        return self

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        await self._intake.close_after(raised)

    async def close(self, timeout: float | None = None) -> None:
        """Ends the iteration and writes the read marks. The current message stays unfinished."""
        await self._intake.close(timeout)
