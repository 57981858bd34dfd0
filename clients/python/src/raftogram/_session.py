"""A client's connections, queue and consumers in one process and one event loop."""

# The prefix of client message ids belongs to a session too. With a shared prefix, the server would take one worker's
# messages for repeats of another's.

import asyncio
import contextlib
from collections.abc import AsyncGenerator

from raftogram._cluster import Cluster, Settings
from raftogram._consumer import Intake
from raftogram._errors import Error
from raftogram._process import INTERRUPTED_CLOSE_S
from raftogram._retry import log
from raftogram._sender import Sender
from raftogram._token import Tokens


class Session:
    """It ends with its event loop. The client starts another for the next loop, and in a forked child."""

    def __init__(self, settings: Settings, tokens: Tokens, timeout: float) -> None:
        self.cluster = Cluster(settings, tokens, self._guard_loop)
        self.sender = Sender(self.cluster, timeout)
        self.consumers: set[Intake] = set()
        self._guard: AsyncGenerator[None] | None = None
        self._has_loop_ended = False
        with self.cluster.process.lock:
            self.cluster.process.members.add(self)

    @property
    def loop(self) -> asyncio.AbstractEventLoop | None:
        return self.cluster.loop

    @property
    def is_over(self) -> bool:
        return self.cluster.is_inherited or self._has_loop_ended or (self.loop is not None and self.loop.is_closed())

    async def disconnect(self, timeout: float) -> bool:
        return await self.cluster.disconnect(timeout)

    def disconnect_if_idle(self) -> bool:
        return self.cluster.disconnect_if_idle()

    async def flush_within(self, timeout: float) -> None:
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(self.sender.flush(), timeout)

    async def close(self, timeout: float) -> None:
        async def close_consumer(intake: Intake) -> None:
            try:
                await intake.close(timeout)
            except Error as error:
                log.warning("read marks were not written, so some messages will be delivered again: %s", error)

        try:
            await asyncio.gather(self.flush_within(timeout), *map(close_consumer, self.consumers))
        finally:
            self.sender.close()
            await self.cluster.close()
        guard, self._guard = self._guard, None
        if guard is not None:
            await guard.aclose()

    def _guard_loop(self) -> None:
        """A loop has no hook for its end, but asyncio.run closes its async generators once all tasks have ended."""

        async def guard() -> AsyncGenerator[None]:
            try:
                yield
            finally:
                if self._guard is not None:
                    self._guard, self._has_loop_ended = None, True
                    await self.close(INTERRUPTED_CLOSE_S)

        self._guard = guard()
        with contextlib.suppress(StopIteration):
            self._guard.asend(None).send(None)
