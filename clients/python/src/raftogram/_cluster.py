"""The nodes of a cluster: connections, discovery, and the choice of a node for an attempt."""

import asyncio
import contextlib
import ipaddress
import logging
import random
import re
import socket
import threading
import time
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Mapping
from types import TracebackType
from typing import Any, Self

import grpc
from google.protobuf.message import Message as Proto
from grpc import StatusCode
from grpc.experimental.session_cache import ssl_session_cache_lru  # type: ignore[import-not-found]

from raftogram import _process
from raftogram._background import in_thread
from raftogram._errors import ClosedError, Error, from_status, is_transport_failure
from raftogram._token import Token, Tokens
from raftogram.v1.cluster_pb2 import DiscoverRequest, DiscoverResponse

SILENCE_S = 3.0
DISCOVER = "/raftogram.v1.Cluster/Discover"
_SILENCE_GROWTH_MAX = 4
_DISCOVER_INTERVAL_S = 10.0
_LEADERLESS_INTERVAL_S = 0.5
_LIVENESS_INTERVAL_S = 1.0
_PROBE_PATIENCE_S = 0.1
_IDLE_CHECK_MIN_S = 0.01
_FORK_POLL_S = 0.002
_CANCELLATION_S = 0.005
_RESPONSE_BYTES_MAX = 32 << 20
_TLS_SESSIONS_MAX = 64


def _is_not_a_lost_wake_up(record: logging.LogRecord) -> bool:
    """All event loops of a process read gRPC's one wake-up socket. One that comes second logs a harmless error.

    So does one that finds the end of a cancelled call there, whose own loop has been closed.
    """
    error = record.exc_info[1] if isinstance(record.exc_info, tuple) else None
    is_harmless = isinstance(error, BlockingIOError) or str(error) == "Event loop is closed"
    return not (is_harmless and "PollerCompletionQueue._handle_events" in str(record.msg))


def _is_loopback(address: str) -> bool:
    host = address.rpartition(":")[0].strip("[]")
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host.lower() == "localhost"


def _resolve(address: str) -> set[str]:
    """Returns the IP addresses of a host:port, each with the port."""
    host, _, port = address.rpartition(":")
    try:
        found = socket.getaddrinfo(host.strip("[]"), None, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError):
        return set()
    return {f"[{ip}]:{port}" if family is socket.AF_INET6 else f"{ip}:{port}" for family, *_, (ip, *_) in found}


def _parse_addresses(addresses: str | Iterable[str]) -> list[str]:
    parsed = [address.strip() for address in (addresses.split(",") if isinstance(addresses, str) else addresses)]
    if not parsed:
        raise ValueError("at least one address is required")
    for address in parsed:
        match = re.fullmatch(r"(?:[\w.-]+|\[[\w:.%]+\]):([0-9]{1,5})", address)
        if not match or not 0 < int(match[1]) < 65536:
            raise ValueError(f"{address!r} is not the host:port of a gRPC port, such as '127.0.0.1:9000'")
    return parsed


class Settings:
    """Where and how a client connects."""

    def __init__(
        self,
        addresses: str | Iterable[str],
        credentials: grpc.ChannelCredentials | None,
        has_token: bool,
        discovery: bool | None,
    ) -> None:
        self.addresses = _parse_addresses(addresses)
        self.credentials = credentials
        self.discovery = discovery
        self.is_loopback_only = has_token and credentials is None
        for address in self.addresses:
            if self.is_loopback_only and not _is_loopback(address):
                raise ValueError(f"a token is sent to {address} only over TLS: pass tls=True or tls=TLS(ca_file)")


