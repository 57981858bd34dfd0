"""The blocking client: a thin layer over AsyncClient, which runs in a background thread."""

import concurrent.futures
import contextlib
import functools
import time
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Iterator, Mapping
from typing import Any, Concatenate, Self, cast

import grpc

from raftogram import _process
from raftogram._answer import Answer
from raftogram._app import AppServer, BaseApp, BaseInvocation, Response
from raftogram._async_client import AsyncClient
from raftogram._background import Background, in_thread
from raftogram._consumer import BaseDelivery, Intake, close_timeout
from raftogram._consumer_sources import Gap
from raftogram._feed import AsyncFeed
from raftogram._future import InterruptibleFuture
from raftogram._messages import Json, Kind, Message
from raftogram._presence import Presence
from raftogram._sender import Mentions, Sender
from raftogram._steps import Step
from raftogram._stubs import StubChannel
from raftogram._subscription import AsyncSubscription
from raftogram._tls import TLS
from raftogram.v1 import apps_pb2
from raftogram.v1.messaging_pb2 import Button, File, LinkPreview


def _background() -> Background:
    return _process.current().background


def _run[**A, T](function: Callable[A, Awaitable[T]], /, *args: A.args, **kwargs: A.kwargs) -> T:
    return _background().run(function, *args, **kwargs)


class _Feed[T]:
    """Takes items in the caller's thread, so that an interrupted wait loses none, and a batch costs one handover."""

    def __init__(self, feed: AsyncFeed[T]) -> None:
        self._feed = feed

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> T:
        return self._next(None)

    def close(self) -> None:
        """Ends the iteration, also for a thread that is waiting for an item."""
        _run(self._feed.close)

    def _next(self, timeout: float | None) -> T:
        self._feed._cluster.check_process()
        deadline = None if timeout is None else time.monotonic() + timeout
        is_late = False
        while True:
            try:
                return self._feed._take()
            except IndexError:
                if is_late:
                    raise TimeoutError(f"no message within {timeout} s") from None
            _run(self._feed._wait, None if deadline is None else deadline - time.monotonic())
            if not self._feed._collect():
                raise StopIteration
            is_late = deadline is not None and time.monotonic() >= deadline


class Subscription(_Feed[Message]):
    """An iterator over a channel's messages. One thread at a time may iterate, and any may close it."""

    _feed: AsyncSubscription

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def get(self, timeout: float | None = None) -> Message | None:
        """Returns the next message, or None once it is closed. Raises TimeoutError if none arrives in time."""
        try:
            return self._next(timeout)
        except StopIteration:
            return None

    @property
    def cursor(self) -> int:
        """The last sequence that was handed out, to pass as `after` later."""
        return self._feed.cursor or 0

    @property
    def cluster_id(self) -> str:
        """The cluster that the cursor belongs to."""
        return self._feed.cluster_id or ""


class Delivery(BaseDelivery):
    """A message from a `Consumer`."""

    def reply(
        self,
        payload: str | bytes,
        *,
        files: Iterable[File | str] = (),
        in_thread: bool = False,
        buttons: Iterable[Button] = (),
        layout: Json = "",
        is_streaming: bool = False,
        timeout: float | None = None,
    ) -> int:
        """Sends a reply. If this message is delivered again, its nth reply is still stored only once."""
        step = future = None
        try:
            _background().check_may_block()
            loop, future, step = _background().loop, _SendFuture(), Step()
            self._queue_reply(loop, future, step, payload, files, in_thread, buttons, layout, is_streaming, timeout)
            sequence = future.result()
        except BaseException as raised:
            self._progress.is_interrupted = not isinstance(raised, Exception)
            if future is not None and step is not None:
                future.cancel()
                self._note_failure(step, raised)
            raise
        self._progress.is_interrupted = False
        return sequence

    def ack(self) -> None:
        """Finishes with this message. With `auto_ack`, so does asking for the next, unless `reply` was interrupted."""
        self._progress.is_interrupted = False
        super().ack()


