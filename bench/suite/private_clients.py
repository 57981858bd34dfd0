"""The clients of the section `private`: a WebSocket for each user, and a JWT for each."""

import asyncio
import base64
import contextvars
import ctypes
import itertools
import json
import pathlib
import secrets
import ssl
import time
from collections.abc import Awaitable, Callable, Iterable
from typing import Any, cast

from account_clients import CALL_SECONDS
from clusters import HOST, Failure
from connection_clients import Result

AT_ONCE = 128
SOURCES = itertools.cycle(f"127.0.0.{number}" for number in range(2, 10))  # one address has too few ports
TEXT, CLOSE, PING, PONG = 1, 8, 9, 10  # opcodes
EVP_PKEY_ED25519 = 1087
ED25519_PUBLIC_DER_PREFIX = bytes.fromhex("302a300506032b6570032100")

SESSION: contextvars.ContextVar[ssl.SSLSession | None] = contextvars.ContextVar("session", default=None)


class Signer:
    """Signs JWTs with a new Ed25519 key. It calls libcrypto, because `openssl` takes a minute for 10,000."""

    def __init__(self, keys_dir: pathlib.Path) -> None:
        self.library = ctypes.CDLL("libcrypto.so.3")
        self.library.EVP_PKEY_new_raw_private_key.restype = self.library.EVP_MD_CTX_new.restype = ctypes.c_void_p
        self.key = ctypes.c_void_p(self.library.EVP_PKEY_new_raw_private_key(
            EVP_PKEY_ED25519, None, secrets.token_bytes(32), ctypes.c_size_t(32)))
        public = ctypes.create_string_buffer(32)
        if self.library.EVP_PKEY_get_raw_public_key(self.key, public, ctypes.byref(ctypes.c_size_t(32))) != 1:
            raise Failure("libcrypto made no Ed25519 key")
        keys_dir.mkdir(mode=0o700)
        body = base64.b64encode(ED25519_PUBLIC_DER_PREFIX + public.raw).decode()
        (keys_dir / "bench.pem").write_text(f"-----BEGIN PUBLIC KEY-----\n{body}\n-----END PUBLIC KEY-----\n")

    def token(self, subject: str, role: str = "member") -> str:
        def encode(data: bytes) -> bytes:
            return base64.urlsafe_b64encode(data).rstrip(b"=")

        parts = [{"alg": "EdDSA", "kid": "bench"},
                 {"sub": subject, "roles": [role], "aud": "raftogram", "exp": int(time.time()) + 3600}]
        text = b".".join(encode(json.dumps(part).encode()) for part in parts)
        signature = ctypes.create_string_buffer(64)
        context = ctypes.c_void_p(self.library.EVP_MD_CTX_new())
        is_signed = (self.library.EVP_DigestSignInit(context, None, None, None, self.key) == 1 and
                     self.library.EVP_DigestSign(context, signature, ctypes.byref(ctypes.c_size_t(64)), text,
                                                 ctypes.c_size_t(len(text))) == 1)
        self.library.EVP_MD_CTX_free(context)
        if not is_signed:
            raise Failure("libcrypto did not sign a token")
        return (text + b"." + encode(signature.raw)).decode()


async def in_time[Item](what: str, awaited: Awaitable[Item]) -> Item:
    try:
        async with asyncio.timeout(CALL_SECONDS):
            return await awaited
    except TimeoutError as error:
        raise Failure(f"waited {CALL_SECONDS} s for {what}") from error


async def for_each[Item](items: Iterable[Item], action: Callable[[Item], Awaitable[object]]) -> None:
    """AT_ONCE at a time."""
    left = iter(items)

    async def work() -> None:
        for item in left:
            await action(item)

    await asyncio.gather(*(work() for _ in range(AT_ONCE)))


