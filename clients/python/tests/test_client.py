"""The blocking client."""

import asyncio
import concurrent.futures
import io
import os
import pathlib
import pickle
import signal
import subprocess
import sys
import time

import grpc
import pytest
from conftest import PATIENCE_S, Node

import raftogram
from raftogram import _calls, _cluster, _errors, _sender
from raftogram.v1 import accounts_pb2, messaging_pb2


def start_program(node, body):
    source = f"import os, raftogram\nclient = raftogram.Client({node.address!r})\n{body}"
    environment = {**os.environ, "PYTHONPATH": str(pathlib.Path(raftogram.__file__).parent.parent)}
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    return subprocess.Popen([sys.executable, "-c", source], env=environment, text=True, **pipes)


def test_a_search_sends_its_filters(client, node):
    pages = client.search("", excluded="draft", has_file=True, has_link=True, file_type="pdf")
    assert [page.hits for page in pages] == [[]]
    request = node.arrivals.get(timeout=PATIENCE_S)
    assert (request.excluded, request.has_file, request.has_link, request.file_type) == ("draft", True, True, "pdf")


def test_threads_share_a_client(client, node):
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        sequences = list(pool.map(lambda n: client.send("c", str(n)), range(400)))
    assert [node.payloads[sequence - 1] for sequence in sequences] == [b"%d" % n for n in range(400)]


def test_submit_waits_only_when_the_queue_is_full(client, node, monkeypatch):
    monkeypatch.setattr(_sender, "QUEUE_MESSAGES_MAX", 2)
    node.may_store.clear()
    futures = [client.submit("c", "in flight")]
    node.await_send()
    futures += [client.submit("c", "queued"), client.submit("c", "queued")]
    error = client.submit("c", "waits until its deadline", timeout=0.05).exception(0)
    assert isinstance(error, raftogram.DeadlineExceededError)
    assert not error.outcome_unknown
    node.may_store.set()
    client.flush()
    assert [future.result(0) for future in futures] == [1, 2, 3]


def test_a_send_does_not_depend_on_a_discover_that_a_proxy_has_lost(client, node):
    node.may_discover.clear()
    assert client.send("c", "text") == 1


def test_a_small_batch_is_repeated_whole_after_a_timeout(client, node, monkeypatch):
    monkeypatch.setattr(_cluster, "SILENCE_S", 0.1)
    node.may_store.clear()
    for n in range(8):
        client.submit("c", str(n))
    while len(node.await_send().messages) < 8:
        pass
    assert len(node.await_send().messages) == 8


def test_the_timeout_grows_on_a_slow_link(request, monkeypatch):
    def delayed(method):
        return lambda *arguments: time.sleep(0.5) or method(*arguments)

    monkeypatch.setattr(_cluster, "SILENCE_S", 0.3)
    for name in ("Discover", "SendMessages"):
        monkeypatch.setattr(Node, name, delayed(getattr(Node, name)))
    assert request.getfixturevalue("client").send("c", "text") == 1


def test_a_cancelled_message_is_not_sent(client, node):
    node.may_store.clear()
    client.submit("c", "first")
    node.await_send()
    cancelled = client.submit("c", "cancelled")
    assert cancelled.cancel()
    assert concurrent.futures.wait([cancelled], 0).done
    node.may_store.set()
    client.send("c", "last")
    assert node.payloads == [b"first", b"last"]


def test_closing_tells_which_messages_may_be_stored(client, node):
    node.may_store.clear()
    in_flight = client.submit("c", "in flight")
    node.await_send()
    queued = client.submit("c", "queued")
    client.close(0)
    errors = [pickle.loads(pickle.dumps(future.exception(0))) for future in (in_flight, queued)]
    assert [type(error) for error in errors] == [raftogram.ClosedError] * 2
    assert [error.outcome_unknown for error in errors] == [True, False]


def test_a_callback_that_would_deadlock_gets_an_error(client, node):
    raised = concurrent.futures.Future()

    def callback(_):
        with pytest.raises(RuntimeError) as error:
            client.send("c", "from the callback")
        raised.set_result(error.value)

    node.may_store.clear()
    client.submit("c", "first").add_done_callback(callback)
    node.may_store.set()
    assert "callback" in str(raised.result(PATIENCE_S))


