"""The section `accounts`: what session tokens, wrong passwords and many accounts cost. Each row starts clusters of its
own, and alternates between the two cases that it compares."""

import argparse
import asyncio
import contextlib
import pathlib
import re
import secrets
import statistics
import time
from collections.abc import AsyncIterator, Callable

import account_clients
import clusters
import foreign
import goals
from account_clients import Flood, connect
from clusters import Failure
from connection_clients import Result
from goals import SETTLE_SECONDS, alternating, run_rows

ROWS = ("token", "flood", "scale")
ACCOUNTS = 100_000
QUICK_ACCOUNTS = 2000
FEW_ACCOUNTS = 100
MEMORY_MIB = 512  # limits.memory, as by default
PASSWORD = "the right password"
TOKEN_IN_FLIGHT = (1, 64)
TOKEN_SLICES = 8  # of each credential in a round
FLOOD_IN_FLIGHT = (1, 16)
FLOOD_SECONDS_FACTOR = 3  # of --seconds: a p99 needs many sends
FLOOD_WARMUP_SECONDS = 0.3
PAGE = 20  # users; so many match with FEW_ACCOUNTS too
# The method, the request, how often it is timed in a round, and the users in its response.
CALLS: dict[str, tuple[str, Result, int, int]] = {
    "login": ("Accounts/Login", {"userId": "ann", "password": PASSWORD}, 20, 0),
    "list": ("Accounts/ListUsers", {"limit": PAGE}, 400, PAGE),
    "prefix": ("Accounts/ListUsers", {"limit": PAGE, "prefix": account_clients.FIRST_NAMES[0]}, 400, PAGE),
}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "accounts", ROWS)
    group.add_argument("--accounts", type=int, metavar="N", help=f"to compare with {FEW_ACCOUNTS} ({ACCOUNTS})")


def check_arguments(parser: argparse.ArgumentParser, arguments: argparse.Namespace) -> None:
    if arguments.accounts is None:
        arguments.accounts = QUICK_ACCOUNTS if arguments.quick else ACCOUNTS
    if not FEW_ACCOUNTS <= arguments.accounts <= 10_000_000:
        parser.error(f"--accounts: must be from {FEW_ACCOUNTS} to 10000000")


class Team:
    """A cluster whose admin is the account "ann". The JWT is that of "joe", who has no account."""

    def __init__(self, folder: pathlib.Path, daemon: str) -> None:
        folder.mkdir()
        self.code = secrets.token_urlsafe()
        (folder / "setup_code").touch(mode=0o600)
        (folder / "setup_code").write_text(self.code)
        self.tokens = {"jwt": account_clients.make_jwt(folder / "keys", "joe", "admin")}
        self.cluster = clusters.Raftogram(folder, daemon, settings=(
            f"limits: {{memory: {MEMORY_MIB}MiB, per_client: {{connections: 0}}}}\n"
            f"auth:\n  mode: required\n  jwt: {{keys_dir: {folder}/keys}}\n"
            f"  accounts: {{enabled: true, setup_code_file: {folder}/setup_code}}\n"
            '  roles: {admin: {channels: {"*": [read, send, create]}, cluster: [status, users]}}\n'))
        self.leader = 0

    @property
    def http_address(self) -> str:
        return self.cluster.http_address(self.leader)

    async def start(self) -> None:
        self.cluster.start()
        self.cluster.await_whole()
        self.leader = self.cluster.await_leader()
        async with connect(self.http_address) as connection:
            request = {"code": self.code, "userId": "ann", "password": PASSWORD}
            self.tokens["session"] = (await connection.call("Accounts/Register", request))["token"]
        async with connect(self.http_address, self.tokens["jwt"]) as connection:
            await connection.call("Messenger/CreateChannel", {"channelId": foreign.CHANNEL})

    async def send(self, credential: str, in_flight: int, seconds: float, size: int) -> Result:
        before = sum(self.cluster.cpu_seconds())
        result = await asyncio.to_thread(foreign.load, self.cluster.address(self.leader), "write", "raftogram",
                                         in_flight, seconds, size, token=self.tokens[credential])
        cpu_us = (sum(self.cluster.cpu_seconds()) - before) / result["outcomes"]["ok"] * 1e6
        return {"p50Us": result["latencyUs"]["p50"], "p99Us": result["latencyUs"]["p99"], "cpuUs": cpu_us}

    def peak_rss_bytes(self) -> int:
        """Of the leader, since its start."""
        status = pathlib.Path(f"/proc/{self.cluster.processes[self.leader].pid}/status").read_text()
        return int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) * 1024


