"""Calls an app's handlers for its commands, the presses of its buttons and its messages."""

import asyncio
import collections
import contextlib
from collections.abc import Awaitable, Callable, Iterable
from typing import Any, Generic, TypeVar

from grpc import StatusCode

from raftogram._calls import MESSENGER, call
from raftogram._cluster import DISCOVER, Cluster
from raftogram._consumer import AsyncDelivery, BaseDelivery, Intake, reply_id
from raftogram._consumer_lanes import Lanes
from raftogram._errors import ClosedError, DeadlineExceededError, Error, NotFoundError
from raftogram._marks import Marks
from raftogram._messages import Kind, Message
from raftogram._retry import log
from raftogram._sender import Sender
from raftogram._session import Session
from raftogram.v1 import messaging_pb2 as pb
from raftogram.v1.cluster_pb2 import DiscoverRequest, DiscoverResponse

_FAILURE_NOTICE = "That did not work. Please try again, or tell the people who run this app."
_PASSING = (StatusCode.DEADLINE_EXCEEDED, StatusCode.UNAVAILABLE, StatusCode.ABORTED)
_REGISTER_PAUSE_S = 0.25

V = TypeVar("V", bound="BaseInvocation")
D = TypeVar("D", bound=BaseDelivery)
R = TypeVar("R")


class BaseInvocation:
    def __init__(self, message: Message, stored: pb.Interaction, origin: str, marks: Marks, sender: Sender) -> None:
        self.id = f"{message.channel_id}/{message.sequence}"  # unique, and the same if it is handled again
        self.user_id = message.author_id
        self.channel_id = origin  # where the person was; the app may have no access there
        self.command = stored.command  # without a slash; this and `text` are empty for a press
        self.text = stored.text
        self.action_id = stored.action_id  # this and the next three are empty for a command
        self.value = stored.value
        # Where the pressed message is stored. It differs from `channel_id` for a private answer.
        self.pressed_channel_id = "" if stored.command else stored.channel_id
        self.sequence = stored.sequence
        self._message = message
        self._marks = marks
        self._sender = sender
        self._counts: collections.Counter[str] = collections.Counter()

    def _step(self, method: str) -> str:
        self._counts[method] += 1
        return f"{method} {self._counts[method]}"

    async def _answer(self, step: str, text: str, buttons: Iterable[pb.Button], timeout: float | None) -> int:
        direct_id, buttons = self._message.channel_id, list(buttons)
        if self.channel_id != direct_id:
            try:
                return await self._send(step, direct_id, text, buttons, timeout, about=self.channel_id)
            except Error as error:
                # If the app is too late for that channel, the person still gets the answer.
                if error.code not in (StatusCode.PERMISSION_DENIED, StatusCode.NOT_FOUND):
                    raise
        return await self._send(step, direct_id, text, buttons, timeout)

    async def _say(self, text: str, buttons: Iterable[pb.Button], timeout: float | None) -> int:
        return await self._send(self._step("say"), self.channel_id, text, buttons, timeout)

    async def _update(self, text: str, buttons: Iterable[pb.Button], timeout: float | None) -> int:
        if self.command:
            raise TypeError("update() is for presses: a command has no message")
        step = self._step("update")
        return await self._send(step, self.pressed_channel_id, text, buttons, timeout, edited=self.sequence)

    async def _send(
        self,
        step: str,
        channel_id: str,
        text: str,
        buttons: Iterable[pb.Button],
        timeout: float | None,
        *,
        about: str = "",
        edited: int = 0,
    ) -> int:
        message_id = reply_id(self._marks.reader_id, self._message.channel_id, self._message.sequence, step)
        kind = Kind.EDIT if edited else Kind.MESSAGE
        request = self._sender.request(
            channel_id, text, "", message_id, kind, edited, (), None, False, False, buttons, about
        )
        loop = asyncio.get_running_loop()
        future: asyncio.Future[int] = loop.create_future()
        self._sender.add(loop, future, request, timeout, self._marks.cluster_id)
        return await future


class AsyncInvocation(BaseInvocation):
    """A command or a press. If it is handled again, the nth call of each of its methods stores nothing new."""

    async def answer(self, text: str, *, buttons: Iterable[pb.Button] = (), timeout: float | None = None) -> int:
        """Sends a message that only the person sees."""
        return await self._answer(self._step("answer"), text, buttons, timeout)

    async def say(self, text: str, *, buttons: Iterable[pb.Button] = (), timeout: float | None = None) -> int:
        """Sends to the channel, if the app may."""
        return await self._say(text, buttons, timeout)

    async def update(self, text: str, *, buttons: Iterable[pb.Button] = (), timeout: float | None = None) -> int:
        """Replaces the text and the buttons of the pressed message."""
        return await self._update(text, buttons, timeout)


class BaseApp(Generic[V, D, R]):
    def __init__(self) -> None:
        self._commands: dict[str, tuple[pb.Command, Callable[[V], R]]] = {}
        self._on_press: Callable[[V], R] | None = None
        self._on_message: Callable[[D], R] | None = None
        self._on_error: Callable[[Exception], object] = lambda error: log.error("a handler has failed", exc_info=error)

    def command(
        self, name: str, *, hint: str = "", description: str = ""
    ) -> Callable[[Callable[[V], R]], Callable[[V], R]]:
        """Decorates the handler of a command. An app with any replaces the bot's registered commands."""

        def register(handler: Callable[[V], R]) -> Callable[[V], R]:
            self._commands[name] = pb.Command(name=name, hint=hint, description=description), handler
            return handler

        return register

    def on_press(self, handler: Callable[[V], R]) -> Callable[[V], R]:
        """Decorates the handler of all buttons."""
        self._on_press = handler
        return handler

    def on_message(self, handler: Callable[[D], R]) -> Callable[[D], R]:
        """Decorates the handler of what a consumer with `inbox` and `direct` would get. Such a consumer is refused."""
        self._on_message = handler
        return handler

    def on_error(self, handler: Callable[[Exception], object]) -> Callable[[Exception], object]:
        """Decorates what is told of a handler's exception, in place of the log. It must not block or raise."""
        self._on_error = handler
        return handler


