"""The event loop thread that all blocking clients of a process share."""

import asyncio
import concurrent.futures
import threading
from collections.abc import Awaitable, Callable

from raftogram._future import InterruptibleFuture


class Background:
    def __init__(self) -> None:
        self.loop = asyncio.new_event_loop()
        # A daemon thread does not keep the interpreter from exiting, and still runs during atexit.
        self._thread = threading.Thread(target=self.loop.run_forever, name="raftogram", daemon=True)
        self._thread.start()
        self.run(asyncio.sleep, 0)  # From here on, the loop counts as running.

    def check_may_block(self) -> None:
        if threading.current_thread() is self._thread:
            raise RuntimeError("a future's callback must not wait for the client: it runs in the client's own thread")

    def run[**A, T](self, function: Callable[A, Awaitable[T]], /, *args: A.args, **kwargs: A.kwargs) -> T:
        """Waits for an async function, and cancels it if the wait is interrupted.

        The loop's thread calls it, so that an interrupt leaves no coroutine that was never awaited.
        """
        self.check_may_block()
        future: InterruptibleFuture[T] = InterruptibleFuture()
        task: asyncio.Task[T] | None = None

        async def call() -> T:
            return await function(*args, **kwargs)

        def start() -> None:
            nonlocal task
            task = self.loop.create_task(call())
            task.add_done_callback(pass_on)

        def pass_on(ended: asyncio.Task[T]) -> None:
            nonlocal task
            task = None  # Freeing a task runs a finalizer, which would swallow an interrupt in the caller's thread.
            if ended.cancelled():
                future.cancel()
            elif (error := ended.exception()) is not None:
                future.set_exception(error)
            else:
                future.set_result(ended.result())

        try:
            self.loop.call_soon_threadsafe(start)
            future.exception()
        except BaseException:
            self.loop.call_soon_threadsafe(lambda: task and task.cancel())
            raise
        return future.result()


async def in_thread[T](function: Callable[[], T]) -> T:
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
