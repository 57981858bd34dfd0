"""The queue of messages to send. One batch is in flight at a time, which keeps their order across retries."""

import asyncio
import collections
import concurrent.futures
import contextlib
import copy
import itertools
import math
import secrets
import time
import weakref
from collections.abc import Iterable, Mapping, Sequence

from grpc import StatusCode

from raftogram._calls import MESSENGER
from raftogram._cluster import Cluster, Link
from raftogram._errors import ClosedError, DeadlineExceededError, Error, InvalidArgumentError, may_be_stored
from raftogram._handover import Handover
from raftogram._messages import Json, Kind, by_name, json_of
from raftogram._retry import Retry, log
from raftogram.v1 import messaging_pb2 as pb

QUEUE_MESSAGES_MAX = 10_000
QUEUE_BYTES_MAX = 32 << 20
_MESSAGE_BYTES_MAX = 4 << 20  # more than any node accepts
_BATCH_MESSAGES_MAX = 1000
_BATCH_BYTES_MAX = 1 << 20
_CEILING_DIVISOR = 16
_CEILING_GROWTH = 1.01  # with each stored batch
_SLOW_BATCH_BYTES = 64 << 10  # If a smaller batch times out, its size was not the cause.
_FRAMING_BYTES = 5  # of a message in a batch: its tag and length
_EXPIRY_INTERVAL_S = 0.02

Future = asyncio.Future[int] | concurrent.futures.Future[int]
Mentions = pb.Mentioned | str | Iterable[str] | None


def mentioned_of(given: Mentions) -> pb.Mentioned | None:
    if given is None or isinstance(given, pb.Mentioned):
        return given
    return pb.Mentioned(user_ids=[given] if isinstance(given, str) else given)


class _Pending:
    __slots__ = ("cluster_id", "deadline", "future", "request", "size", "unknown_count")

    def __init__(self, request: pb.SendMessageRequest, future: Future, deadline: float, cluster_id: str | None) -> None:
        self.request = request
        self.cluster_id = cluster_id  # If it is set, no other cluster may store the message.
        self.future = future
        self.deadline = deadline
        self.size = request.ByteSize() + _FRAMING_BYTES
        self.unknown_count = 0  # attempts that may have been stored, including one in flight

    def fail(self, error: Error) -> None:
        if not self.future.done():
            own = copy.copy(error)
            own.__cause__ = error.__cause__
            own.outcome_unknown = self.unknown_count > 0
            with contextlib.suppress(concurrent.futures.InvalidStateError):  # Another thread has just cancelled it.
                self.future.set_exception(own)


