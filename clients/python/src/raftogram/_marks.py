"""Writes a consumer's read marks in the background."""

import asyncio

from raftogram._calls import MESSENGER, call
from raftogram._cluster import Cluster
from raftogram._errors import ClosedError, ClusterChangedError, DeadlineExceededError, Error
from raftogram._handover import Handover
from raftogram._messages import InboxItem, Message
from raftogram._retry import log
from raftogram.v1 import messaging_pb2 as pb

_MERGE_INTERVAL_S = 0.05
_REJECTED_INTERVAL_S = 1.0  # such as for a full disk
_CONCURRENT_WRITES_MAX = 32

Place = tuple[str, int]  # what has a read mark: a channel, and the root of one of its threads or 0


def place_of(message: Message) -> Place:
    is_of_thread = isinstance(message, InboxItem) and message.is_thread_only
    return message.channel_id, message.thread_sequence if is_of_thread else 0


class Marks:
    """`advance` may be called from any thread. Everything else runs in the event loop."""

    def __init__(self, cluster: Cluster, reader_id: str, has_account: bool) -> None:
        self.reader_id = reader_id
        self.has_account = has_account
        self.cluster_id: str | None = None
        self._cluster = cluster
        self._loop = asyncio.get_running_loop()
        self._writer: asyncio.Task[None] | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._failure: Error | None = None
        self._arrivals: Handover[tuple[Place, int]] = Handover()  # of at most _MERGE_INTERVAL_S
        self._unwritten: dict[Place, int] = {}
        self._is_closed = False

    def advance(self, place: Place, sequence: int) -> None:
        self._cluster.check_process()
        if not self._is_closed:
            self._arrivals.put((place, sequence), self._loop.call_soon_threadsafe, self._start_soon)

    async def store(self, marks: dict[Place, int], timeout: float) -> None:
        """Writes marks, and waits for them."""
        for mark in marks.items():
            self.advance(*mark)
        self._start()
        if self._writer is not None:
            await asyncio.wait([self._writer], timeout=timeout)
        if self._unwritten:
            raise self._failure or DeadlineExceededError(self._cluster.last_failure, outcome_unknown=True)

    async def close(self, timeout: float) -> None:
        """Writes the remaining marks."""
        self._admit()
        self._is_closed = True
        self._start()
        if self._writer is not None:
            try:
                await asyncio.wait([self._writer], timeout=timeout)
            finally:
                self._writer.cancel()
        if self._unwritten:
            self._unwritten.clear()
            if self._cluster.is_closed:
                raise ClosedError()
            raise self._failure or DeadlineExceededError(self._cluster.last_failure, outcome_unknown=True)

    def _admit(self) -> None:
        if not self._is_closed:
            for place, sequence in self._arrivals.take():
                self._unwritten[place] = max(sequence, self._unwritten.get(place, 0))

    def _start_soon(self) -> None:
        """While the writer is busy, the loop need not wake up for each mark."""
        if self._is_closed:
            return
        if self._writer is None or self._writer.done():
            self._start()
        elif self._timer is None:
            self._timer = self._loop.call_later(_MERGE_INTERVAL_S, self._start)

    def _start(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        self._admit()
        if self._unwritten and not self._cluster.is_closed and (self._writer is None or self._writer.done()):
            self._writer = self._cluster.spawn(self._write_all())

    async def _write_all(self) -> None:
        while self._unwritten:
            self._failure = None
            marks = list(self._unwritten.items())
            is_last_round = self._is_closed
            for start in range(0, len(marks), _CONCURRENT_WRITES_MAX):
                await asyncio.gather(*(self._write(*mark) for mark in marks[start : start + _CONCURRENT_WRITES_MAX]))
            if is_last_round:
                return
            if not self._is_closed:
                await asyncio.sleep(_REJECTED_INTERVAL_S if self._failure else _MERGE_INTERVAL_S)
            self._admit()

    async def _write(self, place: Place, sequence: int) -> None:
        channel_id, root = place
        request = pb.MarkReadRequest(
            channel_id=channel_id, root_sequence=root, reader_id=self.reader_id, sequence=sequence
        )
        try:
            await call(self._cluster, MESSENGER + "MarkRead", request, pb.MarkReadResponse, None, self.cluster_id)
        except Error as error:
            log.debug("the read mark of %r was not written: %s", channel_id, error)
            # The consumer learns of these when it reads.
            is_lost = error.reason in ("CHANNEL_NOT_FOUND", "CHANNEL_MOVED", "FORBIDDEN")
            if not is_lost and not isinstance(error, ClusterChangedError):
                self._failure = error
                return
        if self._unwritten.get(place) == sequence:
            del self._unwritten[place]
