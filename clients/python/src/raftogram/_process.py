"""What the clients of one process share, and what becomes of it at fork() and at exit.

gRPC's asyncio API has one polling thread, which a child does not inherit, and which ends only with the last channel and
call. So the parent closes its connections before it forks, and opens them again when it needs them.
"""

# Only Node and Link may refer to gRPC's objects. Any other reference, even an exception's traceback, would keep the
# polling thread alive at a fork.

import _thread
import asyncio
import atexit
import concurrent.futures
import contextlib
import ctypes
import gc
import multiprocessing
import multiprocessing.util
import os
import threading
import time
import weakref
from collections.abc import Coroutine, Iterable
from pathlib import Path
from typing import Any, Protocol

from raftogram._background import Background

# How long closing waits for the cluster if the program is being interrupted, or is ending.
INTERRUPTED_CLOSE_S = 2.0
_CALLS_PATIENCE_S = 2.0  # how long a fork waits for calls in flight
_RELEASE_PATIENCE_S = 2.0  # and then for gRPC's polling thread
_CORE_PATIENCE_S = 1.0  # and for the threads of its core
_RELEASE_PATIENCE_MIN_S = 0.02  # if they have stayed before: the program itself may use gRPC


class Member(Protocol):
    """The part of a session that its process needs."""

    @property
    def loop(self) -> asyncio.AbstractEventLoop | None: ...
    async def disconnect(self, timeout: float) -> bool: ...
    def disconnect_if_idle(self) -> bool: ...
    async def flush_within(self, timeout: float) -> None: ...
    async def close(self, timeout: float) -> None: ...


def check_real_threads() -> None:
    """As a greenlet, gRPC's polling thread would block the whole process."""
    patcher = str(_thread.start_new_thread.__module__).partition(".")[0]
    if patcher in ("gevent", "eventlet"):
        raise RuntimeError(f"gRPC's asyncio API needs real threads, and {patcher} has replaced them")


def _is_grpc_polling() -> bool:
    return any(thread.name.endswith("(_poll_wrapper)") for thread in threading.enumerate())


def _has_core_threads() -> bool:
    """gRPC's core shuts down in the background, under locks that a child would inherit. Only Linux can tell."""
    with contextlib.suppress(OSError):
        for task in Path("/proc/self/task").iterdir():
            with contextlib.suppress(OSError):  # It has just ended.
                if (task / "comm").read_bytes().startswith((b"event_engine", b"lifeguard", b"grpc_")):
                    return True
    return False


def _is_running_elsewhere(loop: asyncio.AbstractEventLoop | None) -> bool:
    try:
        own = asyncio.get_running_loop()
    except RuntimeError:
        own = None
    return loop is not None and loop is not own and loop.is_running()


def _run_all(works: Iterable[tuple[asyncio.AbstractEventLoop | None, Coroutine[Any, Any, Any]]], limit: float) -> bool:
    """Runs each coroutine in its loop, if that runs in another thread. Returns whether all have returned true."""
    futures = []
    for loop, work in works:
        try:
            if loop is None or not _is_running_elsewhere(loop):
                raise RuntimeError
            futures.append(asyncio.run_coroutine_threadsafe(work, loop))
        except RuntimeError:
            work.close()
    done, late = concurrent.futures.wait(futures, limit)
    for future in late:
        future.cancel()
    return not late and all(not each.cancelled() and not each.exception() and each.result() for each in done)


