"""Exposes the Python library to the scenarios: `driver.py sync` or `driver.py asyncio`. See ../../README.md.

Both modes run the same code. In the first, each call of the blocking client gets a thread.
"""

import asyncio
import base64
import concurrent.futures
import contextlib
import inspect
import json
import sys
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from pathlib import Path
from typing import Any

import raftogram
from raftogram.v1.messaging_pb2 import SetTopicRequest
from raftogram.v1.messaging_pb2_grpc import MessengerStub

IS_SYNC = {"sync": True, "asyncio": False}[sys.argv[1]]
THREADS_MAX = 1000
LINE_BYTES_MAX = 256 << 20
ERROR_TYPES = [
    (raftogram.CursorTrimmedError, "trimmed"),
    (raftogram.ClusterChangedError, "clusterChanged"),
    (raftogram.AccessLostError, "accessLost"),
    (raftogram.Error, "error"),
]

Json = dict[str, Any]
Client = raftogram.Client | raftogram.AsyncClient

clients: dict[str, Client] = {}
readers: dict[int, Reader] = {}
output_lock = threading.Lock()


def emit(line: Json) -> None:
    with output_lock:
        sys.stdout.write(json.dumps(line) + "\n")
        sys.stdout.flush()


async def run(function: Callable[..., Any], *args: Any, **kwargs: Any) -> Any:
    if IS_SYNC:
        return await asyncio.to_thread(function, *args, **kwargs)
    result = function(*args, **kwargs)
    return await result if inspect.isawaitable(result) else result


@contextlib.contextmanager
def timing_out() -> Iterator[None]:
    with contextlib.suppress(raftogram.DeadlineExceededError):
        yield
        raise AssertionError("a call without time has succeeded")


async def collect(items: Any) -> list[Any]:
    return await asyncio.to_thread(lambda: list(items)) if IS_SYNC else [item async for item in items]


def describe_error(error: BaseException) -> Json:
    if not isinstance(error, raftogram.Error):
        return {"type": "foreign", "message": repr(error)}
    return {
        "type": next(name for kind, name in ERROR_TYPES if isinstance(error, kind)),
        "code": error.code.name,
        "reason": error.reason,
        "unknown": error.outcome_unknown,
        "message": str(error),
        "channel": getattr(error, "channel_id", None),
        "movedTo": error.moved_to,
        "first": getattr(error, "first_sequence", None),
        "last": getattr(error, "last_sequence", None),
    }


def describe(message: raftogram.Message) -> Json:
    return {
        "channel": message.channel_id,
        "sequence": message.sequence,
        "author": message.author_id,
        "sender": message.sender_id,
        "text": message.text,
        "id": message.client_message_id,
        "kind": message.kind.name,
        "editor": message.editor_id,
        "target": message.target_sequence,
        "isDeleted": message.is_deleted,
        "files": [file.file_id for file in message.files],
        "thread": message.thread_sequence,
        "isThreadOnly": message.is_thread_only,
        "isRewritten": message.is_rewritten,
        "isImported": message.is_imported,
        "mentioned": list(message.mentioned.user_ids) if message.mentioned else [],
        "buttons": [
            {"actionId": b.action_id, "label": b.label, "value": b.value, "style": b.Style.Name(b.style)}
            for b in message.buttons
        ],
        "interaction": message.interaction and describe_interaction(message.interaction),
        "about": message.about_channel_id,
        "aboutThread": message.about_thread_sequence,
        "layout": message.layout,
        "isStreaming": message.is_streaming,
        "isStreamEnd": message.is_stream_end,
        "metadata": message.metadata or None,
        "linkPreviews": [preview.title for preview in message.link_previews] or None,
    }


def describe_user(user: raftogram.User) -> Json:
    return {"id": user.user_id, "name": user.display_name, "metadata": dict(user.metadata) or None}


def presence_of(request: Json) -> raftogram.Presence:
    def report(**event: object) -> None:
        emit({"id": request["id"], "event": event})

    def on_presence(it: raftogram.PresenceChange) -> None:
        report(presence={"joined": it.joined, "left": it.left, "count": it.count, "isFirst": it.is_first})

    def on_signal(it: raftogram.Signal) -> None:
        report(signal={"user": it.user_id, "kind": it.kind, "data": base64.b64encode(it.data).decode()})

    def on_reads(marks: list[raftogram.ReadMark]) -> None:
        for mark in marks:
            report(read={"user": mark.user_id, "sequence": mark.sequence})

    return raftogram.Presence(on_presence=on_presence, on_signal=on_signal, on_reads=on_reads)


