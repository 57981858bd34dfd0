"""Ctrl-C at each point of a blocking call, in a program that catches it and goes on."""

import os
import pathlib
import subprocess
import sys

import pytest
from conftest import PATIENCE_S

import raftogram

# CPython runs signal handlers when a Python function begins, and when a C function has returned.
PRELUDE = """
import concurrent.futures, functools, gc, itertools, sys, raftogram
gc.disable()  # Python swallows an interrupt in a finalizer.
client = raftogram.Client(sys.argv[1])
client.flush()

def on_signal():
    raise KeyboardInterrupt

def interrupt_at(point, call):
    '''Returns whether the call had that many points, and its result if not.'''
    global calls_completed
    left = point
    def count(frame, event, _):
        nonlocal left
        if event in ("call", "c_return") and (left := left - 1) == 0:
            on_signal()
    try:
        sys.setprofile(count)
        result = call()
        left = -1
        calls_completed += 1
        return False, result
    except KeyboardInterrupt:
        calls_completed = 0
        return True, None
    finally:
        left = -1
        sys.setprofile(None)

calls_completed = 0  # in a row. A call whose result is ready at once has fewer points.
points = itertools.takewhile(lambda _: calls_completed < 5, itertools.count(1))
"""


def run(node, body):
    """A program of its own, because a failure may stop the thread that all clients share."""
    environment = {**os.environ, "PYTHONPATH": str(pathlib.Path(raftogram.__file__).parent.parent)}
    command = [sys.executable, "-c", PRELUDE + body, node.address]
    timeout = 3 * PATIENCE_S
    ended = subprocess.run(command, env=environment, text=True, capture_output=True, timeout=timeout, check=False)
    assert (ended.stderr, ended.returncode) == ("", 0)
    return int(ended.stdout)


@pytest.mark.parametrize(
    "call",
    [
        "client.send('c', 'x')",
        "client.flush()",
        "message.reply('x')",
        *(f"client.submit('c', 'x').{use}" for use in ("result()", "cancel()", "cancelled()", "add_done_callback(id)")),
    ],
)
def test_the_client_still_sends(node, call):
    node.payloads.append(b"first")
    points = run(
        node,
        f"""
message = next(client.consume('c', name='bot'))
for point in points:
    interrupt_at(point, lambda: {call})
    client.send('c', f'after {{point}}')
    client.flush()
print(point)
""",
    )
    assert points > 15
    assert [each for each in node.payloads[1:] if each != b"x"] == [b"after %d" % n for n in range(1, points + 1)]


@pytest.mark.parametrize("feed", ["client.subscribe('c')", "client.consume('c', name='bot')"])
def test_a_reader_still_gets_each_message(node, feed):
    points = run(
        node,
        f"""
with {feed} as feed:
    for point in points:
        sequence = client.send('c', 'x')
        is_interrupted, message = interrupt_at(point, feed.__next__)
        if is_interrupted:
            last = client.send('c', 'x')
            assert [next(feed).sequence, next(feed).sequence] == [sequence, last], point
        else:
            assert message.sequence == sequence
print(point)
""",
    )
    assert points > 15


def test_later_marks_are_written_while_the_consumer_is_open(node):
    points = run(
        node,
        """
from raftogram.v1 import messaging_pb2, messaging_pb2_grpc
stub = messaging_pb2_grpc.MessengerStub(client.grpc_channel)
for point in points:
    sequence = client.send('c', 'x')
    with client.consume('c', name='bot') as consumer:
        message = next(consumer)
        interrupt_at(point, message.ack)
        message.ack()
        while stub.MarkRead(messaging_pb2.MarkReadRequest()).sequence < sequence:
            pass
print(point)
""",
    )
    assert points > 8


def test_a_signal_that_does_not_wake_the_wait_still_ends_it(node):
    """That is one that arrives just before the wait, or in another thread."""
    body = """
import _thread, signal, threading
signal.signal(signal.SIGINT, signal.default_int_handler)
feed = client.subscribe('c', live_only=True)
def interrupt_the_wait():
    frames = sys._current_frames
    while "wait" not in frames()[threading.main_thread().ident].f_code.co_name or not is_reading:
        pass
    _thread.interrupt_main()
is_reading = False
threading.Thread(target=interrupt_the_wait).start()
try:
    is_reading = True
    next(feed)
except KeyboardInterrupt:
    print(1)
"""
    assert run(node, body) == 1


@pytest.mark.parametrize("going_on", ["assert next(consumer).sequence == message.sequence", "pass"])
def test_an_interrupted_reply_is_stored_once(node, going_on):
    """The program asks for the next message, or repeats the reply at once."""
    points = run(
        node,
        f"""
with client.consume('c', name='bot') as consumer:
    for point in points:
        sequence = client.send('c', f'question {{point}}')
        message = next(each for each in consumer if each.sequence == sequence)
        is_interrupted, _ = interrupt_at(point, functools.partial(message.reply, f'answer {{point}}'))
        if is_interrupted:
            client.send('c', 'x')
            if point > 1:  # The first is before the method's first line.
                {going_on}
            message.reply(f'answer {{point}}')
print(point)
""",
    )
    assert points > 15
    answers = [each for each in node.payloads if each.startswith(b"answer")]
    assert answers == [b"answer %d" % n for n in range(1, points + 1)]