class Socket(asyncio.Protocol):
    """JSON-RPC over a WebSocket. Pages of messages and of channels go to `on_page` unparsed, since parsing them would
    cost the client more than they cost the server."""

    transport: asyncio.Transport

    def __init__(self) -> None:
        self.received = b""
        self.upgraded: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()
        self.replies: dict[int, asyncio.Future[Result]] = {}
        self.ids = itertools.count(1)
        self.on_page: Callable[[bytes], None] = lambda _: None
        self.on_presence: Callable[[Result], None] = lambda _: None
        self.on_lost: Callable[[], None] = lambda: None
        self.received_bytes = 0
        self.replied_at = 0.0  # time.perf_counter() of the last reply, before it was parsed
        self.trouble = ""  # why the connection or a subscription has ended

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)

    def connection_lost(self, exc: Exception | None) -> None:
        self.trouble = self.trouble or f"the connection was closed ({exc})"
        waiting: list[asyncio.Future[Any]] = [self.upgraded, *self.replies.values()]
        for future in waiting:
            if not future.done():
                future.set_exception(Failure(self.trouble))
        self.on_lost()

    def data_received(self, data: bytes) -> None:
        self.received_bytes += len(data)
        data, at = self.received + data, 0
        if not self.upgraded.done() and b"\r\n\r\n" in data:
            head, _, data = data.partition(b"\r\n\r\n")
            self.upgraded.set_result(head)
        while self.upgraded.done() and len(data) >= at + 2:
            size = data[at + 1]
            begin = at + 2 + {126: 2, 127: 8}.get(size, 0)
            end = begin + (size if size < 126 else int.from_bytes(data[at + 2:begin]))
            if len(data) < end:
                break
            self.take_frame(data[at] & 15, data[begin:end])
            at = end
        self.received = data[at:]

    def take_frame(self, opcode: int, payload: bytes) -> None:
        if opcode == PING:
            self.send_frame(PONG, payload)
        elif opcode == CLOSE:
            self.trouble = f"the node closed the connection with {int.from_bytes(payload[:2])}"
        elif payload.startswith((b'"method":"messages"', b'"method":"channels"'), len(b'{"jsonrpc":"2.0",')):
            self.on_page(payload)
        else:
            now, message = time.perf_counter(), json.loads(payload)
            if message.get("method") == "ended":
                self.trouble = message["params"]["message"]
            elif message.get("method") == "presence":
                self.on_presence(message["params"])
            elif "id" in message and not (reply := self.replies.pop(message["id"])).done():
                self.replied_at = now
                reply.set_result(message)

    def send_frame(self, opcode: int, payload: bytes) -> None:
        size = len(payload)
        length = (bytes([128 | size]) if size < 126 else b"\xfe" + size.to_bytes(2) if size < 2**16 else
                  b"\xff" + size.to_bytes(8))
        self.transport.write(bytes([128 | opcode]) + length + bytes(4) + payload)  # the mask is zero

    async def call(self, method: str, params: Result) -> Result:
        self.check()
        number = next(self.ids)
        self.replies[number] = asyncio.get_running_loop().create_future()
        self.send_frame(TEXT, json.dumps({"jsonrpc": "2.0", "id": number, "method": method, "params": params}).encode())
        reply = await in_time(method, self.replies[number])
        if "error" in reply:
            raise Failure(f"{method}: {reply['error']['message']}")
        return dict(reply["result"])

    async def watch(self, channels: int, params: Result | None = None) -> str:
        """Returns the subscription's id when the list is complete. Fails unless it has so many channels."""
        complete, counts = asyncio.Event(), []

        def count(page: bytes) -> None:
            if not complete.is_set():
                counts.append(page.count(b'{"channel":'))
            if b'"isComplete":true' in page:
                complete.set()

        self.on_page = count
        subscription: str = (await self.call("WatchChannels", params or {}))["subscription"]
        await in_time("the list of WatchChannels", complete.wait())
        if sum(counts) != channels:
            raise Failure(f"WatchChannels listed {sum(counts)} channels, not {channels}")
        return subscription

    def check(self) -> None:
        if self.trouble:
            raise Failure(self.trouble)


class Resuming(ssl.SSLContext):
    """Offers the task's SESSION, for which asyncio has no argument."""

    def wrap_bio(self, *arguments: Any, **options: Any) -> ssl.SSLObject:
        return super().wrap_bio(*arguments, **{**options, "session": SESSION.get()})


async def connect(address: str, token: str, tls: ssl.SSLContext | None = None, source: str = "") -> Socket:
    host, _, port = address.rpartition(":")
    _, socket = await asyncio.get_running_loop().create_connection(Socket, host, int(port), ssl=tls,
                                                                   local_addr=(source or next(SOURCES), 0))
    socket.transport.write(
        f"GET /ws HTTP/1.1\r\nhost: {HOST}\r\nupgrade: websocket\r\nconnection: upgrade\r\n"
        f"sec-websocket-version: 13\r\nsec-websocket-key: {base64.b64encode(secrets.token_bytes(16)).decode()}\r\n"
        f"authorization: Bearer {token}\r\n\r\n".encode())
    status = (await in_time("a WebSocket", socket.upgraded)).splitlines()[0].decode()
    if status.split()[1] != "101":
        raise Failure(f"no WebSocket: {status}")
    return socket
