"""What a subscription receives besides messages."""

import collections
import dataclasses
import functools
from collections.abc import Callable

from raftogram.v1 import messaging_pb2 as pb


@dataclasses.dataclass(frozen=True, slots=True)
class PresenceChange:
    joined: tuple[str, ...]
    left: tuple[str, ...]
    count: int  # of the distinct users who are present now
    is_first: bool  # `joined` replaces all whom you knew; it is true again after each reconnect


@dataclasses.dataclass(frozen=True, slots=True, kw_only=True)
class Presence:
    """Shows a subscriber as present. The handlers are plain functions, and run while you wait for a message."""

    user_id: str = ""  # the name under which others see the subscriber; the caller by default
    on_presence: Callable[[PresenceChange], object] | None = None
    on_signal: Callable[[pb.Signal], object] | None = None
    # Gets the marks of a channel that shares them: all after each connect, and then those that move.
    on_reads: Callable[[list[pb.ReadMark]], object] | None = None


class Notices:
    """Carries calls of the handlers from the event loop to the thread that iterates, where they may use the client."""

    def __init__(self, presence: Presence) -> None:
        self._presence = presence
        self._calls: collections.deque[Callable[[], object]] = collections.deque()
        self._is_first = True

    def restart(self) -> None:
        self._is_first = True

    def queue(self, chunk: pb.SubscribeChunk) -> bool:
        """Returns whether any call waits."""
        handlers = self._presence
        if handlers.on_presence is not None and chunk.HasField("presence"):
            users = chunk.presence
            change = PresenceChange(tuple(users.joined), tuple(users.left), users.count, self._is_first)
            self._is_first = False
            self._calls.append(functools.partial(handlers.on_presence, change))
        if handlers.on_signal is not None:
            self._calls.extend([functools.partial(handlers.on_signal, signal) for signal in chunk.signals])
        if handlers.on_reads is not None and chunk.reads:
            self._calls.append(functools.partial(handlers.on_reads, list(chunk.reads)))
        return bool(self._calls)

    def run(self) -> None:
        while self._calls:
            self._calls.popleft()()
