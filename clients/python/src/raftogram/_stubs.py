"""A stand-in for a gRPC channel, which gives the generated stubs the client's failover and token."""

import operator
import time
from collections.abc import AsyncGenerator, Callable
from typing import Any, NoReturn

from google.protobuf import descriptor_pool, message_factory
from google.protobuf.message import Message as Proto

from raftogram._calls import call
from raftogram._cluster import Cluster
from raftogram._errors import Error
from raftogram._feed import AsyncFeed
from raftogram._retry import Retry


def _response_type(path: str, request: Proto) -> type[Proto]:
    method = descriptor_pool.Default().FindMethodByName(path[1:].replace("/", "."))
    if getattr(request, "DESCRIPTOR", None) is not method.input_type:
        raise TypeError(f"{method.name} takes a {method.input_type.name}, not a {type(request).__name__}")
    return message_factory.GetMessageClass(method.output_type)


def _unchanged(value: Any) -> Any:
    return value


class StubChannel:
    """`wait` and `iterate` turn an async function with its arguments, and a feed, into what the caller of a stub gets.

    `cluster` is asked for each call, because a stub may outlive a fork or an event loop.
    """

    def __init__(
        self,
        cluster: Callable[[], Cluster],
        timeout: float,
        wait: Callable[..., Any] = operator.call,
        iterate: Callable[[AsyncFeed[Proto]], Any] = _unchanged,
    ) -> None:
        self._cluster = cluster
        self._timeout = timeout
        self._wait = wait
        self._iterate = iterate

    def unary_unary(self, path: str, *codecs: object, **options: object) -> Callable[..., Any]:
        def invoke(request: Proto, timeout: float | None = None) -> Any:
            timeout = self._timeout if timeout is None else timeout
            return self._wait(call, self._cluster(), path, request, _response_type(path, request), timeout)

        return invoke

    def unary_stream(self, path: str, *codecs: object, **options: object) -> Callable[..., Any]:
        def invoke(request: Proto, timeout: float | None = None) -> Any:
            cluster = self._cluster()
            responses = self._stream(cluster, path, request, _response_type(path, request), timeout)
            return self._iterate(AsyncFeed(cluster, responses))

        return invoke

    def stream_unary(self, path: str, *codecs: object, **options: object) -> Callable[..., Any]:
        def invoke(*arguments: object, **options: object) -> NoReturn:
            raise NotImplementedError(f"{path} has a stream of requests: use the client's send() or upload()")

        return invoke

    stream_stream = stream_unary

    async def _stream(
        self, cluster: Cluster, path: str, request: Proto, response: type[Proto], timeout: float | None
    ) -> AsyncGenerator[list[Proto]]:
        """Fails over only until the first response: where to resume depends on the method."""
        retry = Retry(cluster, prefers_leader=False)
        deadline = time.monotonic() + (self._timeout if timeout is None else timeout)
        has_responded = False
        while True:
            try:
                with await retry.connect() as link:
                    link.start("unary_stream", path, response, request, timeout=timeout)
                    while (item := await link.while_alive(link.read())) is not None:
                        has_responded = True
                        yield [item]
                return
            except Error as error:
                if has_responded or time.monotonic() >= deadline or not await retry.recover(error):
                    raise
