"""The clients in their host's life cycle: fork, event loops that end, a client for each request, and exit."""

import os
import pathlib
import subprocess
import sys
import textwrap

import pytest
from conftest import PATIENCE_S

import raftogram

PRELUDE = """
import asyncio, gc, multiprocessing, os, signal, sys, threading, time, warnings
import raftogram
from raftogram.v1 import messaging_pb2 as pb, messaging_pb2_grpc
warnings.filterwarnings("ignore", "This process .* is multi-threaded")
ADDRESS, PATIENCE_S = sys.argv[1], int(sys.argv[2])

def in_children(work, count=1):
    '''The children end as gunicorn's do, with atexit and finalizers.'''
    children = []
    for _ in range(count):
        children.append(os.fork())
        if children[-1] == 0:
            signal.alarm(PATIENCE_S)
            work()
            sys.exit()
    codes = [os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) for child in children]
    assert codes == [0] * count, codes

def fails(work, kind, text):
    try:
        work()
    except kind as error:
        assert text in str(error), error
        return error
    raise AssertionError("no error")

def until(condition):
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)

def sockets():
    found = []
    for name in os.listdir("/proc/self/fd"):
        try:
            found.append(os.readlink(f"/proc/self/fd/{name}"))
        except FileNotFoundError:
            pass
    return sum(target.startswith("socket:") for target in found)
"""


def run(node, *parts):
    """Runs a program, which must succeed without a word. This process has gRPC's server, so it cannot fork itself."""
    source = PRELUDE + "\n".join(map(textwrap.dedent, parts))
    environment = {**os.environ, "PYTHONPATH": str(pathlib.Path(raftogram.__file__).parent.parent)}
    environment["GRPC_VERBOSITY"] = "ERROR"
    command = [sys.executable, "-c", source, node.address, str(PATIENCE_S)]
    result = subprocess.run(
        command, env=environment, capture_output=True, text=True, timeout=3 * PATIENCE_S, check=False
    )
    assert (result.returncode, result.stderr) == (0, ""), result.stderr


BLOCKING = "client = raftogram.Client(ADDRESS); send = lambda: client.send('c', 'x')"
ASYNC = "client = raftogram.AsyncClient(ADDRESS); send = lambda: asyncio.run(client.send('c', 'x'))"


@pytest.mark.parametrize("sends_before", [0, 1])
@pytest.mark.parametrize("client", [BLOCKING, ASYNC], ids=["blocking", "async"])
def test_forked_workers_share_a_client_and_every_message_is_stored(node, client, sends_before):
    run(node, client, "send()\n" * sends_before, "in_children(lambda: [send() for _ in range(5)], 3); send()")
    assert len(node.payloads) == sends_before + 16


@pytest.mark.parametrize("client", [BLOCKING, ASYNC], ids=["blocking", "async"])
def test_the_cache_of_tls_sessions_does_not_keep_grpc_from_a_child(node, certificate, client):
    client = client.replace("ADDRESS", f"{node.tls_address!r}, tls=raftogram.TLS({str(certificate)!r})")
    run(node, client, "send(); in_children(lambda: [send(), in_children(send), send()], 2); send()")
    assert len(node.payloads) == 8


def test_a_fork_waits_until_the_core_of_grpc_has_shut_down(node):
    run(node, ASYNC, """
        process = raftogram._process.current()
        for _ in range(40):
            send()
            process._release_patience = process._core_patience = PATIENCE_S
            process.before_fork()
            for task in os.listdir("/proc/self/task"):
                try:
                    with open(f"/proc/self/task/{task}/stat") as stat:
                        name, _, fields = stat.read().partition("(")[2].rpartition(")")
                    is_exiting = int(fields.split()[6]) & 4  # PF_EXITING: a joined thread is listed a moment longer
                    assert is_exiting or name.startswith("python"), name
                except OSError:
                    pass
            process.after_fork()
    """)


def test_a_child_makes_its_own_client_after_the_parent_has_closed_one(node):
    run(node, """
        with raftogram.Client(ADDRESS) as client:
            client.send("c", "parent")
            kept = fails(lambda: client.kv_get("k"), raftogram.Error, "UNIMPLEMENTED")
        def work():
            fails(lambda: client.send("c"), raftogram.ClosedError, "closed")
            raftogram.Client(ADDRESS).send("c", "child")
            in_children(lambda: raftogram.Client(ADDRESS).send("c", "grandchild"))
        in_children(work)
    """)
    assert node.payloads == [b"parent", b"child", b"grandchild"]


