"""The client for asyncio."""

import asyncio

import pytest
from conftest import PATIENCE_S

import raftogram
from raftogram.v1 import messaging_pb2 as pb
from raftogram.v1.messaging_pb2_grpc import MessengerStub


def run(node, body, **options):
    async def main():
        async with asyncio.timeout(PATIENCE_S), raftogram.AsyncClient(node.address, **options) as client:
            await body(client)
        # Those of gRPC itself end a moment later.
        assert [task for task in asyncio.all_tasks() if "_AioCall" not in repr(task)] == [asyncio.current_task()]

    asyncio.run(main())


def test_a_cancelled_wait_loses_nothing(node):
    async def body(client):
        async with client.subscribe("c") as subscription:
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(anext(subscription), 0.01)
            await client.send("c", "one")
            assert (await anext(subscription)).text == "one"

    run(node, body)


def test_without_auto_ack_a_message_comes_again_until_ack(node):
    node.payloads += [b"first", b"second"]

    async def body(client):
        async with client.consume("c", name="bot", auto_ack=False) as consumer:
            for tries in range(3):
                message = await anext(consumer)
                assert getattr(message, "tries", 0) == tries
                message.tries = tries + 1
                assert await message.reply("answer") == 3
            message.ack()
            assert [(await anext(consumer)).text for _ in range(2)] == ["second", "second"]
        assert [each async for each in consumer] == []

    run(node, body)
    assert node.mark == 1


def test_a_repeat_does_not_renumber_the_replies_of_a_running_handler(node):
    node.payloads.append(b"question")

    async def body(client):
        async with client.consume("c", name="bot", auto_ack=False) as consumer:
            first = await anext(consumer)
            await first.reply("working")
            await anext(consumer)
            await first.reply("result")
            first.ack()
            assert (await anext(consumer)).text == "working"

    run(node, body)
    assert node.payloads == [b"question", b"working", b"result"]


def test_a_loop_without_ack_lets_other_tasks_run(node):
    node.payloads.append(b"first")

    async def body(client):
        async with client.consume("c", name="bot", auto_ack=False) as consumer:
            await anext(consumer)
            closing = asyncio.create_task(consumer.close())
            repeats = 0
            async for _ in consumer:
                repeats += 1
                assert repeats < 1000
            await closing

    run(node, body)


def test_closing_is_an_error_of_waiting_calls_and_not_their_cancellation(node):
    async def body(client):
        node.may_store.clear()
        subscription = await client.subscribe("c").__aenter__()
        request = pb.SendMessageRequest(channel_id="c")
        calls = [anext(subscription), MessengerStub(client.grpc_channel).SendMessage(request), client.send("c")]
        waiting = asyncio.gather(*calls, return_exceptions=True)
        for _ in range(2):
            await asyncio.to_thread(node.await_send)
        await client.close(0)
        errors = await waiting
        assert [type(error) for error in errors] == [raftogram.ClosedError] * 3
        assert [error.outcome_unknown for error in errors] == [False, True, True]

    run(node, body)


def test_closing_sends_what_is_queued(node):
    async def body(client):
        for n in range(100):
            await client.submit("c", str(n))

    run(node, body)
    assert len(node.payloads) == 100


def test_a_token_function_may_be_a_coroutine_function(node):
    calls = []

    async def token():
        calls.append(1)
        return "secret"

    run(node, lambda client: asyncio.gather(client.send("c"), client.subscribe("c").__aenter__()), token=token)
    assert len(calls) == 1


def test_a_second_event_loop_gets_an_error(node):
    client = raftogram.AsyncClient(node.address)
    first = asyncio.new_event_loop()
    first.run_until_complete(client.send("c"))
    with pytest.raises(RuntimeError, match="event loop"):
        asyncio.run(client.send("c"))
    first.run_until_complete(client.close())
    first.close()


def test_both_kinds_of_client_work_in_one_process_without_logging_errors(node, client, caplog):
    client.send("c")

    async def main():
        async with raftogram.AsyncClient(node.address, timeout=PATIENCE_S) as other:
            for _ in range(500):
                await other.send("c")

    asyncio.run(main())
    assert not caplog.records
