"""Repeats a call or a stream on other nodes."""

import asyncio
import contextlib
import logging
import random
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterator

import grpc
from google.protobuf.message import Message as Proto
from grpc import StatusCode

from raftogram._cluster import Cluster, Link
from raftogram._errors import ClusterChangedError, DeadlineExceededError, Error, is_transient, may_be_stored

log = logging.getLogger("raftogram")

_IMMEDIATE_RETRIES = 2
_BACKOFF_MIN_S = 0.01
_BACKOFF_MAX_S = 1.0
# The backoff is this share of the time since the first failure, so it adds little to an outage of any length.
_BACKOFF_SHARE = 1 / 8
_UNREACHABLE_BACKOFF_SHARE = 1 / 2  # Each of these attempts opens a connection to every node.
# A node pauses all subscriptions of a connection while a few megabytes wait on it, so a stream that has not been read
# for this long is closed until it is needed again.
_UNREAD_STREAM_MAX_S = 10.0
_HEARTBEAT_HEADERS = {"raftogram-heartbeat-ms": "1000"}


class Retry:
    """The attempts of one operation."""

    def __init__(self, cluster: Cluster, *, prefers_leader: bool = True) -> None:
        self.has_fresh_token = False
        self.last_failure: Error | None = None
        self._cluster = cluster
        self._prefers_leader = prefers_leader
        self._link: Link | None = None
        self._failures: dict[str, int] = {}
        self._failure_count = 0
        self._failing_since = 0.0
        self._timer: asyncio.Timeout | None = None
        self._timeout: float | None = None

    async def connect(self) -> Link:
        self._link = None
        needs_leader = self.last_failure is not None and self.last_failure.reason == "NOT_LEADER"
        self._link = await self._cluster.connect(
            self._failures, prefers_leader=self._prefers_leader, needs_leader=needs_leader
        )
        return self._link

    def succeeded(self) -> None:
        """Forgets the failures."""
        self._failures.clear()
        self._failure_count = 0
        self.has_fresh_token = False
        self.last_failure = None
        self.progressed()

    def progressed(self) -> None:
        """Restarts the timeout of `run`."""
        if self._timer is not None and self._timeout is not None and not self._timer.expired():
            self._timer.reschedule(asyncio.get_running_loop().time() + self._timeout)

    async def recover(self, error: Error) -> bool:
        """Prepares the next attempt, or returns False if the error is final."""
        if error.code is StatusCode.UNAUTHENTICATED and error.reason != "LOGIN_FAILED" and self._link is not None:
            may_retry = not self.has_fresh_token and self._cluster.tokens.discard(self._link.token)
            self.has_fresh_token = True
        else:
            may_retry = is_transient(error)
            self.has_fresh_token = False  # It may expire during an outage.
        if not may_retry:
            return False
        log.debug("retrying after %s", error)
        self.last_failure = error
        if self._link is not None:
            address = self._link.node.address
            self._failures[address] = self._failures.get(address, 0) + 1
        self._failure_count += 1
        if self._failure_count == 1:
            self._failing_since = time.monotonic()
        elif self._failure_count > _IMMEDIATE_RETRIES:
            share = _UNREACHABLE_BACKOFF_SHARE if self._link is None else _BACKOFF_SHARE
            delay = max(_BACKOFF_MIN_S, (time.monotonic() - self._failing_since) * share)
            await asyncio.sleep(min(delay, _BACKOFF_MAX_S) * random.uniform(0.5, 1))
        self._cluster.refresh()
        return True

    async def run[T](
        self,
        attempt: Callable[[Link], Awaitable[T]],
        timeout: float | None,
        *,
        is_write: bool = False,
        is_idempotent: bool = True,
    ) -> T:
        """Makes attempts until one succeeds, an error is final, or `timeout` passes."""
        unknown_count = 0
        self._timeout = timeout
        timer = self._timer = asyncio.timeout(timeout)
        try:
            async with timer:
                while True:
                    is_sent = False
                    try:
                        with await self.connect() as link:
                            is_sent = is_write
                            unknown_count += is_sent
                            return await attempt(link)
                    except Error as error:
                        unknown_count -= is_sent and not may_be_stored(error)
                        if (unknown_count and not is_idempotent) or not await self.recover(error):
                            error.outcome_unknown = unknown_count > 0
                            raise
        except TimeoutError:
            if not timer.expired():
                raise
            cause = self.last_failure
            raise DeadlineExceededError(cause, outcome_unknown=unknown_count > 0) from cause
        finally:
            self._timer = None


@contextlib.contextmanager
def _unread(link: Link) -> Iterator[None]:
    """Surrounds the time in which the caller does not read the stream."""
    timer = asyncio.get_running_loop().call_later(_UNREAD_STREAM_MAX_S, link.cancel)
    try:
        yield
    finally:
        timer.cancel()
    if link.call is not None and link.call.cancelled():
        raise Error("the stream was closed because it was not read", StatusCode.UNAVAILABLE, "UNREAD")


class Stream:
    """Subscribe or WatchChannels, across failures. It fails if the cluster id changes."""

    def __init__(self, cluster: Cluster, cluster_id: str | None, timeout: float | None) -> None:
        self.cluster_id = cluster_id
        self.was_open = False
        self._cluster = cluster
        self._timeout = timeout

    async def read[P: Proto](
        self, path: str, request: Callable[[], Proto], response: type[P]
    ) -> AsyncGenerator[P | dict[str, str]]:
        """Yields the headers whenever a stream opens, and its responses. Only the first opening has a timeout."""
        retry = Retry(self._cluster, prefers_leader=False)
        deadline = None if self._timeout is None else asyncio.get_running_loop().time() + self._timeout

        def opening() -> asyncio.Timeout:
            return asyncio.timeout_at(None if self.was_open else deadline)

        try:
            while True:
                try:
                    async with opening():
                        link = await retry.connect()
                    with link:
                        link.start("unary_stream", path, response, request(), timeout=None, **_HEARTBEAT_HEADERS)
                        link.is_interruptible = True
                        async with opening():
                            item: P | None = await link.unless_silent(link.read())
                        if item is not None:
                            retry.has_fresh_token = False
                            headers = self._accept(await link.headers())
                            with _unread(link):
                                yield headers
                        while item is not None:
                            with _unread(link):
                                yield item
                            item = await link.unless_silent(link.read())
                            # Not before: a stream that fails as soon as it opens must back off.
                            retry.succeeded()
                    raise Error("the node has ended the stream", StatusCode.UNAVAILABLE)
                except Error as error:
                    async with opening():
                        if not await retry.recover(error):
                            raise
        except TimeoutError:
            raise DeadlineExceededError(retry.last_failure) from retry.last_failure

    def _accept(self, metadata: grpc.aio.Metadata) -> dict[str, str]:
        headers = {key: value for key, value in metadata if isinstance(value, str)}
        cluster_id = headers.get("raftogram-cluster-id")
        if cluster_id is None:
            message = "the response lacks raftogram-cluster-id: a proxy may remove the header"
            raise Error(message, StatusCode.UNAVAILABLE)
        if self.cluster_id and self.cluster_id != cluster_id:
            raise ClusterChangedError()
        self.cluster_id = cluster_id
        self.was_open = True
        return headers
