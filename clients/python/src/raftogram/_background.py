"""The event loop thread that all blocking clients of a process share."""

import asyncio
import concurrent.futures
import os
import threading
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

T = TypeVar("T")


class Background:
    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        self._pid = os.getpid()
        # A daemon thread does not keep the interpreter from exiting, and still runs during atexit.
        self._thread = threading.Thread(target=self._loop.run_forever, name="raftogram", daemon=True)
        self._thread.start()

    @property
    def is_inherited(self) -> bool:
        return self._pid != os.getpid()

    @property
    def loop(self) -> asyncio.AbstractEventLoop:
        if self.is_inherited:
            raise RuntimeError("a Client does not survive fork(): create it in the process that uses it")
        return self._loop

    def check_may_block(self) -> None:
        if threading.current_thread() is self._thread:
            raise RuntimeError("a future's callback must not wait for the client: it runs in the client's own thread")

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        """Waits for a coroutine, and cancels it if the wait is interrupted."""
        try:
            self.check_may_block()
            future = asyncio.run_coroutine_threadsafe(work, self.loop)
        except RuntimeError:
            work.close()
            raise
        try:
            return future.result()
        finally:
            future.cancel()


_lock = threading.Lock()
_shared: Background | None = None


def shared() -> Background:
    global _shared  # noqa: PLW0603 (gRPC's asyncio API works best with one loop in a process.)
    with _lock:
        if _shared is None or _shared.is_inherited:
            _shared = Background()
        return _shared


async def in_thread(function: Callable[[], T]) -> T:
    """Like asyncio.to_thread, but it also works during atexit, and a function that hangs does not delay the exit."""
    future: concurrent.futures.Future[T] = concurrent.futures.Future()

    def run() -> None:
        if future.set_running_or_notify_cancel():
            try:
                future.set_result(function())
            except Exception as error:
                future.set_exception(error)

    threading.Thread(target=run, name="raftogram-worker", daemon=True).start()
    return await asyncio.wrap_future(future)