def describe_interaction(it: raftogram.Interaction | raftogram.Invocation | raftogram.AsyncInvocation) -> Json:
    fields: Json = {"command": it.command, "text": it.text, "actionId": it.action_id, "value": it.value}
    if isinstance(it, raftogram.Interaction):
        return {**fields, "channelId": it.channel_id, "sequence": it.sequence}
    if it.type:
        fields |= {"type": it.type, "values": it.values}
        fields |= {"callback": it.view and it.view.callback_id, "quoted": it.message and it.message.text}
    return {**fields, "id": it.id, "user": it.user_id, "channel": it.channel_id, "sequence": it.sequence}


def buttons_of(message: Json) -> list[raftogram.Button]:
    return [
        raftogram.Button(action_id=b["actionId"], label=b["label"], value=b.get("value", ""), style=b.get("style"))
        for b in message.get("buttons", [])
    ]


def connect(request: Json) -> None:
    def read_token() -> str:
        with open(request["tokenFile"] + ".calls", "ab") as calls:
            calls.write(b".")
        return Path(request["tokenFile"]).read_text()

    clients[request["client"]] = (raftogram.Client if IS_SYNC else raftogram.AsyncClient)(
        request["addresses"],
        tls=raftogram.TLS(request["caFile"]) if request.get("caFile") else False,
        token=read_token if request.get("tokenFile") else request.get("token"),
        discovery=request.get("discovery"),
        timeout=request.get("timeoutMs", 30000) / 1000,
    )


async def send(client: Client, messages: list[Json], timeout: float | None) -> list[Json]:
    arguments = [
        {
            "channel_id": message.get("channel", ""),
            "payload": message.get("text", ""),
            "author_id": message.get("author", ""),
            "client_message_id": message.get("id", ""),
            "kind": message.get("kind", raftogram.Kind.MESSAGE),
            "target_sequence": message.get("target", 0),
            "files": message.get("files", ()),
            "mentioned": message.get("mentioned"),
            "in_thread": message.get("inThread", False),
            "also_in_channel": message.get("alsoInChannel", False),
            "erases_earlier": message.get("erasesEarlier", False),
            "buttons": buttons_of(message),
            "about_channel_id": message.get("about", ""),
            "layout": message.get("layout", ""),
            "is_streaming": message.get("isStreaming", False),
            "metadata": message.get("metadata"),
            "link_previews": [raftogram.LinkPreview(**preview) for preview in message.get("linkPreviews", ())],
            "timeout": timeout,
        }
        for message in messages
    ]
    sends: list[Awaitable[int]]
    if IS_SYNC and len(messages) > 1:
        futures = await run(lambda: [client.submit(**each) for each in arguments])
        sends = [asyncio.wrap_future(future) for future in futures]
    else:
        sends = [run(client.send, **each) for each in arguments]
    results = await asyncio.gather(*sends, return_exceptions=True)
    return [{"sequence": each} if isinstance(each, int) else {"error": describe_error(each)} for each in results]


class Reader:
    """A subscription or a consumer."""

    def __init__(self, request: Json) -> None:
        self.request = request
        self.source: Any = None
        self.steps = asyncio.Semaphore(0)
        self.is_cancelled = False
        readers[request["id"]] = self

    async def read(
        self, to_event: Callable[[Any], Awaitable[Json]], start: Callable[..., Any], *args: Any, **kwargs: Any
    ) -> None:
        async with contextlib.AsyncExitStack() as stack:
            self.source = await run(start, *args, **kwargs)
            if IS_SYNC:
                stack.push_async_exit(lambda *exception: run(self.source.__exit__, *exception))
            else:
                await stack.enter_async_context(self.source)
            while not self.is_cancelled and (message := await run(next if IS_SYNC else anext, self.source, None)):
                emit({"id": self.request["id"], "event": await to_event(message)})
                if self.request.get("step"):
                    await self.steps.acquire()

    async def cancel(self) -> None:
        self.is_cancelled = True
        self.steps.release()
        if self.source is not None:
            await run(self.source.close)


async def subscribe(client: Client, request: Json, timeout: float | None) -> None:
    async def to_event(message: raftogram.Message) -> Json:
        return {"message": describe(message)}

    start = {"after": request["after"]} if "after" in request else {"live_only": True}
    options = {**start, "cluster_id": request.get("clusterId"), "timeout": timeout}
    if request.get("presence"):
        options["presence"] = presence_of(request)
    await Reader(request).read(to_event, client.subscribe, request["channel"], **options)