class Consumer:
    """An iterator over unfinished messages. One thread at a time may iterate, and any may close it."""

    def __init__(self, sender: Sender, intake: Intake, on_gap: Callable[[Gap], object] | None, auto_ack: bool) -> None:
        self._sender = sender
        self._intake = intake
        self._items = _Feed(intake)
        self._on_gap = on_gap
        self._auto_ack = auto_ack
        self._current: Delivery | None = None

    def __iter__(self) -> Self:
        return self

    def _is_unfinished(self, delivery: Delivery) -> bool:
        return delivery._progress.is_interrupted or not (self._auto_ack or delivery._progress.is_acked)

    def __next__(self) -> Delivery:
        if (current := self._current) is not None and self._is_unfinished(current):
            if self._intake._is_finished:
                raise StopIteration
            again = self._current = current._again()
            again._progress.is_interrupted = False
            return again
        self._current = None
        while True:
            self._intake.finish()
            item = self._items._next(None)  # An interrupt at the return of next() would lose it.
            try:
                if isinstance(item, Message):
                    delivery = Delivery(item, self._intake, self._sender)
                    self._intake.hold(item)
                    self._current = delivery
                    return delivery
            except BaseException:
                self._intake._buffer.appendleft(item)
                raise
            try:
                if self._on_gap is not None:
                    self._on_gap(item)
                else:
                    self._intake.take_unhandled(item)
            except BaseException as raised:
                _run(self._intake.close_after, raised)
                raise
            self._intake.hold(item)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        _run(self._intake.close_after, raised)

    def close(self, timeout: float | None = None) -> None:
        """Ends the iteration and writes the read marks. The current message stays unfinished."""
        _run(self._intake.close, timeout)


class Invocation(BaseInvocation):
    """An interaction. If it is handled again, the nth call of each of its methods stores nothing new."""

    def answer(
        self, text: str = "", *, buttons: Iterable[Button] = (), layout: Json = "", timeout: float | None = None
    ) -> int:
        """Sends a message that only the person sees."""
        return _run(self._step, "answer", self._request(text, buttons, layout), timeout)

    def say(
        self,
        text: str = "",
        *,
        buttons: Iterable[Button] = (),
        layout: Json = "",
        is_streaming: bool = False,
        timeout: float | None = None,
    ) -> int:
        """Sends to the channel, if the app may."""
        return _run(self._step, "say", self._request(text, buttons, layout, is_streaming), timeout)

    def update(
        self, text: str = "", *, buttons: Iterable[Button] = (), layout: Json = "", timeout: float | None = None
    ) -> int:
        """Replaces the text, the buttons and the layout of the pressed message."""
        return _run(self._step, "update", self._request(text, buttons, layout), timeout)

    def open_modal(self, view: Json, *, timeout: float | None = None) -> apps_pb2.View:
        """Works once, within 30 s of the interaction."""
        return _run(self._set_view, "OPEN", view, timeout)

    def respond(self, operation: Response, content: Json = "", *, timeout: float | None = None) -> apps_pb2.View:
        """Changes the view that was used. REJECT takes errors by block id, and UPDATE and PUSH a view."""
        return _run(self._set_view, operation, content, timeout)


class App(BaseApp[Invocation, Delivery, object]):
    """The handlers for `Client.serve`. Each call runs in a thread of its own."""


class _SendFuture(InterruptibleFuture[int]):
    def __init__(self) -> None:
        super().__init__()
        self._process = _process.current()

    def _wait(self, timeout: float | None) -> None:
        if self._process is not _process.current() and not self.done():
            raise RuntimeError("this message was submitted before fork(): only the parent learns its result")
        super()._wait(timeout)


@contextlib.contextmanager
def _awaited() -> Iterator[_SendFuture]:
    """The future of a send that the caller waits for. An interrupted wait stops its retries."""
    _background().check_may_block()
    future = _SendFuture()
    try:
        yield future
    except BaseException:
        future.cancel()
        raise


