"""Counts Ctrl-C, so that a consumer learns of one that arrives outside the library's code."""

import signal
import threading
import types

count = 0
_watchers: set[int] = set()


def _count_and_raise(number: int, frame: types.FrameType | None) -> None:
    global count  # noqa: PLW0603 (A process has one handler.)
    count += 1
    signal.default_int_handler(number, frame)


def _is_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


def watch(watcher: object) -> int | None:
    """Returns the count, or None in a thread that Ctrl-C does not interrupt. A program's own handler stays."""
    if not _is_main_thread():
        return None
    _watchers.add(id(watcher))
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:  # A notebook sets it for each cell.
        signal.signal(signal.SIGINT, _count_and_raise)
    return count


def unwatch(watcher: object) -> None:
    _watchers.discard(id(watcher))
    if not _watchers and _is_main_thread() and signal.getsignal(signal.SIGINT) is _count_and_raise:
        signal.signal(signal.SIGINT, signal.default_int_handler)
