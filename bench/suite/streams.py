"""The section `streams`: what answers that stream at once cost other senders, their readers and the store."""

import argparse
import asyncio
import concurrent.futures
import contextlib
import json
import secrets
import time
from collections.abc import Callable

import clusters
import goals
from account_clients import Connection, connect
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison
from plain_clients import Client, Service, running
from scheduled import ACCOUNTS, p99_ms

ROWS = ("answers",)
ANSWERS = 50
PIECES = 200
PIECE = "word " * 20
PIECE_SECONDS = 0.1  # 1 kB a second, as from a fast model
QUICK_ANSWERS = 4
QUICK_PIECE_SECONDS = 0.01
SEND_PAUSE_SECONDS = 0.005


def add_arguments(parser: argparse.ArgumentParser) -> None:
    goals.add_group(parser, "streams", ROWS)


async def post(connection: Connection, path: str, request: Result) -> Result:
    status, body = await connection.request(f"POST {path}", json.dumps(request).encode())
    response = dict(json.loads(body))
    if status != 200 or not response.get("ok", True):
        raise Failure(f"{path}: {response}")
    return response


async def read_answer(reader: Connection, channel: str) -> list[float]:
    """Returns when each piece has arrived."""
    arrivals: list[float] = []
    cursor = {"sequence": 1, "offset": 0}
    while len(arrivals) < PIECES:
        request = {"channelId": channel, "cursors": [cursor], "waitMs": 9000}
        for update in (await post(reader, "/raftogram.v1.Apps/ReadStreams", request))["updates"]:
            cursor["offset"] = update["offset"]
            arrivals += [time.monotonic()] * (len(update["text"]) // len(PIECE))
    return arrivals


async def stream(bot: Connection, reader: Connection, channel: str, pace: float) -> list[float]:
    """Returns each piece's time from the start of its call to its reader."""
    started = await post(bot, "/slack/api/chat.startStream", {"channel": channel})
    answer = {"channel": started["channel"], "ts": started["ts"]}
    reading = asyncio.create_task(read_answer(reader, channel))
    began, sent = time.monotonic(), []
    for number in range(PIECES):
        await asyncio.sleep(began + number * pace - time.monotonic())
        sent.append(time.monotonic())
        await post(bot, "/slack/api/chat.appendStream", {**answer, "markdown_text": PIECE})
    arrivals = await reading
    if (await post(bot, "/slack/api/chat.stopStream", answer))["message"]["text"] != PIECE * PIECES:
        raise Failure("an answer lacks a piece, or has one twice")
    return [arrival - start for start, arrival in zip(sent, arrivals, strict=True)]


def stream_all(addresses: tuple[str, str], token: str, readers: dict[str, str], pace: float) -> list[float]:
    """It has a process of its own, so that it does not delay the measured sender."""
    async def one(number: int, channel: str) -> list[float]:
        await asyncio.sleep(number * 11 * pace / len(readers))
        async with connect(addresses[0], f"xoxb-{token}") as bot, connect(addresses[1], readers[channel]) as reader:
            return await stream(bot, reader, channel, pace)

    async def together() -> list[float]:
        of_readers = await asyncio.gather(*map(one, range(len(readers)), readers, strict=True))
        return [delay for delays in of_readers for delay in delays]

    return asyncio.run(together())


def add_bot(admin: Client, user_id: str) -> str:
    admin.call("CreateBot", {"userId": user_id, "roles": ["member"]}, ACCOUNTS)
    return str(admin.call("CreateToken", {"userId": user_id}, ACCOUNTS)["token"])


class Section(goals.Section):
    def send_until(self, admin: Client, channel: str, is_done: Callable[[], bool]) -> float:
        seconds = []
        while not is_done():
            began = time.monotonic()
            admin.call("SendMessage", {"channelId": channel, "text": "x" * self.arguments.size})
            seconds.append(time.monotonic() - began)
            time.sleep(SEND_PAUSE_SECONDS)
        return p99_ms(seconds)

    def measure(self, service: Service, setup_code: str, count: int) -> Result:
        pace = QUICK_PIECE_SECONDS if self.arguments.quick else PIECE_SECONDS
        token, other = service.register_admin(setup_code)
        addresses = (service.cluster.http_address(service.leader),
                     service.cluster.http_address((service.leader + 1) % 3))
        with contextlib.closing(service.client(token)) as admin, concurrent.futures.ProcessPoolExecutor(1) as pool:
            readers = {f"answer{number}": add_bot(admin, f"reader{number}") for number in range(count)}
            for channel in readers:
                admin.call("CreateChannel", {"channelId": channel})
            end = time.monotonic() + PIECES * pace / 2
            quiet = self.send_until(admin, other, lambda: time.monotonic() > end)
            streaming = pool.submit(stream_all, addresses, add_bot(admin, "agent"), readers, pace)
            busy = self.send_until(admin, other, streaming.done)
            channels = admin.call("ListChannels", {"prefix": "answer"})["channels"]
            return {"quiet": quiet, "busy": busy, "piece": p99_ms(streaming.result()),
                    "stored": max(int(channel["storedBytes"]) for channel in channels) / 1000}

    def answers(self, count: int, number: int) -> Result:
        code_file = self.folder / "setup_code"
        code_file.touch(mode=0o600)
        code_file.write_text(secrets.token_urlsafe())
        cluster = clusters.Raftogram(self.folder, self.daemon, f"answers{number}", settings=(
            "slack: {enabled: true}\n"
            f"auth:\n  mode: required\n  accounts: {{enabled: true, setup_code_file: {code_file}}}\n"
            '  roles:\n    member: {channels: {"*": [read, send]}}\n'
            '    admin: {channels: {"*": [read, send, create]}, cluster: [users], conversations: [create]}\n'))
        with running(cluster, self.arguments.keep) as service:
            return self.measure(service, code_file.read_text(), count)

    def run(self, say: Callable[[str], None]) -> Result:
        count = QUICK_ANSWERS if self.arguments.quick else ANSWERS
        rows = {"answers": lambda: [self.answers(count, number) for number in range(self.arguments.rounds)]}
        return {"count": count, **goals.run_rows("streams", rows, say)}


REPORT = goals.Report("streams", lambda document: f"{document['count']} answers stream at once", [
    Comparison("answers", "another send meanwhile, p99 ms", lambda run: (run["quiet"], run["busy"]), 2),
    Amount("answers", "from a piece to its reader, p99 ms", "piece", 300),
    Amount("answers", "stored for 20 kB in 200 pieces, kB", "stored", 60),
])
