"""The event loop thread that all blocking clients of a process share."""

import asyncio
import concurrent.futures
import inspect
import threading
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

T = TypeVar("T")


class Background:
    def __init__(self) -> None:
        self.loop = asyncio.new_event_loop()
        # A daemon thread does not keep the interpreter from exiting, and still runs during atexit.
        self._thread = threading.Thread(target=self.loop.run_forever, name="raftogram", daemon=True)
        self._thread.start()
        self.run(asyncio.sleep(0))  # From here on, the loop counts as running.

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
        except KeyboardInterrupt:
            # Only the loop's thread can tell whether it has got the coroutine. One that never starts gives a warning.
            self.loop.call_soon_threadsafe(_close_unstarted, work)
            raise
        try:
            return future.result()
        finally:
            future.cancel()


def _close_unstarted(work: Coroutine[Any, Any, Any]) -> None:
    if inspect.getcoroutinestate(work) == inspect.CORO_CREATED:
        work.close()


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