class Process:
    def __init__(self, parent: Process | None) -> None:
        self.pid = os.getpid()
        self.lock = threading.RLock()  # for the attributes below; a fork holds it
        self.members: weakref.WeakSet[Member] = weakref.WeakSet()
        self.has_used_grpc = False
        self.is_forking = False
        self._inherits_grpc = parent is not None and parent._holds_grpc()
        self._has_foreign_grpc = False
        self._release_patience = _RELEASE_PATIENCE_S
        self._core_patience = _CORE_PATIENCE_S
        self._background: Background | None = None
        if parent is not None and (parent.has_used_grpc or parent._background):
            # Finalizers would close the parent's connections, or wait for its threads. Even the exit must not run them.
            ctypes.pythonapi.Py_IncRef(ctypes.py_object([parent, *parent.members]))

    @property
    def background(self) -> Background:
        if self._background is None:
            with self.lock:
                if self._background is None:
                    check_real_threads()
                    self._background = Background()
                    if multiprocessing.parent_process() is not None:  # Its children end without atexit.
                        multiprocessing.util.Finalize(None, self._flush_blocking_clients, exitpriority=0)
        return self._background

    def check_may_use_grpc(self) -> None:
        if self._inherits_grpc:
            raise RuntimeError(
                "gRPC cannot be used in this process, because it was in use during the fork() that created it. Fork "
                "while no call is under way, or start workers without fork(), as multiprocessing's 'spawn' does"
            )

    def before_fork(self) -> None:
        self.lock.acquire()
        self.is_forking = True
        if self.has_used_grpc:
            self._release_grpc()
            self.has_used_grpc = _is_grpc_polling()
        self._has_foreign_grpc = _is_grpc_polling()

    def after_fork(self) -> None:
        self.is_forking = False
        self.lock.release()

    def close_blocking_clients(self) -> None:
        works = [(member.loop, member.close(INTERRUPTED_CLOSE_S)) for member in self._blocking_members()]
        _run_all(works, 2 * INTERRUPTED_CLOSE_S)

    def _flush_blocking_clients(self) -> None:
        works = [(member.loop, member.flush_within(INTERRUPTED_CLOSE_S)) for member in self._blocking_members()]
        _run_all(works, 2 * INTERRUPTED_CLOSE_S)

    def _blocking_members(self) -> list[Member]:
        if self._background is None:
            return []
        loop = self._background.loop
        _run_all([(loop, asyncio.sleep(0))], INTERRUPTED_CLOSE_S)  # A client's first message binds it to the loop.
        with self.lock:
            return [member for member in self.members if member.loop is loop]

    def _holds_grpc(self) -> bool:
        return self._inherits_grpc or self.has_used_grpc or self._has_foreign_grpc

    def _release_grpc(self) -> None:
        running = [member for member in self.members if _is_running_elsewhere(member.loop)]
        if not all(member.disconnect_if_idle() for member in set(self.members).difference(running)):
            return
        if not _run_all([(each.loop, each.disconnect(_CALLS_PATIENCE_S)) for each in running], 2 * _CALLS_PATIENCE_S):
            return
        loops = [member.loop for member in running] + ([self._background.loop] if self._background else [])
        deadline, delay = time.monotonic() + self._release_patience, 0.001
        while _is_grpc_polling() and time.monotonic() < deadline:
            time.sleep(delay)
            delay *= 2
            if _is_grpc_polling():
                gc.collect()
        self._release_patience = _RELEASE_PATIENCE_MIN_S if _is_grpc_polling() else _RELEASE_PATIENCE_S
        # The thread that has dropped the last call may still be shutting gRPC down.
        _run_all([(loop, asyncio.sleep(0)) for loop in set(loops)], _RELEASE_PATIENCE_S)
        deadline = time.monotonic() + self._core_patience
        while not _is_grpc_polling() and _has_core_threads() and time.monotonic() < deadline:
            time.sleep(0.001)
        self._core_patience = _CORE_PATIENCE_S if time.monotonic() < deadline else _RELEASE_PATIENCE_MIN_S


_current = Process(None)
_successors: dict[tuple[Process, int], Process] = {}


def current() -> Process:
    """Compares the pid, because a server that is written in C may fork without Python's hooks."""
    global _current  # noqa: PLW0603 (It is the state of the process.)
    process = _current
    if process.pid != os.getpid():
        process = _current = _successors.setdefault((process, os.getpid()), Process(process))
    return process


atexit.register(lambda: current().close_blocking_clients())
if hasattr(os, "register_at_fork"):
    os.register_at_fork(
        before=lambda: current().before_fork(), after_in_parent=lambda: current().after_fork(), after_in_child=current
    )
