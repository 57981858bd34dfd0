"""Calls an app's handlers for its interactions and its messages."""

import asyncio
import builtins
import contextlib
import copy
import json
from collections.abc import Awaitable, Callable, Iterable, Iterator
from typing import Any, Literal

from google.protobuf.message import Message as Proto
from grpc import StatusCode

from raftogram._calls import APPS, MESSENGER, call
from raftogram._cluster import DISCOVER, Cluster
from raftogram._consumer import AsyncDelivery, BaseDelivery, Intake, reply_id
from raftogram._consumer_lanes import Lanes
from raftogram._errors import ClosedError, DeadlineExceededError, Error, NotFoundError
from raftogram._marks import Marks
from raftogram._messages import Json, Kind, Message, json_of, to_message
from raftogram._retry import log
from raftogram._sender import Sender
from raftogram._session import Session
from raftogram._steps import UNNUMBERED, Step, Steps
from raftogram.v1 import apps_pb2
from raftogram.v1 import messaging_pb2 as pb
from raftogram.v1.cluster_pb2 import DiscoverRequest, DiscoverResponse

_FAILURE_NOTICE = "That did not work. Please try again, or tell the people who run this app."
_PASSING = (StatusCode.DEADLINE_EXCEEDED, StatusCode.UNAVAILABLE, StatusCode.ABORTED)
_REGISTER_PAUSE_S = 0.25
# The person waits for the app after these types, and is told of a failure. "" is a command or a press.
_AWAITED_TYPES = ("", "element", "message_shortcut", "shortcut", "view_submission")
# ReadInteraction has more about these.
_READABLE_TYPES = ("home_opened", "message_shortcut", "view_closed", "view_element", "view_submission")

Response = Literal["CLOSE", "CLEAR", "REJECT", "UPDATE", "PUSH"]