def test_a_wait_that_times_out_loses_nothing(client):
    with client.subscribe("c") as subscription:
        for text in ("one", "two"):
            with pytest.raises(TimeoutError):
                subscription.get(0)
            client.send("c", text)
            assert subscription.get(PATIENCE_S).text == text
    assert subscription.get() is None


def test_an_abandoned_subscription_ends_its_stream(client, node):
    client.send("c", "one")
    for _ in client.subscribe("c"):
        break
    node.streams_ended.get(timeout=PATIENCE_S)


def test_a_subscription_starts_at_the_oldest_message_unless_it_is_live_only(client):
    client.send("c", "old")
    with client.subscribe("c") as whole, client.subscribe("c", live_only=True) as live:
        client.send("c", "new")
        assert [whole.get(PATIENCE_S).text, live.get(PATIENCE_S).text] == ["old", "new"]


def test_an_unread_stream_is_closed_and_resumed(client, node, monkeypatch):
    monkeypatch.setattr("raftogram._retry._UNREAD_STREAM_MAX_S", 0.1, raising=False)
    with client.subscribe("c") as subscription:
        for text in ("one", "two"):
            node.streams_ended.get(timeout=PATIENCE_S)
            client.send("c", text)
            assert subscription.get(PATIENCE_S).text == text


def test_a_rejected_mark_is_written_again(client, node):
    client.send("c", "one")
    with client.consume("c", name="bot") as consumer:
        node.may_mark.clear()
        next(consumer).ack()
        node.marks_rejected.get(timeout=PATIENCE_S)
        node.may_mark.set()
    assert node.mark == 1


def test_marks_are_merged_while_they_cannot_be_written(client, node):
    node.payloads += [b"x"] * 100
    with client.consume("c", name="bot") as consumer:
        node.may_mark.clear()
        next(consumer).ack()
        assert node.marks_rejected.get(timeout=PATIENCE_S).sequence == 1
        for _ in range(99):
            next(consumer).ack()
        attempts = 1
        while node.marks_rejected.get(timeout=PATIENCE_S).sequence < 100:
            attempts += 1
        node.may_mark.set()
    assert attempts < 10
    assert node.mark == 100


def test_asyncio_can_await_a_future(client, node):
    async def outcomes():
        stored = await asyncio.wrap_future(client.submit("c", "stored"))
        node.may_store.clear()
        late, cancelled = client.submit("c", "late", timeout=0.05), client.submit("c", "cancelled")
        waits = [asyncio.wrap_future(late), asyncio.wrap_future(cancelled)]
        cancelled.cancel()
        return [stored, *map(type, await asyncio.gather(*waits, return_exceptions=True))]

    assert asyncio.run(outcomes()) == [1, raftogram.DeadlineExceededError, asyncio.CancelledError]


def test_closing_reports_a_mark_that_is_still_rejected(client, node):
    client.send("c", "one")
    with pytest.raises(raftogram.Error, match="no room"), client.consume("c", name="bot") as consumer:
        node.may_mark.clear()
        next(consumer).ack()


def test_only_ack_finishes_the_message_before_a_break(client, node):
    client.send("c", "one")
    with client.consume("c", name="bot") as consumer:
        next(consumer)
    assert node.mark == 0
    with client.consume("c", name="bot") as consumer:
        next(consumer).ack()
    assert node.mark == 1


def test_an_upload_reports_the_error_of_its_file(client):
    class Unreadable(io.BytesIO):
        def read(self, size):
            raise OSError("bad sector")

    with pytest.raises(OSError, match="bad sector"):
        client.upload("c", Unreadable(b"data"), name="file")


def test_an_upload_that_is_refused_midway_reports_the_refusal(client):
    for _ in range(5):
        with pytest.raises(raftogram.InvalidArgumentError):
            client.upload("c", bytes(16 << 20), name="refused")


def test_a_failing_token_function_is_the_cause_of_the_error(node):
    with raftogram.Client(node.address, token=lambda: {}["missing"]) as client:
        with pytest.raises(raftogram.UnauthenticatedError) as raised:
            client.send("c", "text")
    assert isinstance(raised.value.__cause__, KeyError)


