"""The section `people`: finding a person among many accounts, and what it costs to show who is online."""

import argparse
import asyncio
import contextlib
import random
import resource
import time
from collections.abc import Awaitable, Callable, Iterator

import goals
import private_clients
from attention import Node, medians
from clusters import Failure
from connection_clients import Result
from goals import SETTLE_SECONDS, Amount, Comparison
from private_channels import user_id
from private_clients import Socket, for_each

ROWS = ("find", "online")
ACCOUNTS = 100_000
QUICK_ACCOUNTS = 10_000
FEW_ACCOUNTS = 1000
PAGE = 20
SYLLABLES = [consonant + vowel for consonant in "bdfgklmnprst" for vowel in "aeiöu"]
# In both nodes, each query has as many results as the number says.
QUERIES = {"letter": ("m", PAGE), "surname": ("quintero", PAGE), "two words": ("quintero z7", 1), "nobody": ("xq", 0)}
CALLS = 200  # of each query and node in a round
POLL_SECONDS = 30  # as the web UI
QUIET_SECONDS = 5
POLLED = 50  # people on one screen


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "people", ROWS)
    group.add_argument("--found-among", type=int, metavar="N",
                       help=f"accounts, to compare with {FEW_ACCOUNTS} ({ACCOUNTS}); --people are online")


def account(number: int, count: int) -> Result:
    """PAGE accounts, spread over the ids, are called Quintero."""
    chance = random.Random(number)
    first, last = ("".join(chance.choices(SYLLABLES, k=size)).title() for size in (2, 3))
    step = count // PAGE
    name = f"Z{number // step}a Quintero" if number % step == 0 and number < step * PAGE else f"{first} {last}"
    return {"userId": f"{first.lower().replace('ö', 'o')}{number}", "displayName": name}


async def time_ms(socket: Socket, query: str, expected: int) -> float:
    begin = time.perf_counter()
    users = (await socket.call("ListUsers", {"query": query, "limit": PAGE})).get("users", [])
    if len(users) != expected:
        raise Failure(f'"{query}" found {len(users)} accounts, not {expected}')
    return (socket.replied_at - begin) * 1000


async def fill(node: Node, count: int) -> Socket:
    await node.populate(0, [])
    admin = await node.connect(-1)
    await for_each(range(count), lambda number: admin.call("CreateUser", account(number, count)))
    await node.start_anew()
    return await node.connect(-1)


async def poll(sockets: list[Socket], seconds: float) -> None:
    """Each person asks once in POLL_SECONDS, at evenly spread times."""
    async def ask(socket: Socket) -> None:
        asked = [user_id(person) for person in random.sample(range(len(sockets)), POLLED)]
        if (await socket.call("GetOnline", {"userIds": asked}))["userIds"] != asked:
            raise Failure("a connected person is not online")

    begin = time.monotonic()
    calls = []
    for number in range(int(len(sockets) * seconds / POLL_SECONDS)):
        await asyncio.sleep(max(0, begin + number * POLL_SECONDS / len(sockets) - time.monotonic()))
        calls.append(asyncio.create_task(ask(sockets[number % len(sockets)])))
    await asyncio.gather(*calls)


async def percent_of_core(team: Node, activity: Awaitable[None]) -> float:
    """What all nodes together use meanwhile."""
    begin, before_us = time.monotonic(), team.cpu_us()
    await activity
    return (team.cpu_us() - before_us) / 1e4 / (time.monotonic() - begin)


class Section(goals.Section):
    @contextlib.contextmanager
    def running(self, name: str, nodes: int = 1) -> Iterator[Node]:
        node = Node(self.folder / name, self.daemon, self.arguments, nodes)
        try:
            node.start()
            yield node
        finally:
            node.disconnect()
            (node.cluster.stop if self.arguments.keep else node.cluster.remove)()

    async def find(self, count: int) -> list[Result]:
        with self.running("few") as few, self.running("many") as many:
            sockets = [await fill(few, FEW_ACCOUNTS), await fill(many, count)]
            first = [await time_ms(socket, *QUERIES["nobody"]) for socket in sockets]

            async def measure(query: str, expected: int) -> list[float]:
                return await medians(lambda case: time_ms(sockets[case], query, expected), CALLS)

            return [{"firstMs": first[1], **{name: await measure(*each) for name, each in QUERIES.items()}}
                    for _ in range(self.arguments.rounds)]

    async def online(self) -> list[Result]:
        seconds = QUIET_SECONDS if self.arguments.quick else POLL_SECONDS
        with self.running("online", 3) as team:
            await team.populate(self.arguments.people, [])

            async def connect(person: int) -> None:
                address = team.cluster.http_address(person % 3)
                team.sockets.append(await private_clients.connect(address, team.tokens[person]))

            team.disconnect()
            await asyncio.sleep(SETTLE_SECONDS)
            empty = await percent_of_core(team, asyncio.sleep(QUIET_SECONDS))
            await for_each(range(self.arguments.people), connect)
            await asyncio.sleep(SETTLE_SECONDS)
            return [{"empty": empty, "idle": await percent_of_core(team, asyncio.sleep(seconds)) - empty,
                     "polling": await percent_of_core(team, poll(team.sockets, seconds)) - empty}
                    for _ in range(self.arguments.rounds)]

    def run(self, say: Callable[[str], None]) -> Result:
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        count = max(FEW_ACCOUNTS, self.arguments.found_among or (QUICK_ACCOUNTS if self.arguments.quick else ACCOUNTS))
        rows = {"find": lambda: asyncio.run(self.find(count)), "online": lambda: asyncio.run(self.online())}
        chosen = {row: rows[row] for row in ROWS if row in self.arguments.people_rows}
        return {"accounts": count, "people": self.arguments.people, **goals.run_rows("people", chosen, say)}


def compare(name: str) -> Comparison:
    return Comparison("find", f"{name}, ms", lambda run: (run[name][0], run[name][1]), 2, 3)


def title(document: Result) -> str:
    return (f"`find` compares {document['accounts']:,} accounts to {FEW_ACCOUNTS:,}, and `online` has "
            f"{document['people']:,} connected people")


REPORT = goals.Report("people", title, [
    *map(compare, QUERIES),
    Amount("find", "the first query after a start, ms", "firstMs", digits=0, is_once=True),
    Amount("online", "three nodes without clients, % of a core", "empty", is_once=True),
    Amount("online", "added by idle people, % of a core", "idle", 5),
    Amount("online", "added while all of them poll, % of a core", "polling", 5),
])