class Section(goals.Section):
    @contextlib.asynccontextmanager
    async def team(self, name: str) -> AsyncIterator[Team]:
        team = Team(self.folder / name, self.daemon)
        try:
            await team.start()
            yield team
        finally:
            team.cluster.stop()

    async def token_round(self, team: Team, in_flight: int) -> Result:
        """Many short slices, since the speed of a shared machine drifts by more than the goal allows."""
        slices: dict[str, list[Result]] = {"jwt": [], "session": []}
        for number in range(TOKEN_SLICES):
            for credential in alternating(("jwt", "session"), number):
                slices[credential].append(
                    await team.send(credential, in_flight, self.arguments.seconds / 4, self.arguments.size))
        return {credential: {key: statistics.median(each[key] for each in found) for key in ("p50Us", "cpuUs")}
                for credential, found in slices.items()}

    async def token(self) -> list[Result]:
        async with self.team("token") as team:
            return [{f"on{in_flight}": await self.token_round(team, in_flight) for in_flight in TOKEN_IN_FLIGHT}
                    for _ in range(self.arguments.rounds)]

    async def flood_round(self, team: Team, number: int) -> Result:
        async def sends() -> Result:
            seconds = FLOOD_SECONDS_FACTOR * self.arguments.seconds
            return {f"on{in_flight}": await team.send("session", in_flight, seconds, self.arguments.size)
                    for in_flight in FLOOD_IN_FLIGHT}

        result: Result = {}
        for case in alternating(("quiet", "flooded"), number):
            if case == "quiet":
                result[case] = await sends()
                continue
            flood, begin = Flood(team.http_address), time.monotonic()
            async with flood.running():
                await asyncio.sleep(FLOOD_WARMUP_SECONDS)
                result[case] = await sends()
                result["hashes"] = flood.counts["unauthenticated"] / (time.monotonic() - begin)
                result["refusals"] = flood.counts["resource_exhausted"] / (time.monotonic() - begin)
        return {**result, "peakRssBytes": team.peak_rss_bytes()}

    async def flood(self) -> list[Result]:
        async with self.team("flood") as team:
            return [await self.flood_round(team, number) for number in range(self.arguments.rounds)]

    @staticmethod
    async def time_calls(few: Team, many: Team, name: str) -> Result:
        """The median time of one of CALLS on each cluster, call by call in turn."""
        method, request, count, users = CALLS[name]
        times: dict[str, list[float]] = {"few": [], "many": []}
        async with (connect(few.http_address, few.tokens["session"]) as to_few,
                    connect(many.http_address, many.tokens["session"]) as to_many):
            for number in range(count):
                for case, connection in alternating((("few", to_few), ("many", to_many)), number):
                    begin = time.perf_counter()
                    response = await connection.call(method, request)
                    times[case].append((time.perf_counter() - begin) * 1e6)
                    if len(response.get("users", [])) != users:
                        raise Failure(f"{method} did not return {users} users")
        return {case: statistics.median(found) for case, found in times.items()}

    async def scale(self) -> list[Result]:
        async with self.team("few") as few, self.team("many") as many:
            for team, count in ((few, FEW_ACCOUNTS), (many, self.arguments.accounts)):
                await account_clients.create_bots(team.http_address, team.tokens["session"], count - 1)
            await asyncio.sleep(SETTLE_SECONDS)
            return [{name: await self.time_calls(few, many, name) for name in CALLS}
                    for _ in range(self.arguments.rounds)]

    def run(self, say: Callable[[str], None]) -> Result:
        rows = {"token": lambda: asyncio.run(self.token()), "flood": lambda: asyncio.run(self.flood())}
        if foreign.program() is None:
            say("accounts: token and flood need h2load (Debian: nghttp2-client); left out")
            rows = {}
        rows["scale"] = lambda: asyncio.run(self.scale())
        chosen = {row: measure for row, measure in rows.items() if row in self.arguments.accounts_rows}
        return {"accounts": self.arguments.accounts, **run_rows("accounts", chosen, say)}