class BaseInvocation:
    def __init__(
        self, message: Message, stored: pb.Interaction, origin: tuple[str, int], marks: Marks, sender: Sender
    ) -> None:
        self.id = f"{message.channel_id}/{message.sequence}"  # unique, and the same if it is handled again
        self.user_id = message.author_id
        self.channel_id, self.thread_sequence = origin  # where the person was; the app may have no access there
        self.command = stored.command  # without a slash; this and `text` are empty for a press
        self.text = stored.text
        self.action_id = stored.action_id  # this and the next three are empty for a command
        self.value = stored.value
        # Where the pressed message is stored. It differs from `channel_id` for a private answer.
        self.pressed_channel_id = "" if stored.command or stored.type not in ("", "element") else stored.channel_id
        self.sequence = stored.sequence
        self.type = stored.type  # such as "element"; this and the rest are empty for a command or a press
        self.details: dict[str, Any] = json.loads(stored.details or "{}")
        self.values: dict[str, dict[str, Any]] = self.details.get("values", {})  # by block id and action id
        self.view: apps_pb2.View | None = None
        self.message: Message | None = None  # of a message shortcut
        self._message = message
        self._marks = marks
        self._sender = sender
        self._steps = {"answer": Steps(), "say": Steps(), "update": Steps(replaces=True), "view": Steps(replaces=True)}

    @contextlib.contextmanager
    def _next_id(self, method: str, request: pb.SendMessageRequest | apps_pb2.SetViewRequest) -> Iterator[str]:
        step = Step()
        try:
            yield self._id_of(f"{method} {self._steps[method].begin(step, request)}")
        except BaseException:
            self._steps[method].fail(step)
            raise

    async def _step(self, method: str, request: pb.SendMessageRequest, timeout: float | None) -> int:
        send = {"answer": self._answer, "say": self._say, "update": self._update}[method]
        with self._next_id(method, request) as request.client_message_id:
            return await send(request, timeout)

    def _id_of(self, step: str) -> str:
        return reply_id(self._marks.reader_id, self._message.channel_id, self._message.sequence, step)

    def _request(
        self, text: str, buttons: Iterable[pb.Button] = (), layout: Json = "", is_streaming: bool = False
    ) -> pb.SendMessageRequest:
        """A message to the direct channel."""
        return self._sender.request(
            self._message.channel_id, text, "", UNNUMBERED, Kind.MESSAGE, 0, (),
            None, False, False, buttons, "", layout, is_streaming,
        )  # fmt: skip

    async def _answer(self, request: pb.SendMessageRequest, timeout: float | None) -> int:
        placed = copy.deepcopy(request)
        try:
            if self.channel_id == request.channel_id:
                return await self._say(placed, timeout)
            placed.about_channel_id, placed.about_thread_sequence = self.channel_id, self.thread_sequence
            return await self._send(placed, timeout)
        except Error as error:
            # If the app is too late for that channel, the person still gets the answer.
            if placed == request or error.code not in (StatusCode.PERMISSION_DENIED, StatusCode.NOT_FOUND):
                raise
        return await self._send(request, timeout)

    async def _say(self, request: pb.SendMessageRequest, timeout: float | None) -> int:
        request.channel_id = self.channel_id
        request.target_sequence, request.in_thread = self.thread_sequence, self.thread_sequence > 0
        return await self._send(request, timeout)

    async def _update(self, request: pb.SendMessageRequest, timeout: float | None) -> int:
        if not self.pressed_channel_id:
            raise TypeError("update() is for presses and elements: nothing else has a message of the app")
        request.channel_id, request.kind, request.target_sequence = self.pressed_channel_id, pb.EDIT, self.sequence
        return await self._send(request, timeout)

    async def _set_view(self, operation: str, content: Json, timeout: float | None) -> apps_pb2.View:
        request = apps_pb2.SetViewRequest(
            operation=apps_pb2.SetViewRequest.Operation.Value(operation),
            trigger=pb.InteractionResponse(channel_id=self._message.channel_id, sequence=self._message.sequence),
        )
        setattr(request, "errors" if operation == "REJECT" else "content", json_of(content))
        timeout = self._sender._timeout if timeout is None else timeout
        with self._next_id("view", request) as request.request_id:
            return (await self._call("SetView", request, apps_pb2.SetViewResponse, timeout)).view

    async def _load(self) -> bool:
        """Sets `values`, `view` and `message`. Returns False if they are gone."""
        if self.type not in _READABLE_TYPES:
            return True
        request = apps_pb2.ReadInteractionRequest(channel_id=self._message.channel_id, sequence=self._message.sequence)
        try:
            found = await self._call("ReadInteraction", request, apps_pb2.ReadInteractionResponse, None)
        except NotFoundError as error:
            if error.reason != "TARGET_NOT_FOUND":
                raise
            return False
        self.values = json.loads(found.values or "{}")
        self.values.pop("", None)
        self.view = found.view if found.HasField("view") else None
        self.message = to_message(self.channel_id, found.message) if found.HasField("message") else None
        return True

    async def _call[P: Proto](
        self, method: str, request: Proto, response: builtins.type[P], timeout: float | None
    ) -> P:
        return await call(self._sender._cluster, APPS + method, request, response, timeout, self._marks.cluster_id)

    async def _send(self, request: pb.SendMessageRequest, timeout: float | None) -> int:
        loop = asyncio.get_running_loop()
        future: asyncio.Future[int] = loop.create_future()
        self._sender.add(loop, future, request, timeout, self._marks.cluster_id)
        return await future


