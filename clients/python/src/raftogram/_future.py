"""A future that a thread can complete without waiting for any other.

CPython runs a signal handler when a Python function begins or a C function has returned. If it raises
KeyboardInterrupt there, a lock of the standard future may stay held. If it calls the client, it holds that lock
meanwhile. Either would block the event loop's thread, and so all clients.
"""

# The library installs no signal handler, because asyncio.run handles Ctrl-C safely only if it finds Python's default
# one. tests/test_interrupts.py interrupts the caller's thread at each point in turn.

import collections
import concurrent.futures
import contextlib
import logging
import math
import queue
import threading
import time
from collections.abc import Callable
from typing import Any, cast

_SIGNAL_CHECK_S = 0.1  # A signal that arrives just before a wait does not end it.

_Outcome = tuple[Any, BaseException | None]
_CANCELLED: _Outcome = (None, None)  # known by its identity
_log = logging.getLogger("concurrent.futures")


def _deadline(timeout: float | None) -> float:
    return math.inf if timeout is None else time.monotonic() + timeout


class InterruptibleFuture[T](concurrent.futures.Future[T]):
    def __init__(self) -> None:  # The base class's attributes are not used.
        self._outcomes: list[_Outcome] = []  # The first one counts.
        self._callbacks: collections.deque[Callable[[concurrent.futures.Future[T]], object]] = collections.deque()
        self._gate = threading.Lock()
        self._gate.acquire()
        self._seen_done: dict[int, list[bool]] = {}  # by thread, in which a signal handler may wait too; see _Watch
        self._events: list[_WaiterEvent] = []

    def __repr__(self) -> str:
        state = "cancelled" if self.cancelled() else "finished" if self.done() else "pending"
        return f"<Future at {id(self):#x} state={state}>"

    def done(self) -> bool:
        return bool(self._outcomes)

    def running(self) -> bool:
        return False

    def cancelled(self) -> bool:
        return self.done() and self._outcomes[0] is _CANCELLED

    def cancel(self) -> bool:
        if not self.done():
            self._outcomes.append(_CANCELLED)
        if self.cancelled():
            self._announce()  # again, if an earlier call was interrupted
        return self.cancelled()

    def set_running_or_notify_cancel(self) -> bool:
        return not self.cancelled()

    def set_result(self, result: T) -> None:
        self._end((result, None))

    def set_exception(self, exception: BaseException | None) -> None:
        self._end((None, exception))

    def result(self, timeout: float | None = None) -> T:
        if (error := self.exception(timeout)) is not None:
            raise error
        return cast(T, self._outcomes[0][0])

    def exception(self, timeout: float | None = None) -> BaseException | None:
        self._wait(timeout)
        if self.cancelled():
            raise concurrent.futures.CancelledError
        return self._outcomes[0][1]

    def add_done_callback(self, fn: Callable[[concurrent.futures.Future[T]], object]) -> None:
        if self.done():
            self._call(fn)
        else:
            self._callbacks.append(fn)
            if self.done():
                self._call_back()

    def _wait(self, timeout: float | None) -> None:
        deadline = _deadline(timeout)
        while not self.done():
            left = deadline - time.monotonic()
            if left <= 0:
                raise TimeoutError
            if self._gate.acquire(timeout=min(left, _SIGNAL_CHECK_S)):
                self._open_gate()  # for other waiting threads

    def _end(self, outcome: _Outcome) -> None:
        self._outcomes.append(outcome)
        if self._outcomes[0] is not outcome:
            raise concurrent.futures.InvalidStateError
        self._announce()

    def _open_gate(self) -> None:
        with contextlib.suppress(RuntimeError):  # Each cancel() opens it.
            self._gate.release()

    def _announce(self) -> None:
        self._open_gate()
        for event in self._events[:]:
            event.ended.put(self)
        self._call_back()

    def _call_back(self) -> None:
        with contextlib.suppress(IndexError):  # Another thread has taken the last one.
            while self._callbacks:
                self._call(self._callbacks.popleft())

    def _call(self, callback: Callable[[concurrent.futures.Future[T]], object]) -> None:
        try:
            callback(self)
        except Exception:
            _log.exception("exception calling callback for %r", self)

    def _get_snapshot(self) -> tuple[bool, bool, T | None, BaseException | None]:
        """What `asyncio.wrap_future` uses."""
        return (True, self.cancelled(), *self._outcomes[0]) if self.done() else (False, False, None, None)

    # What `concurrent.futures.wait` and `as_completed` use.

    @property
    def _condition(self) -> _Watch:  # type: ignore[override]
        return _Watch(self)

    _waiters = _condition  # type: ignore[assignment]

    @property
    def _state(self) -> str:  # type: ignore[override]
        seen = self._seen_done.get(threading.get_ident()) or [self.done()]
        return "FINISHED" if seen[-1] else "PENDING"


class _Watch:
    """Takes the place of a future's lock and its list of waiters.

    `wait` and `as_completed` lock their futures so that none ends between a look at its state and the arrival of their
    waiter. Here, `acquire` fixes the state that its thread sees, and the waiter learns of what has happened since.
    """

    def __init__(self, future: InterruptibleFuture[Any]) -> None:
        self._future = future

    def acquire(self) -> None:
        self._future._seen_done.setdefault(threading.get_ident(), []).append(self._future.done())

    def release(self) -> None:
        self._future._seen_done[threading.get_ident()].pop()

    def __exit__(self, *exception: object) -> None:
        pass

    __enter__ = __exit__

    def append(self, waiter: Any) -> None:  # noqa: ANN401 (Its class is private.)
        if not isinstance(waiter.event, _WaiterEvent):
            waiter.event = _WaiterEvent(waiter)
        if self._future._state == "PENDING":
            waiter.event.expected.add(self._future)
            self._future._events.append(waiter.event)
            if self._future.done():
                waiter.event.ended.put(self._future)

    def remove(self, waiter: Any) -> None:  # noqa: ANN401
        with contextlib.suppress(ValueError):
            self._future._events.remove(waiter.event)


class _WaiterEvent:
    """Takes the place of a waiter's event. The waiting thread itself tells the waiter of results, which takes locks."""

    def __init__(self, waiter: Any) -> None:  # noqa: ANN401
        self.expected: set[InterruptibleFuture[Any]] = set()
        self.ended: queue.SimpleQueue[InterruptibleFuture[Any] | None] = queue.SimpleQueue()
        self._waiter = waiter
        self._is_set = False

    def set(self) -> None:
        self._is_set = True
        self.ended.put(None)  # A future of another class calls this from its own thread.

    def clear(self) -> None:
        self._is_set = False

    def wait(self, timeout: float | None) -> None:
        deadline = _deadline(timeout)
        while not self.ended.empty() or (not self._is_set and time.monotonic() < deadline):
            try:
                ended = [self.ended.get(timeout=max(0, min(deadline - time.monotonic(), _SIGNAL_CHECK_S)))]
            except queue.Empty:  # An interrupted cancel() may have told nobody.
                ended = [future for future in self.expected if future.done()]
            for future in ended:
                if future is not None and future in self.expected:
                    self.expected.remove(future)
                    self._report(future)

    def _report(self, future: InterruptibleFuture[Any]) -> None:
        if future.cancelled():
            self._waiter.add_cancelled(future)
        elif future.exception() is not None:
            self._waiter.add_exception(future)
        else:
            self._waiter.add_result(future)
