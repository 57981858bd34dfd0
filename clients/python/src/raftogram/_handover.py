"""Passes items from any thread to an event loop without a lock, which a signal handler could interrupt."""

import collections
from collections.abc import Callable


class Handover[T]:
    def __init__(self) -> None:
        self._items: collections.deque[T] = collections.deque()
        self._round = 0
        self._announced_round = -1

    def __len__(self) -> int:
        return len(self._items)

    def put(self, item: T, call_soon: Callable[[Callable[[], None]], object], taker: Callable[[], None]) -> None:
        """Schedules `taker`, unless it has been scheduled since the last `take`."""
        self._items.append(item)
        current = self._round
        if self._announced_round != current:
            call_soon(taker)
            self._announced_round = current  # Only now, because an interrupt may come before.

    def take(self) -> list[T]:
        """For the event loop's thread."""
        self._round += 1
        return [self._items.popleft() for _ in range(len(self._items))]