class Sender:
    """`request` and `add` may be called from any thread. Everything else runs in the event loop."""

    def __init__(self, cluster: Cluster, timeout: float) -> None:
        self._cluster = cluster
        self._timeout = timeout
        self._id_prefix = secrets.token_urlsafe(12)
        self._ids = itertools.count()
        self._retry = Retry(cluster)
        self._batch: list[_Pending] = []
        self._batch_limit = _BATCH_MESSAGES_MAX
        self._batch_ceiling: float = _BATCH_MESSAGES_MAX  # of the limit; lowered by BATCH_TOO_LARGE
        self._progress = asyncio.Event()
        self._timer: asyncio.TimerHandle | None = None
        self._task: asyncio.Task[None] | None = None
        self._arrivals: Handover[_Pending] = Handover()
        self._arrived_bytes = 0  # approximate, because any thread adds to it
        self._queue: collections.deque[_Pending] = collections.deque()
        self._queue_bytes = 0
        self._next_expiry = math.inf
        self._is_closed = False

    def request(
        self,
        channel_id: str,
        payload: str | bytes,
        author_id: str,
        client_message_id: str,
        kind: Kind | str,
        target_sequence: int,
        files: Iterable[pb.File | str],
        mentioned: Mentions,
        in_thread: bool,
        also_in_channel: bool,
        buttons: Iterable[pb.Button] = (),
        about_channel_id: str = "",
        layout: Json = "",
        is_streaming: bool = False,
        erases_earlier: bool = False,
        metadata: Mapping[str, str] | None = None,
        link_previews: Iterable[pb.LinkPreview] = (),
    ) -> pb.SendMessageRequest:
        kind = by_name(Kind, kind) if isinstance(kind, str) else kind
        if payload is None and kind != Kind.DELETE and not files:  # protobuf would take it for an empty payload.
            raise TypeError("a payload must be str or bytes, not None")
        request = pb.SendMessageRequest(
            channel_id=channel_id,
            payload=payload.encode() if isinstance(payload, str) else payload,
            author_id=author_id,
            client_message_id=client_message_id or f"{self._id_prefix}{next(self._ids):x}",
            mentioned=mentioned_of(mentioned),
        )
        if kind or target_sequence or files:
            request.kind = pb.MessageKind.ValueType(kind)
            request.target_sequence = target_sequence
            files = [files] if isinstance(files, pb.File | str) else files
            request.file_ids.extend(file.file_id if isinstance(file, pb.File) else file for file in files)
        if in_thread or also_in_channel:
            request.in_thread, request.also_in_channel = in_thread, also_in_channel
        if buttons or about_channel_id:
            request.buttons.extend(buttons)
            request.about_channel_id = about_channel_id
        if layout or is_streaming:
            request.layout, request.is_streaming = json_of(layout), is_streaming
        if erases_earlier:
            request.erases_earlier = True
        if metadata:
            request.metadata.update(metadata)
        if link_previews:
            request.link_previews.extend(link_previews)
        return request

    def add(
        self,
        loop: asyncio.AbstractEventLoop,
        future: Future,
        request: pb.SendMessageRequest,
        timeout: float | None,
        cluster_id: str | None = None,
    ) -> bool:
        """Queues a message. If it returns False, the queue is over its limit and the caller must wait for `future`."""
        self._cluster.check_process()
        deadline = time.monotonic() + (self._timeout if timeout is None else timeout)
        pending = _Pending(request, future, deadline, cluster_id)
        if pending.size > _MESSAGE_BYTES_MAX:  # gRPC would report it like a broken connection, which is retried.
            message = f"a message of {pending.size} bytes is too large"
            pending.fail(InvalidArgumentError(message, StatusCode.INVALID_ARGUMENT, "PAYLOAD_TOO_LARGE"))
            return True
        if self._is_closed:
            raise ClosedError()
        self._arrived_bytes += pending.size
        call_soon = loop.call_soon if isinstance(future, asyncio.Future) else loop.call_soon_threadsafe
        self._arrivals.put(pending, call_soon, self._start)
        count, size = len(self._queue) + len(self._arrivals), self._queue_bytes + self._arrived_bytes
        return count <= QUEUE_MESSAGES_MAX and size <= QUEUE_BYTES_MAX

    async def flush(self) -> None:
        self._start()  # The program may have cancelled all tasks, as asyncio.run does.
        for pending in self._unfinished():
            while not pending.future.done():
                self._progress.clear()
                await self._progress.wait()

    def close(self) -> None:
        self._is_closed = True
        if self._timer is not None:
            self._timer.cancel()
        unfinished = [pending for pending in self._unfinished() if not pending.future.done()]
        if unfinished:
            log.warning("the client was closed before %d messages were acknowledged", len(unfinished))
        for pending in unfinished:
            pending.fail(ClosedError())
        self._progress.set()

    def _unfinished(self) -> list[_Pending]:
        self._admit()
        return [*self._batch, *self._queue]

    def _admit(self) -> None:
        self._arrived_bytes = 0
        arrivals = self._arrivals.take()
        self._queue.extend(arrivals)
        self._queue_bytes += sum(pending.size for pending in arrivals)
        earliest = min((pending.deadline for pending in arrivals), default=math.inf)
        if earliest < self._next_expiry:
            self._next_expiry = earliest
            self._set_timer()

    def _start(self) -> None:
        self._admit()
        if self._is_closed:
            self.close()  # Another thread may have added a message at the same time.
        elif self._queue and self._task is None:
            self._task = self._cluster.spawn(self._run())
            self._task.add_done_callback(self._stopped)

    def _stopped(self, task: asyncio.Task[None]) -> None:
        """After a cancellation or an unexpected exception, the next message starts the task again."""
        if task.cancelled() or task.exception():
            if not task.cancelled():
                log.error("sending has failed", exc_info=task.exception())
            self._requeue()
            self._task = None

    async def _run(self) -> None:
        while True:
            while self._queue and self._queue[0].future.done():
                self._queue_bytes -= self._queue.popleft().size
            if not self._queue:
                break
            try:
                with await self._retry.connect() as link:
                    await self._send_batch(link)
            except Error as error:
                await self._recover(error)
            self._progress.set()
        self._task = None
        self._retry.succeeded()
        self._progress.set()

    async def _send_batch(self, link: Link) -> None:
        batch = self._batch = self._take_batch()
        if not batch:
            return
        results: Sequence[pb.SendMessageResponse]
        cluster_id = batch[0].cluster_id
        if len(batch) == 1:  # It may be larger than a batch may be.
            path = MESSENGER + "SendMessage"
            results = [await link.unary(path, batch[0].request, pb.SendMessageResponse, cluster_id)]
        else:
            request = pb.SendMessagesRequest(messages=[pending.request for pending in batch])
            response = await link.unary(MESSENGER + "SendMessages", request, pb.SendMessagesResponse, cluster_id)
            results = response.results
        if len(results) != len(batch):
            raise Error(f"{len(results)} results for {len(batch)} messages", StatusCode.INTERNAL)
        self._batch = []
        self._batch_ceiling = min(_CEILING_GROWTH * self._batch_ceiling, _BATCH_MESSAGES_MAX)
        self._batch_limit = min(2 * self._batch_limit, int(self._batch_ceiling))
        self._retry.succeeded()
        for pending, result in zip(batch, results, strict=True):
            try:
                pending.future.set_result(result.sequence)
            except (asyncio.InvalidStateError, concurrent.futures.InvalidStateError):
                pass  # It has expired or was cancelled.

    def _take_batch(self) -> list[_Pending]:
        batch: list[_Pending] = []
        expired = []
        size = 0
        now = time.monotonic()
        self._admit()
        while self._queue and len(batch) < self._batch_limit:
            pending = self._queue[0]
            if batch and (size + pending.size > _BATCH_BYTES_MAX or pending.cluster_id != batch[0].cluster_id):
                break
            self._queue.popleft()
            self._queue_bytes -= pending.size
            if pending.deadline <= now:
                expired.append(pending)
            elif not pending.future.done():
                pending.unknown_count += 1
                size += pending.size
                batch.append(pending)
        self._time_out(expired)
        return batch

    async def _recover(self, error: Error) -> None:
        batch = self._batch
        if not may_be_stored(error):
            for pending in batch:
                pending.unknown_count -= 1
        item = int(error.metadata.get("item", -1))
        if error.reason == "BATCH_TOO_LARGE" and len(batch) > 1:
            # A node pauses the sender of a batch that only just fits, so stay far below the item that did not.
            self._batch_ceiling = self._batch_limit = max(1, item // _CEILING_DIVISOR if item > 0 else len(batch) // 2)
            self._retry.succeeded()
            self._requeue()
            return
        is_final = not await self._retry.recover(error)
        rejected: list[_Pending] = []
        if is_final:
            self._retry.succeeded()
            if not batch or error.code is StatusCode.UNAUTHENTICATED:
                rejected = self._unfinished()
            elif 0 <= item < len(batch) and error.reason in ("CHANNEL_NOT_FOUND", "CHANNEL_MOVED"):
                # One by one, each message to a missing channel would hold up the queue for a commit.
                rejected = [each for each in batch if each.request.channel_id == batch[item].request.channel_id]
            elif 0 <= item < len(batch):
                rejected = [batch[item]]
            else:
                rejected = batch if len(batch) == 1 else []
            for pending in rejected:
                pending.fail(error)
        # A smaller batch isolates a rejected message, and gets over a slow link in time.
        is_isolating = is_final and 2 * len(rejected) < len(batch)
        is_slow = error.code is StatusCode.DEADLINE_EXCEEDED and sum(p.size for p in batch) > _SLOW_BATCH_BYTES
        if is_isolating or is_slow:
            self._batch_limit = max(1, len(batch) // 2)
        elif len(rejected) == len(batch) > 0:
            self._batch_limit = min(2 * self._batch_limit, int(self._batch_ceiling))
        self._requeue()

    def _requeue(self) -> None:
        batch, self._batch = self._batch, []
        self._queue.extendleft(reversed(batch))
        self._queue_bytes += sum(pending.size for pending in batch)

    def _set_timer(self) -> None:
        """One timer serves all deadlines."""
        if self._timer is not None:
            self._timer.cancel()
        if self._next_expiry < math.inf and not self._is_closed:
            delay = max(self._next_expiry - time.monotonic(), _EXPIRY_INTERVAL_S)
            expire = weakref.WeakMethod(self._expire)  # The timer must not keep a dropped client in memory.
            self._timer = asyncio.get_running_loop().call_later(delay, lambda: (method := expire()) and method())

    def _expire(self) -> None:
        now = time.monotonic()
        self._time_out([pending for pending in self._unfinished() if pending.deadline <= now])
        self._queue = collections.deque(pending for pending in self._queue if not pending.future.done())
        self._queue_bytes = sum(pending.size for pending in self._queue)
        deadlines = (pending.deadline for pending in (*self._batch, *self._queue) if not pending.future.done())
        self._next_expiry = min(deadlines, default=math.inf)
        self._set_timer()
        self._progress.set()

    def _time_out(self, expired: list[_Pending]) -> None:
        for pending in expired:
            pending.fail(DeadlineExceededError(self._retry.last_failure))