async def consume(client: Client, request: Json, timeout: float | None) -> None:
    async def to_event(message: raftogram.Delivery | raftogram.AsyncDelivery) -> Json:
        texts = request.get("replies", []) if message.mentions else []
        extras = {"in_thread": request.get("inThread", False), "files": request.get("replyFiles", ())}
        replies = []
        for text in texts:
            if request.get("failFirst"):
                with timing_out():
                    await run(message.reply, text, timeout=0, **extras)
            replies.append(await run(message.reply, text, **extras))
        return {
            "message": describe(message),
            "mentions": message.mentions,
            "replies": replies,
            "reason": message.reason and message.reason.name,
            "editor": message.editor_id,
            "isDirect": message.is_direct,
        }

    def on_gap(error: raftogram.Error) -> None:
        emit({"id": request["id"], "event": {"gap": describe_error(error)}})

    options = {"name": request.get("name", ""), "on_gap": on_gap if request.get("onGap") else None, "timeout": timeout}
    options["direct"] = request.get("direct", False)
    options |= {"inbox": request.get("inbox", False), "from_now": request.get("fromNow", False)}
    await Reader(request).read(to_event, client.consume, request.get("channel"), **options)


async def serve(client: Any, request: Json) -> None:
    def report(**event: object) -> None:
        emit({"id": request["id"], "event": event})

    def script_of(invocation: Any) -> list[Json]:
        report(invocation=describe_interaction(invocation))
        name = invocation.command or invocation.action_id or (invocation.view and invocation.view.callback_id)
        return list(request["scripts"].get(name or invocation.type, []))

    def take(invocation: Any, step: Json) -> Any:
        if step["step"] == "fail":
            raise ValueError("scripted")
        if step["step"] == "hang":
            return threading.Event().wait() if IS_SYNC else asyncio.Event().wait()
        layout = step.get("layout", "")
        if step["step"] == "home":
            return client.publish_home(invocation.user_id, layout)
        if step["step"] == "open":
            return invocation.open_modal(layout)
        if step["step"] == "respond":
            return invocation.respond(step["text"], layout)
        return getattr(invocation, step["step"])(step.get("text", ""), buttons=buttons_of(step), layout=layout)

    def handle(invocation: Any) -> None:
        for step in script_of(invocation):
            if request.get("failFirst") and step["step"] == "answer":
                with timing_out():
                    invocation.answer(step["text"], timeout=0)
            take(invocation, step)

    async def handle_async(invocation: Any) -> None:
        for step in script_of(invocation):
            if request.get("failFirst") and step["step"] == "answer":
                with timing_out():
                    await invocation.answer(step["text"], timeout=0)
            await take(invocation, step)

    async def on_message_async(message: raftogram.Message) -> None:
        report(message=describe(message))

    app: Any = (raftogram.App if IS_SYNC else raftogram.AsyncApp)()
    for command in request.get("commands", []):
        app.command(**command)(handle if IS_SYNC else handle_async)
    for name in request.get("types", []):
        app.on(name)(handle if IS_SYNC else handle_async)
    app.on_press(handle if IS_SYNC else handle_async)
    app.on_error(lambda error: report(failure=describe_error(error)))
    if request.get("withMessages"):
        app.on_message((lambda message: report(message=describe(message))) if IS_SYNC else on_message_async)
    Reader(request).source = client
    await run(client.serve, app)


def pieces_of(request: Json) -> object:
    def checked(piece: str) -> str:
        if piece == "fail":
            raise ValueError("scripted")
        return piece

    async def pieces() -> AsyncIterator[str]:
        for piece in request["pieces"]:
            yield checked(piece)

    return map(checked, request["pieces"]) if IS_SYNC else pieces()


