"""An iterator over batches that loses nothing when a wait for it is cancelled."""

import asyncio
import collections
import contextlib
from collections.abc import AsyncGenerator, Iterable
from typing import Self

from raftogram._cluster import Cluster
from raftogram._errors import ClosedError


async def _next_batch[T](batches: AsyncGenerator[Iterable[T]]) -> Iterable[T] | Exception | None:
    try:
        return await anext(batches, None)
    except Exception as error:
        return error


class AsyncFeed[T]:
    """An async iterator that fetches its items in batches, when they are needed.

    A wait for the next item may be cancelled, for example by `asyncio.timeout`, and repeated later.
    """

    def __init__(self, cluster: Cluster, batches: AsyncGenerator[Iterable[T]]) -> None:
        self._cluster = cluster
        self._batches = batches
        self._buffer: collections.deque[T] = collections.deque()
        self._fetch: asyncio.Task[Iterable[T] | Exception | None] | None = None
        self._is_collected = False  # The fetch is kept, so that the event loop's thread frees it.
        self._is_started = False
        self._is_finished = False

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> T:
        while not self._buffer:
            await self._wait()
            if not self._collect():
                raise StopAsyncIteration
        return self._take()

    async def __aenter__(self) -> Self:
        try:
            if not self._is_started:
                await self._wait()
                self._collect()
        except BaseException:
            await self.close()
            raise
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Ends the iteration, also for a task that is waiting for an item."""
        self._is_finished = True
        self._buffer.clear()
        if self._cluster.is_inherited:
            return  # The stream is the parent's.
        if (fetch := self._fetch) is not None:
            if fetch.cancel():
                await asyncio.wait([fetch])
            self._fetch = None
        with contextlib.suppress(RuntimeError):  # Another task is closing it already.
            await self._batches.aclose()

    async def _wait(self, timeout: float | None = None) -> None:
        """Waits until the next batch can be collected. If the wait ends earlier, the fetch continues."""
        if self._is_finished:
            return
        self._cluster.check_process()
        if self._fetch is None or self._is_collected:
            self._cluster.check_usable()
            self._fetch, self._is_collected = self._cluster.spawn(_next_batch(self._batches)), False
        await asyncio.wait([self._fetch], timeout=timeout)

    # A blocking client calls the next two in the thread that iterates.

    def _collect(self) -> bool:
        """Buffers the batch, which may be empty, or raises the error that came instead. Returns False at the end."""
        fetch = self._fetch
        if not self._is_finished and not self._is_collected and fetch is not None and fetch.done():
            batch = ClosedError() if fetch.cancelled() else fetch.result()
            if isinstance(batch, Exception):
                self._is_finished = True
                raise batch
            if batch is None:
                self._is_finished = True
            self._is_collected = self._is_started = True
            self._buffer.extend(batch or ())
        return not self._is_finished

    def _take(self) -> T:
        """Raises IndexError if the buffer is empty."""
        item = self._buffer[0]
        del self._buffer[0]  # An interrupt at the return of popleft() would lose it.
        return item
