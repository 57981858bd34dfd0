"""The client for asyncio. The blocking client runs one of these in a background thread."""

import asyncio
import contextlib
import datetime
import io
import json
import mimetypes
import os
import pathlib
import secrets
import weakref
from collections.abc import AsyncGenerator, AsyncIterable, Callable, Iterable, Mapping
from typing import IO, Any, Self, cast

import grpc
from google.protobuf.message import Message as Proto

from raftogram import _files, _process
from raftogram._answer import Answer
from raftogram._app import AppServer, AsyncApp, AsyncInvocation
from raftogram._calls import ACCOUNTS, APPS, HOOKS, MESSENGER, call
from raftogram._cluster import Cluster, Settings
from raftogram._consumer import AsyncConsumer, AsyncDelivery, Intake, close_timeout
from raftogram._consumer_sources import Gap
from raftogram._current import apply_edits, stands
from raftogram._errors import Error, of_reader
from raftogram._feed import AsyncFeed
from raftogram._messages import Json, Kind, Message, SearchHit, SearchPage, json_of, to_message
from raftogram._presence import Presence
from raftogram._sender import Mentions
from raftogram._session import Session
from raftogram._stubs import StubChannel
from raftogram._subscription import AsyncSubscription, ChannelStream
from raftogram._tls import TLS, load_credentials
from raftogram._token import TokenFunction, Tokens
from raftogram.phalanx import kv_pb2
from raftogram.v1 import accounts_pb2, apps_pb2, cluster_pb2, hooks_pb2
from raftogram.v1 import messaging_pb2 as pb

_PAGE_ITEMS = 1000
_SEQUENCE_MAX = 2**63 - 1


def _unix_ms(time: datetime.datetime | None) -> int:
    return 0 if time is None else round(time.timestamp() * 1000)


def _ids(ids: str | Iterable[str]) -> Iterable[str]:
    """A str is one id, although it is iterable."""
    return [ids] if isinstance(ids, str) else ids