class AsyncInvocation(BaseInvocation):
    """An interaction. If it is handled again, the nth call of each of its methods stores nothing new."""

    async def answer(
        self, text: str = "", *, buttons: Iterable[pb.Button] = (), layout: Json = "", timeout: float | None = None
    ) -> int:
        """Sends a message that only the person sees."""
        return await self._step("answer", self._request(text, buttons, layout), timeout)

    async def say(
        self,
        text: str = "",
        *,
        buttons: Iterable[pb.Button] = (),
        layout: Json = "",
        is_streaming: bool = False,
        timeout: float | None = None,
    ) -> int:
        """Sends to the channel, if the app may."""
        return await self._step("say", self._request(text, buttons, layout, is_streaming), timeout)

    async def update(
        self, text: str = "", *, buttons: Iterable[pb.Button] = (), layout: Json = "", timeout: float | None = None
    ) -> int:
        """Replaces the text, the buttons and the layout of the pressed message."""
        return await self._step("update", self._request(text, buttons, layout), timeout)

    async def open_modal(self, view: Json, *, timeout: float | None = None) -> apps_pb2.View:
        """Works once, within 30 s of the interaction."""
        return await self._set_view("OPEN", view, timeout)

    async def respond(self, operation: Response, content: Json = "", *, timeout: float | None = None) -> apps_pb2.View:
        """Changes the view that was used. REJECT takes errors by block id, and UPDATE and PUSH a view."""
        return await self._set_view(operation, content, timeout)


class BaseApp[V: BaseInvocation, D: BaseDelivery, R]:
    def __init__(self) -> None:
        self._commands: dict[str, tuple[pb.Command, Callable[[V], R]]] = {}
        self._on: dict[str, Callable[[V], R]] = {}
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

    def on(self, interaction_type: str) -> Callable[[Callable[[V], R]], Callable[[V], R]]:
        """Decorates the handler of a type of interactions, such as "element" or "view_submission"."""

        def register(handler: Callable[[V], R]) -> Callable[[V], R]:
            self._on[interaction_type] = handler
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


class AppServer[V: BaseInvocation, D: BaseDelivery, R]:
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
        if not hasattr(self, "_lanes"):  # The client was closed meanwhile.
            return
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
        is_awaited = stored.type in _AWAITED_TYPES
        if not is_awaited and stored.type not in app._on:
            return
        invocation = self._invocation(message, stored, await self._origin(message, stored), self._intake.marks, sender)
        if not await self._attempt(self._dispatch(invocation)) and is_awaited:
            await self._attempt(self._tell_of_failure(invocation))

    async def _origin(self, message: Message, stored: pb.Interaction) -> tuple[str, int]:
        """A private answer is stored in the direct channel, but its buttons are pressed where it is shown."""
        if stored.channel_id != message.channel_id or not stored.sequence:
            return stored.channel_id or message.channel_id, stored.thread_sequence
        request = pb.ReadHistoryRequest(channel_id=stored.channel_id, before_sequence=stored.sequence + 1, limit=1)
        path, cluster_id = MESSENGER + "ReadHistory", self._intake.marks.cluster_id
        with contextlib.suppress(NotFoundError):  # The channel has just gone.
            page = await call(self._session.cluster, path, request, pb.ReadHistoryResponse, None, cluster_id)
            if page.messages and page.messages[0].sequence == stored.sequence and page.messages[0].about_channel_id:
                return page.messages[0].about_channel_id, page.messages[0].about_thread_sequence
        return stored.channel_id, stored.thread_sequence

    async def _dispatch(self, invocation: V) -> None:
        name, app = invocation.command, self._app
        if invocation.type:
            handler, what = app._on.get(invocation.type), invocation.type
        elif name:
            handler, what = app._commands[name][1] if name in app._commands else None, f"/{name}"
        else:
            handler, what = app._on_press, f"the button {invocation.action_id!r}"
        if handler is None:
            raise LookupError(f"the app has no handler for {what}")
        if await invocation._load():
            await self._start(handler, invocation)

    async def _tell_of_failure(self, invocation: V) -> None:
        notice = invocation._request(_FAILURE_NOTICE)
        notice.client_message_id = invocation._id_of("failure")
        while True:  # An app outlasts any outage.
            with contextlib.suppress(DeadlineExceededError):
                await invocation._answer(copy.deepcopy(notice), None)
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