class Node:
    """One connection. It is replaced after a failure, because a reused gRPC channel keeps its reconnect backoff."""

    def __init__(self, address: str, credentials: grpc.ChannelCredentials | None, sessions: object) -> None:
        options = [
            # In the global pool, a new channel would share the failed connection of another.
            ("grpc.use_local_subchannel_pool", 1),
            ("grpc.enable_retries", 0),
            ("grpc.enable_http_proxy", int(not _is_loopback(address))),
            ("grpc.max_receive_message_length", _RESPONSE_BYTES_MAX),
        ]
        target = f"dns:///{address}"  # Without the scheme, a host named "unix" would be taken for one.
        if credentials is None:
            self.channel = grpc.aio.insecure_channel(target, options)
        else:
            resumption = ("grpc.ssl_session_cache", sessions)
            self.channel = grpc.aio.secure_channel(target, credentials, [*options, resumption])
        self.address = address
        self.is_up = False
        self.is_retired = False
        self.view = DiscoverResponse()
        self.probe: asyncio.Task[None] | None = None
        self.links: set[Link] = set()
        self.rank = random.random()
        self.needed_s = 0.0  # for a response, with a margin

    @property
    def silence_s(self) -> float:
        """How long the node may be silent."""
        return min(max(SILENCE_S, self.needed_s), _SILENCE_GROWTH_MAX * SILENCE_S)

    @property
    def is_connected(self) -> bool:
        return not self.is_retired and self.channel.get_state() is grpc.ChannelConnectivity.READY

    async def close(self) -> None:
        await vars(self).pop("channel").close(None)  # Even a closed channel keeps gRPC's threads alive.

    @property
    def is_leader(self) -> bool:
        return self.view.has_quorum and self.view.node_id == self.view.leader_id

    @property
    def is_replica(self) -> bool:
        return any(member.is_replica and member.node_id == self.view.node_id for member in self.view.nodes)


class Link:
    """One gRPC call on one node. As a context manager, it ends the call and turns gRPC's errors into ours.

    Nothing may refer to the call once the link has ended or was interrupted, or a fork would find gRPC in use.
    """

    def __init__(self, cluster: Cluster, node: Node, token: Token) -> None:
        self.node = node
        self.token = token
        self.call: Any = None
        self.has_moved = False  # Set by a transfer, whose progress shows that the node is alive.
        self.is_interruptible = False  # Its owner continues on another link, and loses nothing.
        self.is_stream = False
        self._is_interrupted = False
        self._cluster = cluster
        node.links.add(self)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, raised: BaseException | None, traceback: TracebackType | None) -> None:
        self.cancel()
        self.call = None
        self.node.links.discard(self)
        del traceback
        _forget_frames(raised)
        try:
            self._cluster.raise_if_closed_under(raised)
            if self._is_interrupted and isinstance(raised, asyncio.CancelledError) and not _is_cancelling():
                raise _interrupted() from None
            if isinstance(raised, grpc.aio.AioRpcError):
                error = from_status(raised)
                if is_transport_failure(error):
                    error.message = f"{self.node.address}: {error.message}"
                    self._cluster.retire(self.node)
                raise error from None
        finally:
            self._cluster.release(self.node)

    def cancel(self) -> None:
        if self.call is not None and self.call.cancel():
            self._cluster.cancelled_at = time.monotonic()

    def interrupt(self) -> None:
        """Ends the call, even if its owner is not waiting for it now."""
        self.cancel()
        self.call, self._is_interrupted = None, True
        self.node.links.discard(self)
        self._cluster.release(self.node)

    async def read(self) -> Any:
        """Returns the next response of a stream, or None at its end."""
        response = await self._live_call().read()
        return None if response is grpc.aio.EOF else response

    async def headers(self) -> grpc.aio.Metadata:
        metadata: grpc.aio.Metadata = await self._live_call().initial_metadata()
        self._live_call()  # A cancelled call has empty headers.
        return metadata

    def _live_call(self) -> Any:
        if self._is_interrupted:
            raise _interrupted()
        return self.call

    def start(
        self, kind: str, path: str, response: type[Proto], *request: Proto, timeout: float | None = None, **headers: str
    ) -> Any:
        """Starts the call. `kind` is a method of a gRPC channel, such as "unary_stream"."""
        self.is_stream = kind != "unary_unary"
        method = getattr(self.node.channel, kind)(path, _serialize, response.FromString)
        self.call = method(*request, timeout=timeout, metadata=(*self.token.metadata, *headers.items()))
        return self.call

    async def unary[P: Proto](self, path: str, request: Proto, response: type[P], cluster_id: str | None = None) -> P:
        """With `cluster_id`, the call fails on any other cluster, where its sequences would name other messages."""
        headers = {"raftogram-cluster-id": cluster_id} if cluster_id else {}
        began = time.monotonic()
        result: P = await self.start("unary_unary", path, response, request, timeout=self.node.silence_s, **headers)
        needed_s = 2 * (time.monotonic() - began)
        if path == DISCOVER or needed_s < self.node.needed_s:  # Other calls may have waited for an election.
            self.node.needed_s = needed_s
        return result

    async def unless_silent[T](self, step: Awaitable[T]) -> T:
        try:
            async with asyncio.timeout(self.node.silence_s):
                return await step
        except TimeoutError:
            raise self._give_up() from None

    async def while_alive[T](self, step: Awaitable[T]) -> T:
        """Waits for something that may take long, as long as the node responds to Discover."""
        watchdog = self._cluster.spawn(self._watch())
        try:
            return await step
        except asyncio.CancelledError:
            if watchdog.done() and not watchdog.cancelled() and not _is_cancelling():
                raise self._give_up() from None
            raise
        finally:
            watchdog.cancel()

    async def _watch(self) -> None:
        while True:
            self.has_moved = False
            await asyncio.sleep(_LIVENESS_INTERVAL_S)
            if self.has_moved:
                continue
            try:
                with Link(self._cluster, self.node, self.token) as link:
                    link.is_interruptible = True
                    await link.unary(DISCOVER, DiscoverRequest(), DiscoverResponse)
            except Error as error:
                if is_transport_failure(error) and not self.has_moved:
                    self.cancel()
                    return

    def _give_up(self) -> Error:
        self._cluster.retire(self.node)
        return Error(f"{self.node.address}: no response for {self.node.silence_s:.3g} s", StatusCode.UNAVAILABLE)