class AsyncClient:
    """A client of one cluster, for one event loop at a time. It connects when it is first used, also after fork().

    `addresses` are gRPC ports as `host:port`, in a list or separated by commas. `token` is a token, or a function or
    coroutine function that returns one and is called again when it is rejected. `discovery` forces the use of the
    members' own addresses on or off. `timeout` is the default for all calls, in seconds, including their retries.
    """

    def __init__(
        self,
        addresses: str | Iterable[str],
        *,
        tls: TLS | bool = False,
        token: str | TokenFunction | None = None,
        discovery: bool | None = None,
        timeout: float = 30.0,
    ) -> None:
        credentials = load_credentials(TLS() if tls is True else tls) if tls else None
        self._settings = Settings(addresses, credentials, token is not None, discovery)
        self._timeout = timeout
        self._is_closed = False
        self._start_session(Tokens(token))

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        await self.close(close_timeout(raised))

    async def close(self, timeout: float | None = None) -> None:
        """Waits up to `timeout` for queued messages and read marks, then ends all other calls with ClosedError."""
        session = self._session
        self._is_closed = True
        await session.close(self._timeout_or_default(timeout))

    @property
    def grpc_channel(self) -> grpc.aio.Channel:
        """A channel for the generated stubs, with this client's failover, token and exceptions."""
        return cast("grpc.aio.Channel", StubChannel(lambda: self._cluster, self._timeout))

    # Messages

    async def send(
        self,
        channel_id: str,
        payload: str | bytes = b"",
        *,
        author_id: str = "",
        client_message_id: str = "",
        kind: Kind | str = Kind.MESSAGE,
        target_sequence: int = 0,
        files: Iterable[pb.File | str] = (),
        mentioned: Mentions = None,
        in_thread: bool = False,
        also_in_channel: bool = False,
        buttons: Iterable[pb.Button] = (),
        about_channel_id: str = "",
        layout: Json = "",
        is_streaming: bool = False,
        erases_earlier: bool = False,
        metadata: Mapping[str, str] | None = None,
        link_previews: Iterable[pb.LinkPreview] = (),
        timeout: float | None = None,
    ) -> int:
        """Stores a message once, and returns its sequence. Concurrent sends are batched, and keep their order."""
        session = self._session
        session.cluster.check_usable()
        loop = asyncio.get_running_loop()
        future: asyncio.Future[int] = loop.create_future()
        request = session.sender.request(
            channel_id, payload, author_id, client_message_id, kind, target_sequence, files,
            mentioned, in_thread, also_in_channel, buttons, about_channel_id, layout, is_streaming, erases_earlier,
            metadata, link_previews,
        )  # fmt: skip
        session.sender.add(loop, future, request, timeout)
        return await future

    async def submit(
        self,
        channel_id: str,
        payload: str | bytes = b"",
        *,
        author_id: str = "",
        client_message_id: str = "",
        kind: Kind | str = Kind.MESSAGE,
        target_sequence: int = 0,
        files: Iterable[pb.File | str] = (),
        mentioned: Mentions = None,
        in_thread: bool = False,
        also_in_channel: bool = False,
        buttons: Iterable[pb.Button] = (),
        about_channel_id: str = "",
        layout: Json = "",
        is_streaming: bool = False,
        erases_earlier: bool = False,
        metadata: Mapping[str, str] | None = None,
        link_previews: Iterable[pb.LinkPreview] = (),
        timeout: float | None = None,
    ) -> asyncio.Future[int]:
        """Queues a message, and returns a future of its sequence. It waits only if the queue is full."""
        session = self._session
        session.cluster.check_usable()
        loop = asyncio.get_running_loop()
        future: asyncio.Future[int] = loop.create_future()
        request = session.sender.request(
            channel_id, payload, author_id, client_message_id, kind, target_sequence, files,
            mentioned, in_thread, also_in_channel, buttons, about_channel_id, layout, is_streaming, erases_earlier,
            metadata, link_previews,
        )  # fmt: skip
        if not session.sender.add(loop, future, request, timeout):
            try:
                await asyncio.wait([future])
            finally:
                future.cancel()
        return future

    async def flush(self) -> None:
        """Waits until every message that is queued now has been stored or has failed. Their futures say which."""
        await self._session.sender.flush()

    def subscribe(
        self,
        channel_id: str,
        *,
        after: int = 0,
        live_only: bool = False,
        cluster_id: str | None = None,
        presence: Presence | None = None,
        timeout: float | None = None,
    ) -> AsyncSubscription:
        """Yields the messages after the sequence `after`, or with `live_only` new ones. `timeout` is for opening."""
        start = None if live_only else after
        timeout = self._timeout_or_default(timeout)
        stream = ChannelStream(self._cluster, channel_id, start, cluster_id, timeout, presence)
        return AsyncSubscription(self._cluster, stream)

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
    ) -> AsyncConsumer:
        """Yields the messages that `name` has not finished with, from one channel or from all that it may read.

        `name` is the caller's subject by default. With `on_gap`, the consumer reports trimmed messages and lost
        channels to that function, and continues. Without it, trimmed messages end a consumer of one channel; one of
        all channels logs a warning. `timeout` applies only to opening and closing.

        With `inbox`, it reads only the mentions of `name` and the replies to it, and with `direct` also all that
        others write in its direct channels. `from_now` first marks all that there is as read.

        Without `auto_ack`, asking for the next message does not finish the current one, which comes again.
        """
        intake = self._intake(channel_id, name, inbox, direct, from_now, timeout)
        return AsyncConsumer(self._session.sender, intake, on_gap, auto_ack)

    def history(
        self,
        channel_id: str,
        *,
        after: int = 0,
        since: datetime.datetime | None = None,
        current: bool = False,
        timeout: float | None = None,
    ) -> AsyncFeed[Message]:
        """Yields the stored messages after a sequence or from a time on, oldest first.

        They are as they were sent, and each edit is a message of its own. With `current`, it yields only those of the
        kind MESSAGE that are not deleted, each with its current text.
        """
        request = pb.ReadHistoryRequest(channel_id=channel_id, after_sequence=after, from_time_unix_ms=_unix_ms(since))
        return AsyncFeed(self._cluster, self._history(request, current, timeout))

    def history_before(
        self, channel_id: str, before: int | None = None, *, current: bool = False, timeout: float | None = None
    ) -> AsyncFeed[Message]:
        """Yields the stored messages before a sequence, or all, newest first. `current` is as for `history`."""
        before = _SEQUENCE_MAX if before is None else max(before, 1)
        request = pb.ReadHistoryRequest(channel_id=channel_id, before_sequence=before)
        return AsyncFeed(self._cluster, self._history(request, current, timeout))

    def thread(self, channel_id: str, root_sequence: int, *, timeout: float | None = None) -> AsyncFeed[Message]:
        """Yields the replies in the thread of a root message, oldest first, with their current text.

        Deleted ones are empty, and have `is_deleted`.
        """
        request = pb.ReadThreadRequest(channel_id=channel_id, root_sequence=root_sequence, limit=_PAGE_ITEMS)

        async def pages() -> AsyncGenerator[list[Message]]:
            while True:
                page = await self._call("ReadThread", request, pb.ReadThreadResponse, timeout)
                messages = [to_message(channel_id, stored) for stored in page.messages]
                await apply_edits(self._cluster, messages, self._timeout_or_default(timeout))
                yield messages
                if not page.has_more:
                    return
                request.after_sequence = page.messages[-1].sequence

        return AsyncFeed(self._cluster, pages())

    def search(
        self,
        query: str,
        *,
        channel_id: str = "",
        author_id: str = "",
        after: datetime.datetime | None = None,
        before: datetime.datetime | None = None,
        match_forms: bool = False,
        excluded: str = "",
        has_file: bool = False,
        has_link: bool = False,
        file_type: str = "",
        page_size: int = 100,
        timeout: float | None = None,
    ) -> AsyncFeed[SearchPage]:
        """Yields pages of hits, newest first. With `match_forms`, words also match their inflections.

        `excluded` is written like `query`, and none of its parts may occur.
        """
        request = pb.SearchMessagesRequest(query=query, channel_id=channel_id, author_id=author_id, limit=page_size)
        request.after_unix_ms, request.before_unix_ms = _unix_ms(after), _unix_ms(before)
        request.match_forms, request.excluded, request.has_file = match_forms, excluded, has_file
        request.has_link, request.file_type = has_link, file_type

        async def pages() -> AsyncGenerator[list[SearchPage]]:
            while True:
                page = await self._call("SearchMessages", request, pb.SearchMessagesResponse, timeout)
                hits = [SearchHit(to_message(h.channel_id, h.message), h.text, h.editor_id) for h in page.hits]
                yield [SearchPage(hits, page.is_partial)]
                if not page.next_page_token:
                    return
                request.page_token = page.next_page_token

        return AsyncFeed(self._cluster, pages())

    # Commands and buttons

    async def serve(self, app: AsyncApp, *, timeout: float | None = None) -> None:
        """Registers the app's commands, and handles them and its presses at least once each, until the client closes.

        `timeout` applies only to opening and closing.
        """
        server = AppServer(app, AsyncInvocation, AsyncDelivery, lambda run, it: run(it))
        await server.run(self._session, self._timeout_or_default(timeout))

    async def run_command(
        self, channel_id: str, name: str, text: str = "", *, client_message_id: str = "", timeout: float | None = None
    ) -> pb.InteractionResponse:
        """Runs a bot's command once. Returns where it is stored: in the caller's direct channel with the bot."""
        request = pb.RunCommandRequest(channel_id=channel_id, name=name, text=text)
        request.client_message_id = client_message_id or secrets.token_urlsafe(16)
        return await self._call("RunCommand", request, pb.InteractionResponse, timeout)

    async def press_button(
        self,
        channel_id: str,
        sequence: int,
        action_id: str,
        *,
        client_message_id: str = "",
        timeout: float | None = None,
    ) -> pb.InteractionResponse:
        """Presses a button of a bot's message once. Returns what `run_command` does."""
        request = pb.PressButtonRequest(channel_id=channel_id, sequence=sequence, action_id=action_id)
        request.client_message_id = client_message_id or secrets.token_urlsafe(16)
        return await self._call("PressButton", request, pb.InteractionResponse, timeout)

    async def stream_answer(
        self,
        channel_id: str,
        sequence: int,
        pieces: AsyncIterable[str],
        *,
        layout: Json = "",
        mentioned: Mentions = None,
        timeout: float | None = None,
    ) -> bool:
        """Replaces the text of a message that was sent with `is_streaming` with the pieces as they come, and ends it.

        After an error it ends with the text so far. Returns False if it had ended already, or was deleted. The blocks
        of `layout` follow the text. `timeout` is for each call.
        """
        answer = Answer(self._cluster, channel_id, sequence, mentioned, self._timeout_or_default(timeout))
        try:
            async for piece in pieces:
                await answer.add(piece)
            await answer.stop(layout)
        except Exception as error:
            if await answer.stop_after(error):
                raise
            return False
        return True

    async def publish_home(self, user_id: str, view: Json, *, timeout: float | None = None) -> apps_pb2.View:
        """Replaces a person's Home of this app."""
        request = apps_pb2.SetViewRequest(user_id=user_id, content=json_of(view), request_id=secrets.token_urlsafe(16))
        request.operation = request.PUBLISH
        return (await self._call(APPS + "SetView", request, apps_pb2.SetViewResponse, timeout)).view

    # Channels

    async def create_channel(
        self, channel_id: str, *, name: str = "", retention: pb.Retention | None = None, timeout: float | None = None
    ) -> str:
        """Creates a public channel unless it exists, and returns its id. The server assigns one if it is empty."""
        request = pb.CreateChannelRequest(channel_id=channel_id, name=name or channel_id, retention=retention)
        return (await self._call("CreateChannel", request, pb.CreateChannelResponse, timeout)).channel_id

    async def create_private_channel(
        self,
        name: str,
        member_ids: str | Iterable[str] = (),
        *,
        topic: str = "",
        share_history: bool = True,
        shares_reads: bool = False,
        metadata: Mapping[str, str] | None = None,
        retention: pb.Retention | None = None,
        timeout: float | None = None,
    ) -> pb.Channel:
        """Creates a channel of the caller and these people. With `share_history`, later members see all messages.

        With `shares_reads`, the members see each other's read marks.
        """
        request = pb.CreatePrivateChannelRequest(
            name=name,
            topic=topic,
            member_ids=_ids(member_ids),
            history=pb.ALL if share_history else pb.SINCE_JOIN,
            shares_reads=shares_reads,
            metadata=metadata,
            retention=retention,
            request_id=secrets.token_urlsafe(16),
        )
        return (await self._call("CreatePrivateChannel", request, pb.ChannelResponse, timeout)).channel

    async def open_direct(self, user_ids: str | Iterable[str], *, timeout: float | None = None) -> pb.Channel:
        """Finds or creates the direct channel of the caller and these people."""
        request = pb.OpenDirectRequest(user_ids=_ids(user_ids))
        return (await self._call("OpenDirect", request, pb.OpenDirectResponse, timeout)).channel

    async def delete_channel(self, channel_id: str, *, timeout: float | None = None) -> None:
        """Deletes a channel with its messages."""
        request = pb.DeleteChannelRequest(channel_id=channel_id)
        await self._call("DeleteChannel", request, pb.DeleteChannelResponse, timeout)

    async def set_archived(self, channel_id: str, is_archived: bool = True, *, timeout: float | None = None) -> None:
        """Archives a channel, so that it can only be read, or undoes that."""
        request = pb.ArchiveChannelRequest(channel_id=channel_id, is_archived=is_archived)
        await self._call("ArchiveChannel", request, pb.ChannelResponse, timeout)

    async def join_channel(self, channel_id: str, *, timeout: float | None = None) -> None:
        """Makes the caller follow a public channel. Reading and sending do not need that."""
        await self._call("JoinChannel", pb.JoinChannelRequest(channel_id=channel_id), pb.ChannelResponse, timeout)

    async def leave_channel(self, channel_id: str, *, timeout: float | None = None) -> None:
        """Undoes `join_channel`. To leave a private channel, use `remove_member`."""
        await self._call("LeaveChannel", pb.LeaveChannelRequest(channel_id=channel_id), pb.ChannelResponse, timeout)

    def channels(
        self,
        prefix: str = "",
        *,
        query: str = "",
        joined_only: bool = False,
        with_permissions: bool = False,
        timeout: float | None = None,
    ) -> AsyncFeed[pb.Channel]:
        """Yields the channels that the caller may see, by id. A word of the id, name or topic begins with `query`.

        `with_permissions` fills each channel's `permissions`.
        """
        request = pb.ListChannelsRequest(
            prefix=prefix, query=query, joined_only=joined_only, with_permissions=with_permissions, limit=_PAGE_ITEMS
        )
        return self._list("ListChannels", request, pb.ListChannelsResponse, "channels", "channel_id", timeout)

    async def add_members(
        self, channel_id: str, user_ids: str | Iterable[str], *, timeout: float | None = None
    ) -> pb.Channel:
        """Adds people to a channel."""
        request = pb.AddChannelMembersRequest(channel_id=channel_id, user_ids=_ids(user_ids))
        return (await self._call("AddChannelMembers", request, pb.ChannelResponse, timeout)).channel

    async def remove_member(self, channel_id: str, user_id: str = "", *, timeout: float | None = None) -> None:
        """Removes a member from a channel, by default the caller."""
        request = pb.RemoveChannelMemberRequest(channel_id=channel_id, user_id=user_id)
        await self._call("RemoveChannelMember", request, pb.RemoveChannelMemberResponse, timeout)

    def members(self, channel_id: str, *, timeout: float | None = None) -> AsyncFeed[pb.ChannelMember]:
        """Yields the members of a channel, by id. Those of a public one are who has joined it."""
        request = pb.ListChannelMembersRequest(channel_id=channel_id, limit=_PAGE_ITEMS)
        return self._list("ListChannelMembers", request, pb.ListChannelMembersResponse, "members", "user_id", timeout)

    # Chat in your product

    async def set_end_user(
        self,
        subject: str,
        *,
        display_name: str = "",
        metadata: Mapping[str, str] | None = None,
        timeout: float | None = None,
    ) -> accounts_pb2.User:
        """Creates or updates the end user of a JWT subject. Every other method knows them by the result's `user_id`."""
        request = accounts_pb2.SetEndUserRequest(subject=subject, display_name=display_name, metadata=metadata)
        return (await self._call(ACCOUNTS + "SetEndUser", request, accounts_pb2.UserResponse, timeout)).user

    async def get_end_user(self, subject: str, *, timeout: float | None = None) -> accounts_pb2.User:
        """Finds the end user of a JWT subject, or raises NotFoundError."""
        request = accounts_pb2.GetEndUserRequest(subject=subject)
        return (await self._call(ACCOUNTS + "GetEndUser", request, accounts_pb2.UserResponse, timeout)).user

    async def set_channel_metadata(
        self, channel_id: str, metadata: Mapping[str, str], *, timeout: float | None = None
    ) -> pb.Channel:
        """Merges entries into a private channel's metadata. An empty value removes its key."""
        request = pb.SetChannelMetadataRequest(channel_id=channel_id, metadata=metadata)
        return (await self._call("SetChannelMetadata", request, pb.ChannelResponse, timeout)).channel

    def conversations(
        self,
        *,
        unread_only: bool = False,
        end_users_only: bool = False,
        metadata: Mapping[str, str] | None = None,
        reader_id: str = "",
        timeout: float | None = None,
    ) -> AsyncFeed[pb.Conversation]:
        """Yields the reader's private and direct channels, starting with the one that has the newest message.

        `metadata` keeps those that have all its entries.
        """
        request = pb.ListConversationsRequest(
            unread_only=unread_only, end_users_only=end_users_only, metadata=metadata, reader_id=reader_id
        )

        async def pages() -> AsyncGenerator[Iterable[pb.Conversation]]:
            while True:
                page = await self._call("ListConversations", request, pb.ListConversationsResponse, timeout)
                yield page.conversations
                if not page.next_page_token:
                    return
                request.page_token = page.next_page_token

        return AsyncFeed(self._cluster, pages())

    async def create_conversations_hook(
        self, name: str, url: str, *, timeout: float | None = None
    ) -> hooks_pb2.CreateOutgoingHookResponse:
        """Creates an outgoing webhook for every channel that the caller owns or that has an end user."""
        request = hooks_pb2.CreateOutgoingHookRequest(name=name, url=url, all_conversations=True)
        return await self._call(HOOKS + "CreateOutgoingHook", request, hooks_pb2.CreateOutgoingHookResponse, timeout)

    # Files

    async def upload(
        self,
        channel_id: str,
        source: bytes | str | os.PathLike[str] | IO[bytes],
        *,
        name: str = "",
        content_type: str = "",
        duration_ms: int = 0,
        timeout: float | None = None,
    ) -> pb.File:
        """Stores bytes, the file at a path or a seekable file, for `send(files=...)` to attach.

        `name` defaults to that of the path, and `content_type` to a guess from the name. `duration_ms` is for a
        recording. `timeout` limits the time without progress.
        """
        with contextlib.ExitStack() as stack:
            if isinstance(source, str | os.PathLike):
                name = name or pathlib.Path(source).name
                source = stack.enter_context(open(source, "rb"))
            elif isinstance(source, bytes | bytearray | memoryview):
                source = io.BytesIO(source)
            content_type = content_type or mimetypes.guess_type(name)[0] or ""
            header = pb.UploadFileRequest(
                channel_id=channel_id, name=name, content_type=content_type, duration_ms=duration_ms
            )
            return await _files.upload(self._cluster, header, source, self._timeout_or_default(timeout))

    async def download(self, file_id: str, *, timeout: float | None = None) -> bytes:
        """Returns the content of a file, checked against its SHA-256."""
        content = io.BytesIO()
        await self.download_into(file_id, content, timeout=timeout)
        return content.getvalue()

    async def download_into(self, file_id: str, target: IO[bytes], *, timeout: float | None = None) -> pb.File:
        """Writes a file to `target`, and resumes after failures. `timeout` limits the time without progress."""
        return await _files.download(self._cluster, file_id, target, self._timeout_or_default(timeout))

    # The key-value service

    async def kv_get(self, key: str, *, timeout: float | None = None) -> str | None:
        """Returns the value of a key, or None if it has none."""
        response = await self._call("/phalanx.KV/Read", kv_pb2.ReadRequest(key=key), kv_pb2.ReadResponse, timeout)
        return response.value if response.found else None

    async def kv_set(self, key: str, value: str, *, timeout: float | None = None) -> None:
        """Sets a key. It is not repeated if its outcome is unknown, since that could undo someone else's write."""
        await self._propose({"op": "SET", "key": key, "value": value}, timeout)

    async def kv_delete(self, key: str, *, timeout: float | None = None) -> None:
        """Deletes a key. Like `kv_set`, it is not repeated if its outcome is unknown."""
        await self._propose({"op": "DELETE", "key": key}, timeout)

    def kv_keys(self, prefix: str = "", *, timeout: float | None = None) -> AsyncFeed[str]:
        """Yields the keys in order."""
        path = "/raftogram.v1.Cluster/ListKeys"
        request = cluster_pb2.ListKeysRequest(prefix=prefix, limit=_PAGE_ITEMS)
        return self._list(path, request, cluster_pb2.ListKeysResponse, "keys", "key", timeout)

    @property
    def _session(self) -> Session:
        if self._latest.is_over:
            with _process.current().lock:
                if (ended := self._latest).is_over:
                    self._finalizer.detach()
                    if not ended.cluster.is_inherited:
                        ended.disconnect_if_idle()  # Only asyncio.run closes a session along with its loop.
                    self._start_session(ended.cluster.tokens.successor())
        return self._latest

    @property
    def _cluster(self) -> Cluster:
        return self._session.cluster

    def _start_session(self, tokens: Tokens) -> None:
        session = Session(self._settings, tokens, self._timeout)
        if self._is_closed:
            session.cluster.is_closed = True
            session.sender.close()
        self._finalizer = weakref.finalize(self, session.cluster.abandon)
        self._finalizer.atexit = False
        self._latest = session

    def _timeout_or_default(self, timeout: float | None) -> float:
        return self._timeout if timeout is None else timeout

    def _intake(
        self, channel_id: str | None, name: str, inbox: bool, direct: bool, from_now: bool, timeout: float | None
    ) -> Intake:
        timeout = self._timeout_or_default(timeout)
        return Intake(self._cluster, self._session.consumers, channel_id, name, inbox, direct, from_now, timeout)

    async def _call[P: Proto](self, method: str, request: Proto, response: type[P], timeout: float | None) -> P:
        """`method` is a path, or the name of a method of Messenger."""
        path = method if method.startswith("/") else MESSENGER + method
        return await call(self._cluster, path, request, response, self._timeout_or_default(timeout))

    def _list(
        self, method: str, request: Proto, response: type[Proto], field: str, key: str, timeout: float | None
    ) -> AsyncFeed[Any]:
        """Yields the items in `field` of all pages. An item has a `key` or is one, and the request an `after_<key>`."""

        async def pages() -> AsyncGenerator[Iterable[Any]]:
            while True:
                page: Any = await self._call(method, request, response, timeout)
                items = getattr(page, field)
                yield items
                if not page.has_more:
                    return
                setattr(request, f"after_{key}", items[-1] if isinstance(items[-1], str) else getattr(items[-1], key))

        return AsyncFeed(self._cluster, pages())

    async def _propose(self, command: dict[str, str], timeout: float | None) -> None:
        request = kv_pb2.ProposeRequest(data=json.dumps(command, ensure_ascii=False).encode())
        await self._call("/phalanx.KV/Propose", request, kv_pb2.ProposeResponse, timeout)

    async def _history(
        self, request: pb.ReadHistoryRequest, current: bool, timeout: float | None
    ) -> AsyncGenerator[list[Message]]:
        while True:
            try:
                page = await self._call("ReadHistory", request, pb.ReadHistoryResponse, timeout)
                messages = [to_message(request.channel_id, stored) for stored in page.messages]
                if current:
                    await apply_edits(self._cluster, messages, self._timeout_or_default(timeout))
            except Error as error:
                raise of_reader(error, request.channel_id, was_open=False) from error.__cause__
            batch = [message for message in messages if not current or stands(message)]
            yield batch[::-1] if request.before_sequence else batch
            if not page.has_more:
                return
            request.limit = _PAGE_ITEMS  # The first page is small, for callers that want only a few messages.
            if request.before_sequence:
                request.before_sequence = messages[0].sequence
            else:
                request.after_sequence, request.from_time_unix_ms = messages[-1].sequence, 0