async def perform(request: Json) -> object:
    if request["op"] == "connect":
        connect(request)
        return {}
    client, channel = clients[request["client"]], request.get("channel", "")
    timeout = request["timeoutMs"] / 1000 if request.get("timeoutMs") else None

    def call(function: Callable[..., Any], *args: Any, **kwargs: Any) -> Awaitable[Any]:
        return run(function, *args, timeout=timeout, **kwargs)

    match request["op"]:
        case "close":
            await call(client.close)
        case "send":
            return await send(client, request["messages"], timeout)
        case "subscribe":
            await subscribe(client, request, timeout)
        case "consume":
            await consume(client, request, timeout)
        case "serve":
            await serve(client, request)
        case "runCommand" | "pressButton" as op:
            once = {"client_message_id": request.get("messageId", "")}
            if op == "runCommand":
                stored = await call(client.run_command, channel, request["name"], request.get("text", ""), **once)
            else:
                stored = await call(client.press_button, channel, request["sequence"], request["actionId"], **once)
            return {"channel": stored.channel_id, "sequence": stored.sequence}
        case "streamAnswer":
            answer = channel, request["sequence"], pieces_of(request)
            return {"isComplete": await call(client.stream_answer, *answer, layout=request.get("layout", ""))}
        case "position":
            source = readers[request["target"]].source
            return {"cursor": source.cursor, "clusterId": source.cluster_id} if source else {}
        case "continue":
            readers[request["target"]].steps.release()
        case "cancel":
            await readers[request["target"]].cancel()
        case "history":
            after, current = request.get("after", 0), request.get("current", False)
            messages = await collect(client.history(channel, after=after, current=current, timeout=timeout))
            return [describe(message) for message in messages]
        case "historyBefore":
            before, current = request.get("before"), request.get("current", False)
            messages = await collect(client.history_before(channel, before, current=current, timeout=timeout))
            return [describe(message) for message in messages]
        case "thread":
            return [describe(each) for each in await collect(client.thread(channel, request["root"], timeout=timeout))]
        case "join":
            await call(client.join_channel, channel)
        case "leave":
            await call(client.leave_channel, channel)
        case "setArchived":
            await call(client.set_archived, channel, request["isArchived"])
        case "findChannels":
            query, joined_only = request.get("query", ""), request.get("joinedOnly", False)
            found = await collect(client.channels(query=query, joined_only=joined_only, timeout=timeout))
            return [each.channel_id for each in found]
        case "deleteChannel":
            await call(client.delete_channel, channel)
        case "createChannel":
            await call(client.create_channel, channel)
        case "channels":
            channels = await collect(client.channels(request.get("prefix", ""), timeout=timeout))
            return [each.channel_id for each in channels]
        case "createPrivate":
            more = {"metadata": request.get("metadata"), "shares_reads": request.get("sharesReads", False)}
            name, members = request.get("name", ""), request.get("members", [])
            return {"channel": (await call(client.create_private_channel, name, members, **more)).channel_id}
        case "setEndUser":
            more = {"display_name": request.get("name", ""), "metadata": request.get("metadata")}
            return describe_user(await call(client.set_end_user, request["subject"], **more))
        case "getEndUser":
            return describe_user(await call(client.get_end_user, request["subject"]))
        case "setChannelMetadata":
            changed = await call(client.set_channel_metadata, channel, request["metadata"])
            return {"metadata": dict(changed.metadata) or None}
        case "conversations":
            unread_only, metadata = request.get("unreadOnly", False), request.get("metadata")
            found = await collect(client.conversations(unread_only=unread_only, metadata=metadata, timeout=timeout))
            return [{"channel": each.channel.channel_id, "text": each.last_message.text} for each in found]
        case "createConversationsHook":
            hook = await call(client.create_conversations_hook, request["name"], request["url"])
            return {"id": hook.hook_id, "secret": hook.secret}
        case "openDirect":
            return {"channel": (await call(client.open_direct, request.get("users", []))).channel_id}
        case "addMembers":
            await call(client.add_members, channel, request["users"])
        case "removeMember":
            await call(client.remove_member, channel, request.get("user", ""))
        case "members":
            return [member.user_id for member in await collect(client.members(channel, timeout=timeout))]
        case "upload":
            options = {"name": request.get("name", ""), "content_type": request.get("contentType", "")}
            options["duration_ms"] = request.get("durationMs", 0)
            file = await call(client.upload, channel, request["path"], **options)
            return {"id": file.file_id, "size": file.size, "sha256": file.sha256}
        case "download":
            Path(request["path"]).write_bytes(await call(client.download, request["file"]))
        case "search":
            pages = await collect(client.search(request["query"], channel_id=channel, timeout=timeout))
            hits = [hit for page in pages for hit in page.hits]
            return [
                {"channel": h.message.channel_id, "sequence": h.message.sequence, "text": h.text, "editor": h.editor_id}
                for h in hits
            ]
        case "kvSet":
            await call(client.kv_set, request["key"], request.get("value", ""))
        case "kvDelete":
            await call(client.kv_delete, request["key"])
        case "kvGet":
            value = await call(client.kv_get, request["key"])
            return {"found": value is not None, "value": value}
        case "rawSetTopic":
            topic = SetTopicRequest(channel_id=channel, topic=request["topic"])
            stub = MessengerStub(client.grpc_channel)
            return {"topic": (await call(stub.SetTopic, topic)).channel.topic}
        case op:
            raise ValueError(f"unknown op {op}")
    return {}


async def respond(request: Json) -> None:
    try:
        emit({"id": request["id"], "result": await perform(request)})
    except Exception as error:
        emit({"id": request["id"], "error": describe_error(error)})


async def main() -> None:
    loop = asyncio.get_running_loop()
    loop.set_default_executor(concurrent.futures.ThreadPoolExecutor(THREADS_MAX))
    lines = asyncio.StreamReader(limit=LINE_BYTES_MAX)
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    tasks = set()
    async for line in lines:
        task = asyncio.create_task(respond(json.loads(line)))
        tasks.add(task)
        task.add_done_callback(tasks.discard)
    await asyncio.gather(*(run(client.close, 0) for client in clients.values()))


asyncio.run(main())