def _interrupted() -> Error:
    return Error("the call was interrupted by fork()", StatusCode.UNAVAILABLE, "INTERRUPTED")


def _forget_frames(raised: BaseException | None) -> None:
    """The frames of a call's failure refer to the call, and the caller may keep the exception."""
    if isinstance(raised, Error):
        raised.__traceback__ = None
        raised = raised.__context__
    while isinstance(raised, grpc.aio.AioRpcError | asyncio.CancelledError | TimeoutError):
        raised.__traceback__ = None
        raised = raised.__context__


def _serialize(request: Proto) -> bytes:
    return request.SerializeToString()


def _is_cancelling() -> bool:
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0


class Cluster:
    """Attempts go only over established connections, which a call of Discover (a probe) opens and checks.

    So a node that is down costs an attempt no time, and does not make the outcome of a write unknown.
    """

    def __init__(self, settings: Settings, tokens: Tokens, on_first_use: Callable[[], None]) -> None:
        self._given = settings.addresses
        self._credentials = settings.credentials
        self._tls_sessions: object = None  # It keeps gRPC running, so it ends with the connections.
        self._is_loopback_only = settings.is_loopback_only
        self._on_first_use = on_first_use
        self._binding = threading.Lock()
        self.process = _process.current()
        self.loop: asyncio.AbstractEventLoop | None = None
        self.tokens = tokens
        self.is_closed = False
        self.cancelled_at = 0.0  # when a call was last cancelled
        self.last_failure: Error | None = None
        self._discovery = settings.discovery  # None until a given address turns out to be a member's
        self._is_behind_proxy = False
        self._members: list[str] = []
        self._given_replicas: set[str] = set()
        self._nodes: dict[str, Node] = {}
        self._retired: set[Node] = set()
        self._needed_s: dict[str, float] = {}  # by address, for the connection after one that never responded
        self._refreshed_at = 0.0
        self._is_abandoned = False
        self._timer: asyncio.TimerHandle | None = None
        self._tasks: set[asyncio.Task[Any]] = set()
        self._closings: set[asyncio.Task[None]] = set()

    @property
    def is_inherited(self) -> bool:
        return self.process is not _process.current()

    def check_process(self) -> None:
        if self.is_inherited:
            raise RuntimeError("this object was opened before fork(): open another in this process")
        self.process.check_may_use_grpc()

    def check_usable(self) -> None:
        self.check_process()
        if self.loop is not None and self.loop.is_closed():
            raise ClosedError("the event loop in which this was opened has ended")
        if self.is_closed:
            raise ClosedError()
        loop = asyncio.get_running_loop()
        if self.loop is not loop:
            self._bind(loop)

    def _bind(self, loop: asyncio.AbstractEventLoop) -> None:
        _process.check_real_threads()
        with self._binding:
            if self.loop is not None:
                raise RuntimeError("an AsyncClient works in one event loop at a time: give each thread its own")
            self.loop = loop
        logging.getLogger("asyncio").addFilter(_is_not_a_lost_wake_up)
        self._on_first_use()

    def abandon(self) -> None:
        """The client is gone, so its connections close as soon as its messages and iterators no longer need them."""
        self._is_abandoned = True
        if self.loop is not None and not self.is_closed and not self.is_inherited:
            with contextlib.suppress(RuntimeError):  # The loop has ended.
                self.loop.call_soon_threadsafe(self._tick)

    async def disconnect(self, timeout: float) -> bool:
        """Closes all connections for a fork, which holds new attempts back. Returns False if a call is in the way."""
        if any(link.is_stream and not link.is_interruptible for link in self._links()):
            return False
        deadline = time.monotonic() + timeout
        while not all(link.is_interruptible for link in self._links()):
            if time.monotonic() > deadline:
                return False
            await asyncio.sleep(_FORK_POLL_S)
        for link in self._links():
            link.interrupt()
        self._retire_all()
        if self._closings:
            await asyncio.wait(self._closings)
        return True

    def disconnect_if_idle(self) -> bool:
        """For a loop that cannot run now. Returns False if a call is in the way."""
        if self._links() or self._closings:
            return False
        nodes, self._nodes = list(self._nodes.values()), {}
        self._tls_sessions = None

        async def close() -> None:
            for node in nodes:
                node.is_retired = True
                await node.close()

        if nodes:
            thread = threading.Thread(target=lambda: asyncio.run(close()), name="raftogram-worker")
            thread.start()
            thread.join()
        return True

    def spawn[T](self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        """Starts a task that ends with the client."""
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    def raise_if_closed_under(self, raised: BaseException | None) -> None:
        """Keeps what close() has cancelled from looking like a cancellation of the caller's task."""
        if isinstance(raised, asyncio.CancelledError) and self.is_closed and not _is_cancelling():
            raise ClosedError() from None

    async def connect(self, failures: Mapping[str, int], *, prefers_leader: bool, needs_leader: bool = False) -> Link:
        """Picks a node. `failures` counts the caller's failed attempts by address.

        A client that was given a read replica prefers replicas to the leader, unless the call needs the leader.
        """
        self.check_usable()
        try:
            token = await self.tokens.get()
        except asyncio.CancelledError as raised:
            self.raise_if_closed_under(raised)
            raise
        self.check_usable()
        nodes = (not self.process.is_forking and self._nodes_up()) or await self._wait_for_nodes()

        wants_replica = bool(self._given_replicas) and not needs_leader

        def detour(node: Node) -> int:
            if wants_replica and node.is_replica:
                return 0 if node.address in self._given else 1
            return 3 if (prefers_leader or needs_leader) and not node.is_leader else 2

        def cost(node: Node) -> tuple[int, bool, int, float]:
            return failures.get(node.address, 0), not node.view.has_quorum, detour(node), node.rank

        node = min(nodes, key=cost)
        is_served = node.is_leader or (wants_replica and node.is_replica and node.view.has_quorum)
        if prefers_leader and not is_served and not self._is_behind_proxy:
            if time.monotonic() - self._refreshed_at > _LEADERLESS_INTERVAL_S:
                self.refresh()
        return Link(self, node, token)

    def refresh(self) -> None:
        """Calls Discover on every address, in the background."""
        self._refreshed_at = time.monotonic()
        for address in (*self._given, *self._members):
            self._start_probe(address)

    def retire(self, node: Node) -> None:
        """Takes a connection out of use. Calls that are under way on it continue."""
        if not node.is_retired:
            node.is_retired = True
            del self._nodes[node.address]
            self._retired.add(node)
            self.release(node)

    def release(self, node: Node) -> None:
        if node in self._retired and not node.links:
            self._retired.remove(node)
            self._close_channel(node)

    async def close(self) -> None:
        self.is_closed = True
        self.tokens.close()
        if self._timer is not None:
            self._timer.cancel()
        for task in self._tasks:
            task.cancel()
        for node in (*self._nodes.values(), *self._retired):
            node.is_retired = True
            for link in node.links:
                link.cancel()
            self._close_channel(node)
        self._nodes.clear()
        self._retired.clear()
        self._tls_sessions = None
        if pending := self._tasks | self._closings:
            await asyncio.wait(pending)
        # gRPC leaks what it has kept for a cancelled call if the loop ends before it has reported the call's end.
        await asyncio.sleep(self.cancelled_at + _CANCELLATION_S - time.monotonic())

    def _close_channel(self, node: Node) -> None:
        def closed(closing: asyncio.Task[None]) -> None:
            self._closings.discard(closing)
            if closing.cancelled():  # with all other tasks, at the end of asyncio.run
                self._close_channel(node)

        closing = asyncio.create_task(node.close())
        self._closings.add(closing)
        closing.add_done_callback(closed)

    async def _wait_for_nodes(self) -> list[Node]:
        while True:
            self.refresh()
            probes = [node.probe for node in self._nodes.values() if node.probe]
            if self.process.is_forking or not (probes or self._nodes):
                await asyncio.sleep(_FORK_POLL_S)
                self.check_usable()
                continue
            if not probes:  # The connection to the only proxy is still there.
                return list(self._nodes.values())
            done, _ = await asyncio.wait(probes, timeout=_PROBE_PATIENCE_S, return_when=asyncio.FIRST_COMPLETED)
            self.check_usable()
            if self.process.is_forking:
                continue
            # A connection will do if its probe takes long: a proxy may have passed that to a frozen node.
            if nodes := self._nodes_up() or [node for node in self._nodes.values() if node.is_connected and not done]:
                return nodes
            if done:
                message = self.last_failure.message if self.last_failure else "no node can be reached"
                raise Error(message, StatusCode.UNAVAILABLE)

    def _nodes_up(self) -> list[Node]:
        for node in list(self._nodes.values()):
            if node.is_up and not node.is_connected:
                self.retire(node)
        return [node for node in self._nodes.values() if node.is_up]

    def _links(self) -> list[Link]:
        return [link for node in (*self._nodes.values(), *self._retired) for link in node.links]

    def _retire_all(self) -> None:
        self._tls_sessions = None
        for node in list(self._nodes.values()):
            self.retire(node)

    def _tick(self, delay: float = _IDLE_CHECK_MIN_S) -> None:
        """Runs while there are connections. A timer, unlike a task, does not mind if its loop is closed."""
        if self._timer is not None:
            self._timer.cancel()
        self._timer = None
        if self._is_abandoned and not self._tasks and not self._links():
            self._retire_all()
        if self._nodes:
            if delay >= _DISCOVER_INTERVAL_S and self._is_at_home():
                self._keep_only_given()
            elif delay >= _DISCOVER_INTERVAL_S:
                self.refresh()
            self._plan_tick(2 * delay)

    def _is_at_home(self) -> bool:
        """Whether a given read replica serves, so that the client needs no connection to other members."""
        return any(node.address in self._given_replicas and node.view.has_quorum for node in self._nodes_up())

    def _keep_only_given(self) -> None:
        for node in list(self._nodes.values()):
            if node.address not in self._given and not node.links:
                self.retire(node)
        for address in self._given:
            self._start_probe(address)

    def _plan_tick(self, delay: float) -> None:
        delay = min(delay, _DISCOVER_INTERVAL_S) if self._is_abandoned else _DISCOVER_INTERVAL_S
        if self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(delay, self._tick, delay)

    def _start_probe(self, address: str) -> None:
        if self.is_closed or self.process.is_forking:
            return
        if address not in self._nodes:
            self.process.has_used_grpc = True
            self._plan_tick(_IDLE_CHECK_MIN_S)
            if self._credentials is not None and self._tls_sessions is None:
                self._tls_sessions = ssl_session_cache_lru(_TLS_SESSIONS_MAX)
            self._nodes[address] = Node(address, self._credentials, self._tls_sessions)
            self._nodes[address].needed_s = self._needed_s.pop(address, 0.0)
        node = self._nodes[address]
        # With one proxy there is nothing to choose, and a probe that it passes to a frozen node costs the connection.
        is_pointless = self._is_behind_proxy and len(self._given) == 1 and node.is_up
        if node.probe is None and not is_pointless:
            node.probe = self.spawn(self._probe(node))

    async def _probe(self, node: Node) -> None:
        token = Token(None)
        began = time.monotonic()
        try:
            with contextlib.suppress(Error):  # Without a token, the response still shows that the node is alive.
                token = await self.tokens.get()
            if node.is_retired:
                return
            with Link(self, node, token) as link:
                link.is_interruptible = True
                node.view = await link.unary(DISCOVER, DiscoverRequest(), DiscoverResponse)
            node.is_up = token.was_accepted = True
            self.last_failure = None
            self._given_replicas.discard(node.address)
            if node.is_replica and node.address in self._given:
                self._given_replicas.add(node.address)
            if self._discovery is None:
                await self._detect_proxy(node)
            self._learn(node.view)
        except Error as error:
            if not node.is_up and is_transport_failure(error):
                self._needed_s[node.address] = 2 * (time.monotonic() - began)  # The handshake may need longer.
            node.is_up = not is_transport_failure(error)
            if not node.is_up:
                self.last_failure = error
            # Other calls decide about a token that was never accepted.
            if error.code is StatusCode.UNAUTHENTICATED and token.was_accepted:
                self.tokens.discard(token)
        finally:
            node.probe = None

    async def _detect_proxy(self, node: Node) -> None:
        members = {member.grpc_addr for member in node.view.nodes}
        if members.intersection(self._given) or members & await in_thread(lambda: _resolve(node.address)):
            self._discovery = True
        self._is_behind_proxy = not self._discovery and node.view.has_quorum

    def _learn(self, view: DiscoverResponse) -> None:
        # A node without a quorum may have been removed, or may not have joined yet.
        if not self._discovery or (self._members and not view.has_quorum):
            return
        # After a failure, the first connection to open gets the waiting calls: of a replica's clients, each another.
        ordered = sorted(view.nodes, key=lambda node: (not node.is_replica, random.random()))
        members = [node.grpc_addr for node in (ordered if self._given_replicas else view.nodes) if node.grpc_addr]
        known = {*self._given, *self._members}
        self._members = [address for address in members if not self._is_loopback_only or _is_loopback(address)]
        for node in list(self._nodes.values()):
            if node.address not in self._members and node.address not in self._given:
                self.retire(node)
        if not self._is_at_home():
            for address in set(self._members) - known:
                self._start_probe(address)