def test_a_stub_works_in_a_child(node):
    run(node, BLOCKING, """
        stub = messaging_pb2_grpc.MessengerStub(client.grpc_channel)
        work = lambda: stub.SendMessage(pb.SendMessageRequest(client_message_id=str(os.getpid())))
        work(); in_children(work, 2)
    """)
    assert len(node.payloads) == 3


def test_a_busy_parent_loses_nothing_when_it_forks(node):
    run(node, BLOCKING, """
        unread, read, seen = client.subscribe("c"), client.subscribe("c"), []
        reader = threading.Thread(target=lambda: seen.extend(message.sequence for message in read), daemon=True)
        sender = threading.Thread(target=lambda: [send() for _ in range(100)], daemon=True)
        reader.start(); sender.start()
        def work():
            fails(lambda: next(unread), RuntimeError, "before fork()")
            unread.close()
            send()
        in_children(work, 4)
        sender.join()
        until(lambda: len(seen) == 104)
        assert seen == [next(unread).sequence for _ in seen] == list(range(1, 105))
        read.close(); reader.join()
    """)


def test_a_child_leaves_the_queue_of_its_parent_alone(node):
    run(node, """
        client = raftogram.Client("127.0.0.1:1")
        future = client.submit("c", "never stored")
        in_children(lambda: (fails(future.result, RuntimeError, "before fork()"), client.flush(), client.close()))
        assert future.cancel()
    """)


def test_a_child_gets_an_error_if_grpc_was_in_use_and_the_parent_continues(node):
    run(node, BLOCKING, """
        stream = messaging_pb2_grpc.MessengerStub(client.grpc_channel).Subscribe(pb.SubscribeRequest())
        next(stream)
        def work():
            fails(send, RuntimeError, "in use during the fork()")
            fails(lambda: raftogram.Client(ADDRESS).kv_get("k"), RuntimeError, "in use during the fork()")
        in_children(work)
        send()
        until(lambda: next(stream).messages)
    """)


def test_a_coroutine_starts_a_process_that_ends_without_atexit(node):
    run(node, """
        async def main():
            client = raftogram.AsyncClient(ADDRESS)
            await client.send("c", "before")
            work = lambda: raftogram.Client(ADDRESS).submit("c", "child")
            child = multiprocessing.get_context("fork").Process(target=work)
            child.start(); child.join()
            await client.submit("c", "after")
        asyncio.run(main())
    """)
    assert node.payloads == [b"before", b"child", b"after"]


@pytest.mark.parametrize("client", [BLOCKING, ASYNC], ids=["blocking", "async"])
def test_greenlets_in_place_of_threads_are_an_error(node, client):
    run(node, client, """
        import _thread
        _thread.start_new_thread = lambda *arguments: None
        _thread.start_new_thread.__module__ = "gevent.thread"
        fails(send, RuntimeError, "gevent")
    """)


def test_a_client_outlives_its_event_loops_and_keeps_its_token(node):
    run(node, """
        tokens = iter(["once"])
        client = raftogram.AsyncClient(ADDRESS, token=lambda: next(tokens))
        stream = asyncio.run(client.subscribe("c").__aenter__())
        for _ in range(5):
            asyncio.run(client.send("c"))
            loop = asyncio.new_event_loop()
            loop.run_until_complete(client.send("c"))
            loop.close()
        fails(lambda: asyncio.run(anext(stream)), raftogram.ClosedError, "event loop")
        asyncio.run(client.close())
    """)
    assert len(node.payloads) == 10


@pytest.mark.parametrize(
    "request_",
    [
        "with raftogram.Client(ADDRESS) as client: client.send('c')",
        "raftogram.Client(ADDRESS).send('c')",
        "raftogram.Client(ADDRESS).submit('c').result()",
        "asyncio.run(raftogram.AsyncClient(ADDRESS).send('c'))",
    ],
)
def test_a_client_for_each_request_leaves_nothing_behind(node, request_):
    run(node, f"def request():\n    {request_}", """
        def clusters():
            gc.collect()
            return sum(type(each).__name__ == "Cluster" for each in gc.get_objects())
        for _ in range(20):
            request()
        until(lambda: clusters() == 0)
        until(lambda: sockets() <= 4)
        until(lambda: threading.active_count() <= 3)
    """)
    assert len(node.payloads) == 20


def test_a_subscription_outlives_its_client_object(node):
    run(node, """
        stream = raftogram.Client(ADDRESS).subscribe("c")
        gc.collect()
        raftogram.Client(ADDRESS).send("c", "text")
        assert stream.get(PATIENCE_S).text == "text"
    """)


def test_exit_sends_the_first_message_of_a_client_that_nobody_holds(node):
    run(node, "raftogram.Client(ADDRESS).submit('c', 'text')")
    assert node.payloads == [b"text"]