@pytest.mark.parametrize(("ending", "mark"), [("message.ack(); assert next(consumer).sequence == 2", 1), ("pass", 0)])
def test_a_message_with_an_interrupted_reply_is_finished_only_by_ack(node, ending, mark):
    node.payloads += [b"first", b"second"]
    body = f"""
with client.consume('c', name='bot') as consumer:
    message = next(consumer)
    assert interrupt_at(5, lambda: message.reply('x'))[0]
    {ending}
    consumer.close()
    print(len(list(consumer)))
"""
    assert run(node, body) == 0
    assert node.mark == mark


@pytest.mark.parametrize("auto_ack", [True, False], ids=["opens its consumer again", "goes on without auto_ack"])
def test_an_interrupted_bot_answers_each_message_once(node, auto_ack):
    """Interrupts its own code and the first level of each call, which includes what the library cannot see."""
    body = f"auto_ack = {auto_ack}" + """
import contextlib
def work():
    while not (message := next(consumer)).text.startswith('question'):
        message.ack()
    message.reply(message.text.replace('question', 'answer'))
    message.ack()
    return message.text
def in_work(frame, event, _):
    global left
    if work.__code__ in (frame.f_code, frame.f_back and frame.f_back.f_code) and (left := left - 1) == 0:
        raise KeyboardInterrupt
consumer = client.consume('c', name='bot', auto_ack=auto_ack)
for point in itertools.count(1):
    client.send('c', f'question {point}')
    left = point
    with contextlib.suppress(KeyboardInterrupt):
        sys.setprofile(in_work)
        work()
    sys.setprofile(None)
    if auto_ack:
        consumer.close()
        consumer = client.consume('c', name='bot')
    client.send('c', f'question after {point}')
    while work() != f'question after {point}':
        pass
    if left > 0:
        break
print(point)
"""
    points = run(node, body)
    assert points > 30
    answers = [each for each in node.payloads if each.startswith(b"answer")]
    assert answers == [text % n for n in range(1, points + 1) for text in (b"answer %d", b"answer after %d")]


WAITS = ["list(concurrent.futures.as_completed(futures))", "concurrent.futures.wait(futures)"]


@pytest.mark.parametrize("wait", WAITS)
def test_futures_end_after_an_interrupted_wait(node, wait):
    points = run(
        node,
        f"""
for point in points:
    futures = [client.submit('c', 'x') for _ in range(2)]
    interrupt_at(point, lambda: {wait})
    client.flush()
    assert concurrent.futures.wait(futures).done == set(futures)
print(point)
""",
    )
    assert points > 15
    assert len(node.payloads) == 2 * points


@pytest.mark.parametrize("call", ["client.send('c', 'x')", "message.ack()", "message.reply('x')", *WAITS])
def test_a_signal_handler_may_use_the_client(node, call):
    node.payloads.append(b"first")
    points = run(
        node,
        f"""
def on_signal():
    consumer.close()
    client.send('c', f'in handler {{point}}')
    raise KeyboardInterrupt
for point in points:
    consumer = client.consume('c', name='bot')
    client.send('c', 'x')
    message = next(consumer)
    futures = [client.submit('c', 'x')]
    interrupt_at(point, lambda: {call})
    consumer.close()
print(point)
""",
    )
    assert points > 8
    assert b"in handler 8" in node.payloads


@pytest.mark.parametrize("wait", WAITS)
def test_a_wait_goes_on_after_a_handler_that_has_waited_too(node, wait):
    points = run(
        node,
        f"""
def on_signal():
    global calls_completed
    concurrent.futures.wait(futures)
    calls_completed = -1
for point in points:
    futures = [client.submit('c', 'x')]
    result = interrupt_at(point, lambda: {wait})[1]
    assert set(getattr(result, 'done', result)) == set(futures)
print(point)
""",
    )
    assert points > 15


def test_a_waiting_thread_learns_of_an_interrupted_cancel(node):
    node.may_store.clear()
    body = """
with concurrent.futures.ThreadPoolExecutor() as threads:
    for point in points:
        future = client.submit('c', 'x')
        waits = [threads.submit(concurrent.futures.wait, [future]), threads.submit(future.result)]
        interrupt_at(point, future.cancel)
        if not future.cancelled():
            future.cancel()
        assert waits[0].result().done == {future}
        assert isinstance(waits[1].exception(), concurrent.futures.CancelledError)
client.close(0)
print(point)
"""
    assert run(node, body) > 8