class AsyncApp(BaseApp[AsyncInvocation, AsyncDelivery, Awaitable[object]]):
    """The handlers for `AsyncClient.serve`, which are coroutine functions."""


async def _register(cluster: Cluster, request: pb.SetCommandsRequest, timeout: float) -> None:
    """Outlasts any outage once a node has responded. The commands are the app's own, so a repeat undoes nothing."""
    await call(cluster, DISCOVER, DiscoverRequest(), DiscoverResponse, timeout)
    while True:
        try:
            await call(cluster, MESSENGER + "SetCommands", request, pb.SetCommandsResponse, timeout)
            return
        except Error as error:
            if isinstance(error, ClosedError) or error.code not in _PASSING:
                raise
        await asyncio.sleep(_REGISTER_PAUSE_S)


class AppServer(Generic[V, D, R]):
    _session: Session
    _intake: Intake
    _lanes: Lanes

    def __init__(
        self,
        app: BaseApp[V, D, R],
        invocation: type[V],
        delivery: type[D],
        start: Callable[[Callable[[Any], R], Any], Awaitable[object]],
    ) -> None:
        """`start` calls a handler with its argument."""
        self._app = app
        self._invocation = invocation
        self._delivery = delivery
        self._start = start

    async def run(self, session: Session, timeout: float) -> None:
        self._session, cluster = session, session.cluster
        if self._app._commands:
            request = pb.SetCommandsRequest(commands=[command for command, _ in self._app._commands.values()])
            await _register(cluster, request, timeout)
        self._intake = Intake(cluster, session.consumers, None, "", True, True, False, timeout, self._create_lanes)
        await self._intake.__aenter__()
        raised: BaseException | None = None
        tasks = [cluster.spawn(self._read_inbox()), cluster.spawn(self._lanes.run(self._handle))]
        try:
            done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            for task in done:
                if not task.cancelled():  # Only closing the client does that.
                    with contextlib.suppress(ClosedError):
                        task.result()
        except BaseException as error:
            raised = error
            raise
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
            await self._intake.close_after(raised)

    def _create_lanes(self, marks: Marks) -> Lanes:
        self._lanes = Lanes(self._session.cluster, marks, has_inbox=self._app._on_message is not None)
        return self._lanes

    async def _read_inbox(self) -> None:
        async for item in self._intake:
            if isinstance(item, Message):
                self._intake.hold(item)
                await self._handle(item)
                self._intake.finish()

    async def _handle(self, message: Message) -> None:
        app, stored, sender = self._app, message.interaction, self._session.sender
        if stored is None:
            if app._on_message is not None:
                await self._attempt(self._start(app._on_message, self._delivery(message, self._intake, sender)))
            return
        invocation = self._invocation(message, stored, await self._origin(message, stored), self._intake.marks, sender)
        if not await self._attempt(self._dispatch(invocation)):
            await self._attempt(self._tell_of_failure(invocation))

    async def _origin(self, message: Message, stored: pb.Interaction) -> str:
        """A private answer is stored in the direct channel, but its buttons are pressed where it is shown."""
        if stored.channel_id != message.channel_id or not stored.sequence:
            return stored.channel_id
        request = pb.ReadHistoryRequest(channel_id=stored.channel_id, before_sequence=stored.sequence + 1, limit=1)
        path, cluster_id = MESSENGER + "ReadHistory", self._intake.marks.cluster_id
        with contextlib.suppress(NotFoundError):  # The channel has just gone.
            page = await call(self._session.cluster, path, request, pb.ReadHistoryResponse, None, cluster_id)
            if page.messages and page.messages[0].sequence == stored.sequence:
                return page.messages[0].about_channel_id or stored.channel_id
        return stored.channel_id

    async def _dispatch(self, invocation: V) -> None:
        name, app = invocation.command, self._app
        handler = app._commands[name][1] if name in app._commands else None if name else app._on_press
        if handler is None:
            what = f"/{name}" if name else f"the button {invocation.action_id!r}"
            raise LookupError(f"the app has no handler for {what}")
        await self._start(handler, invocation)

    async def _tell_of_failure(self, invocation: V) -> None:
        while True:  # An app outlasts any outage.
            with contextlib.suppress(DeadlineExceededError):
                await invocation._answer("failure", _FAILURE_NOTICE, (), None)
                return

    async def _attempt(self, work: Awaitable[object]) -> bool:
        """Reports a failure. While the client closes, it leaves the message unfinished instead."""
        try:
            await work
            return True
        except asyncio.CancelledError:
            if (task := asyncio.current_task()) is None or task.cancelling():
                raise
            failure: Exception = RuntimeError("a handler has awaited something that was cancelled")
        except Exception as error:
            failure = error
        if self._intake._is_finished:
            raise ClosedError() from failure
        self._app._on_error(failure)
        return False