def _blocking[**A, T](
    method: Callable[Concatenate[AsyncClient, A], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[Client, A], T]:
    @functools.wraps(method)
    def wrapper(self: Client, /, *args: A.args, **kwargs: A.kwargs) -> T:
        return _run(method, self._core, *args, **kwargs)

    return wrapper


def _iterating[**A, T](
    method: Callable[Concatenate[AsyncClient, A], AsyncFeed[T]],
) -> Callable[Concatenate[Client, A], Iterator[T]]:
    @functools.wraps(method)
    def wrapper(self: Client, /, *args: A.args, **kwargs: A.kwargs) -> Iterator[T]:
        return _Feed(method(self._core, *args, **kwargs))

    return wrapper


class Client:
    """A client of one cluster, for any number of threads. It connects when it is first used, also after fork().

    `addresses` are gRPC ports as `host:port`, in a list or separated by commas. `token` is a token, or a function that
    returns one and is called again when it is rejected. `discovery` forces the use of the members' own addresses on or
    off. `timeout` is the default for all calls, in seconds, including their retries.
    """

    def __init__(
        self,
        addresses: str | Iterable[str],
        *,
        tls: TLS | bool = False,
        token: str | Callable[[], str] | None = None,
        discovery: bool | None = None,
        timeout: float = 30.0,
    ) -> None:
        source = functools.partial(in_thread, token) if callable(token) else token
        self._core = AsyncClient(addresses, tls=tls, token=source, discovery=discovery, timeout=timeout)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        self.close(close_timeout(raised))

    def close(self, timeout: float | None = None) -> None:
        """Waits up to `timeout` for queued messages and read marks, then ends all other calls with ClosedError."""
        _run(self._core.close, timeout)

    @property
    def grpc_channel(self) -> grpc.Channel:
        """A channel for the generated stubs, with this client's failover, token and exceptions."""
        return cast(grpc.Channel, StubChannel(lambda: self._core._cluster, self._core._timeout, _run, _Feed))

    def send(
        self,
        channel_id: str,
        payload: str | bytes = b"",
        *,
        author_id: str = "",
        client_message_id: str = "",
        kind: Kind | str = Kind.MESSAGE,
        target_sequence: int = 0,
        files: Iterable[File | str] = (),
        mentioned: Mentions = None,
        in_thread: bool = False,
        also_in_channel: bool = False,
        buttons: Iterable[Button] = (),
        about_channel_id: str = "",
        layout: Json = "",
        is_streaming: bool = False,
        erases_earlier: bool = False,
        metadata: Mapping[str, str] | None = None,
        link_previews: Iterable[LinkPreview] = (),
        timeout: float | None = None,
    ) -> int:
        """Stores a message once, and returns its sequence. Concurrent sends are batched, and keep their order."""
        loop, sender = _background().loop, self._core._session.sender
        request = sender.request(
            channel_id, payload, author_id, client_message_id, kind, target_sequence, files,
            mentioned, in_thread, also_in_channel, buttons, about_channel_id, layout, is_streaming, erases_earlier,
            metadata, link_previews,
        )  # fmt: skip
        with _awaited() as future:
            sender.add(loop, future, request, timeout)
            return future.result()

    def submit(
        self,
        channel_id: str,
        payload: str | bytes = b"",
        *,
        author_id: str = "",
        client_message_id: str = "",
        kind: Kind | str = Kind.MESSAGE,
        target_sequence: int = 0,
        files: Iterable[File | str] = (),
        mentioned: Mentions = None,
        in_thread: bool = False,
        also_in_channel: bool = False,
        buttons: Iterable[Button] = (),
        about_channel_id: str = "",
        layout: Json = "",
        is_streaming: bool = False,
        erases_earlier: bool = False,
        metadata: Mapping[str, str] | None = None,
        link_previews: Iterable[LinkPreview] = (),
        timeout: float | None = None,
    ) -> concurrent.futures.Future[int]:
        """Queues a message, and returns a future of its sequence. It waits only if the queue is full."""
        loop, future, sender = _background().loop, _SendFuture(), self._core._session.sender
        request = sender.request(
            channel_id, payload, author_id, client_message_id, kind, target_sequence, files,
            mentioned, in_thread, also_in_channel, buttons, about_channel_id, layout, is_streaming, erases_earlier,
            metadata, link_previews,
        )  # fmt: skip
        try:
            if not sender.add(loop, future, request, timeout):
                _background().check_may_block()
                future.exception()
        except BaseException:
            future.cancel()
            raise
        return future

    def subscribe(
        self,
        channel_id: str,
        *,
        after: int = 0,
        live_only: bool = False,
        cluster_id: str | None = None,
        presence: Presence | None = None,
        timeout: float | None = None,
    ) -> Subscription:
        """Opens a subscription to the messages after the sequence `after`, or with `live_only` to new ones."""
        subscription = self._core.subscribe(
            channel_id, after=after, live_only=live_only, cluster_id=cluster_id, presence=presence, timeout=timeout
        )
        return Subscription(_run(subscription.__aenter__))

    def consume(
        self,
        channel_id: str | None = None,
        *,
        name: str = "",
        inbox: bool = False,
        direct: bool = False,
        from_now: bool = False,
        on_gap: Callable[[Gap], object] | None = None,
        auto_ack: bool = True,
        timeout: float | None = None,
    ) -> Consumer:
        """Opens a consumer of the messages that `name` has not finished with, in one channel or all that it may read.

        `name` is the caller's subject by default. With `on_gap`, the consumer reports trimmed messages and lost
        channels to that function, and continues. Without it, trimmed messages end a consumer of one channel; one of
        all channels logs a warning. `timeout` applies only to opening and closing.

        With `inbox`, it reads only the mentions of `name` and the replies to it, and with `direct` also all that
        others write in its direct channels. `from_now` first marks all that there is as read.

        Without `auto_ack`, asking for the next message does not finish the current one, which comes again.
        """
        intake = _run(self._core._intake(channel_id, name, inbox, direct, from_now, timeout).__aenter__)
        return Consumer(self._core._session.sender, intake, on_gap, auto_ack)

    def serve(self, app: App, *, timeout: float | None = None) -> None:
        """Registers the app's commands, and handles them and its presses at least once each, until the client closes.

        `timeout` applies only to opening and closing.
        """

        async def serve() -> None:
            server = AppServer(app, Invocation, Delivery, lambda run, it: in_thread(functools.partial(run, it)))
            await server.run(self._core._session, self._core._timeout_or_default(timeout))

        _run(serve)

    def stream_answer(
        self,
        channel_id: str,
        sequence: int,
        pieces: Iterable[str],
        *,
        layout: Json = "",
        mentioned: Mentions = None,
        timeout: float | None = None,
    ) -> bool:
        """Replaces the text of a message that was sent with `is_streaming` with the pieces as they come, and ends it.

        After an error it ends with the text so far. Returns False if it had ended already, or was deleted. The blocks
        of `layout` follow the text. `timeout` is for each call.
        """
        answer = Answer(self._core._cluster, channel_id, sequence, mentioned, self._core._timeout_or_default(timeout))
        try:
            for piece in pieces:
                _run(answer.add, piece)
            _run(answer.stop, layout)
        except Exception as error:
            if _run(answer.stop_after, error):
                raise
            return False
        return True

    publish_home = _blocking(AsyncClient.publish_home)
    run_command = _blocking(AsyncClient.run_command)
    press_button = _blocking(AsyncClient.press_button)
    flush = _blocking(AsyncClient.flush)
    history = _iterating(AsyncClient.history)
    history_before = _iterating(AsyncClient.history_before)
    thread = _iterating(AsyncClient.thread)
    search = _iterating(AsyncClient.search)
    create_channel = _blocking(AsyncClient.create_channel)
    create_private_channel = _blocking(AsyncClient.create_private_channel)
    open_direct = _blocking(AsyncClient.open_direct)
    delete_channel = _blocking(AsyncClient.delete_channel)
    set_archived = _blocking(AsyncClient.set_archived)
    join_channel = _blocking(AsyncClient.join_channel)
    leave_channel = _blocking(AsyncClient.leave_channel)
    channels = _iterating(AsyncClient.channels)
    add_members = _blocking(AsyncClient.add_members)
    remove_member = _blocking(AsyncClient.remove_member)
    members = _iterating(AsyncClient.members)
    set_end_user = _blocking(AsyncClient.set_end_user)
    get_end_user = _blocking(AsyncClient.get_end_user)
    set_channel_metadata = _blocking(AsyncClient.set_channel_metadata)
    conversations = _iterating(AsyncClient.conversations)
    create_conversations_hook = _blocking(AsyncClient.create_conversations_hook)
    upload = _blocking(AsyncClient.upload)
    download = _blocking(AsyncClient.download)
    download_into = _blocking(AsyncClient.download_into)
    kv_get = _blocking(AsyncClient.kv_get)
    kv_set = _blocking(AsyncClient.kv_set)
    kv_delete = _blocking(AsyncClient.kv_delete)
    kv_keys = _iterating(AsyncClient.kv_keys)