@pytest.mark.parametrize("addresses", ["", [], "localhost", "http://localhost:9000", "localhost:99999", "a:1,"])
def test_malformed_addresses_are_rejected(addresses):
    with pytest.raises(ValueError, match="address|host:port"):
        raftogram.Client(addresses)


def test_exit_without_close_sends_what_is_queued(node):
    program = start_program(node, "stream = client.subscribe('c')\nfor n in range(100): client.submit('c', str(n))")
    assert program.communicate(timeout=PATIENCE_S) == ("", "")
    assert program.returncode == 0
    assert len(node.payloads) == 100


def test_ctrl_c_ends_a_consumer_and_keeps_its_mark(client, node):
    client.send("c", "one")
    # A shell's background job, such as this test in ./do test, starts with SIGINT ignored.
    program = start_program(
        node,
        "import signal; signal.signal(signal.SIGINT, signal.default_int_handler)\n"
        "for m in client.consume('c', name='bot'): m.ack(); print(m.text, flush=True)",
    )
    assert program.stdout.readline() == "one\n"
    program.send_signal(signal.SIGINT)
    _, errors = program.communicate(timeout=PATIENCE_S)
    assert errors.endswith("KeyboardInterrupt\n")
    assert errors.count("Traceback") == 1
    assert node.mark == 1


def test_a_message_that_grpc_would_reject_fails_alone(client, node):
    node.may_store.clear()
    futures = [client.submit("c", "first")]
    node.await_send()
    too_large = [client.submit("c", bytes(17 << 20)), client.submit("c", author_id="a" * (17 << 20))]
    for wrong in ({"payload": "\ud83c"}, {"payload": None}, {"author_id": "\udf89"}, {"target_sequence": -1}):
        with pytest.raises((TypeError, ValueError)):
            client.submit("c", **wrong)
    futures.append(client.submit("c", "last", files="one-id"))
    node.may_store.set()
    assert [future.result(PATIENCE_S) for future in futures] == [1, 2]
    assert [future.exception(0).reason for future in too_large] == ["PAYLOAD_TOO_LARGE"] * 2
    assert node.await_send().messages[0].file_ids == ["one-id"]


def test_a_deletion_and_a_message_with_files_need_no_payload(client):
    assert client.send("c", None, kind=raftogram.Kind.DELETE, target_sequence=1) == 1
    assert client.send("c", None, files=["id"]) == 2


def test_a_certificate_must_be_pem():
    with pytest.raises(ValueError, match="not a PEM file"):
        raftogram.Client("127.0.0.1:1", tls=raftogram.TLS("/dev/null"))


def test_a_login_with_a_code_is_never_repeated():
    path = "/raftogram.v1.Accounts/Login"
    assert _calls._is_idempotent(path, accounts_pb2.LoginRequest(user_id="ann"))
    assert not _calls._is_idempotent(path, accounts_pb2.LoginRequest(user_id="ann", second_factor="123456"))


def test_a_scheduled_message_is_repeated_only_with_an_id():
    path, request = "/raftogram.v1.Messenger/ScheduleMessage", messaging_pb2.ScheduleMessageRequest()
    assert not _calls._is_idempotent(path, request)
    request.message.client_message_id = "i"
    assert _calls._is_idempotent(path, request)


def test_a_failed_mail_is_not_repeated():
    assert _errors.is_transient(raftogram.Error("", grpc.StatusCode.UNAVAILABLE, "NO_QUORUM"))
    assert not _errors.is_transient(raftogram.Error("", grpc.StatusCode.UNAVAILABLE, "MAIL_FAILED"))


def test_a_timeout_has_the_metadata_of_the_last_failure():
    refusal = raftogram.Error("try again", grpc.StatusCode.UNAVAILABLE, "NO_QUORUM", metadata={"clocks_differ": "true"})
    assert raftogram.DeadlineExceededError(refusal).metadata == {"clocks_differ": "true"}


def test_a_lone_rejection_does_not_make_later_messages_go_one_by_one(node, client):
    node.may_store.clear()
    futures = [client.submit("missing", "first")]
    node.await_send()
    futures += [client.submit("missing", "later") for _ in range(100)]
    node.may_store.set()
    assert {future.exception().reason for future in futures} == {"CHANNEL_NOT_FOUND"}
    assert node.arrivals.qsize() == 1
