"""Fills a streamed answer."""

import asyncio
import contextlib
import secrets

from raftogram._calls import APPS, call
from raftogram._cluster import Cluster
from raftogram._errors import Error
from raftogram._messages import Json, json_of
from raftogram._sender import Mentions, mentioned_of
from raftogram.v1 import apps_pb2 as pb

_WAITING_CHARACTERS_MAX = 16 * 1024


class Answer:
    """Keeps one call in flight. The pieces that arrive meanwhile are joined for the next."""

    def __init__(self, cluster: Cluster, channel_id: str, sequence: int, mentioned: Mentions, timeout: float) -> None:
        self._cluster = cluster
        self._timeout = timeout
        self._append = pb.AppendStreamRequest(channel_id=channel_id, sequence=sequence, replaces_text=True)
        self._stop = pb.StopStreamRequest(channel_id=channel_id, sequence=sequence, mentioned=mentioned_of(mentioned))
        self._waiting = ""
        self._task: asyncio.Task[None] | None = None

    async def add(self, piece: str) -> None:
        if self._task and (self._task.done() or len(self._waiting) >= _WAITING_CHARACTERS_MAX):
            await self._drain()
        self._waiting += piece
        self._task = self._task or asyncio.create_task(self._flush())

    async def stop(self, layout: Json) -> None:
        await self._drain()
        self._stop.layout, self._stop.client_message_id = json_of(layout), secrets.token_urlsafe(16)
        await call(self._cluster, APPS + "StopStream", self._stop, pb.StopStreamResponse, self._timeout)

    async def stop_after(self, error: Exception) -> bool:
        """Ends the answer with the text so far. Returns False if the error says that it had ended."""
        if isinstance(error, Error) and error.reason == "NOT_STREAMING":
            return False
        with contextlib.suppress(Error):  # The first error matters.
            await self._drain()
        with contextlib.suppress(Error):
            await self.stop("")
        return True

    async def _drain(self) -> None:
        task, self._task = self._task, None
        if task:
            await task

    async def _flush(self) -> None:
        request = self._append
        while self._waiting:
            request.text, request.client_message_id, self._waiting = self._waiting, secrets.token_urlsafe(16), ""
            await call(self._cluster, APPS + "AppendStream", request, pb.AppendStreamResponse, self._timeout)
            request.replaces_text = False
