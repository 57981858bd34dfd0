"""A future whose own methods survive KeyboardInterrupt. `concurrent.futures.wait` and `as_completed` may not.

CPython raises it when a Python function begins or a C function has returned. `threading.Condition` is written in
Python, so its lock may stay held. The thread that completes the future would then block all clients.
"""

import _thread
import concurrent.futures
import contextlib
import functools
import math
import threading
import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")
R = TypeVar("R")

_SIGNAL_CHECK_S = 0.1  # A signal that arrives just before a wait does not end it.


def release_if_held(lock: _thread.RLock) -> None:
    """For an exception from a `with`. Python 3.14 can raise an interrupt once it has the lock, but before the block."""
    with contextlib.suppress(RuntimeError):
        lock.release()


class _Latch(_thread.RLock):  # type: ignore[misc]
    """Takes the place of a future's condition. Its `with` runs no Python code."""

    def __init__(self) -> None:
        self.gate = threading.Lock()
        self.gate.acquire()

    def notify_all(self) -> None:
        self.gate.release()


class InterruptibleFuture(concurrent.futures.Future[T]):
    def __init__(self) -> None:
        super().__init__()
        self._condition = self._latch = _Latch()  # type: ignore[assignment]

    def done(self) -> bool:
        return self._state not in ("PENDING", "RUNNING")

    def result(self, timeout: float | None = None) -> T:
        self._wait(timeout)
        return self._locking(super().result)

    def exception(self, timeout: float | None = None) -> BaseException | None:
        self._wait(timeout)
        return self._locking(super().exception)

    def running(self) -> bool:
        return self._locking(super().running)

    def cancel(self) -> bool:
        return self._locking(super().cancel)

    def cancelled(self) -> bool:
        return self._locking(super().cancelled)

    def set_running_or_notify_cancel(self) -> bool:
        return self._locking(super().set_running_or_notify_cancel)

    def add_done_callback(self, fn: Callable[[concurrent.futures.Future[T]], object]) -> None:
        self._locking(functools.partial(super().add_done_callback, fn))

    def _locking(self, method: Callable[[], R]) -> R:
        try:
            return method()
        except BaseException:
            release_if_held(self._latch)
            raise

    def _wait(self, timeout: float | None) -> None:
        deadline = math.inf if timeout is None else time.monotonic() + timeout
        while not self.done():
            left = deadline - time.monotonic()
            if left <= 0:
                raise TimeoutError
            if self._latch.gate.acquire(timeout=min(left, _SIGNAL_CHECK_S)):
                self._latch.gate.release()  # for other waiting threads
