"""The section `import`: how fast raftogramctl imports a Slack export, and what that costs the cluster's users."""

import argparse
import asyncio
import contextlib
import json
import pathlib
import re
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator

import accounts
import foreign
import goals
import slack_export
from accounts import Team
from clusters import Failure
from connection_clients import Result
from erasure import term_of
from goals import SETTLE_SECONDS, Amount, Comparison

ROWS = ("alone", "sends")
MESSAGES = 1_000_000
QUICK_MESSAGES = 100_000
IN_FLIGHT = (1, 16)
QUIET_SLICES = 3
BUSY_SLICES_MAX = 7
POLL_SECONDS = 0.02
MIB = 1 << 20


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "import", ROWS)
    group.add_argument("--imported-messages", type=int, metavar="N", help=f"of the export ({MESSAGES})")


def proc_number(pid: int, file: str, key: str) -> int:
    """0 once the process has ended."""
    found = re.search(rf"^{key}:\s*(\d+)", pathlib.Path(f"/proc/{pid}/{file}").read_text(), re.MULTILINE)
    return int(found[1]) if found else 0


def written_bytes(team: Team) -> int:
    return sum(proc_number(process.pid, "io", "write_bytes") for process in team.cluster.processes)


class Section(accounts.Section):
    def export(self, channels: int) -> pathlib.Path:
        path = self.folder / f"export-{channels}.zip"
        if not path.exists():
            slack_export.write(path, channels)
        return path

    @contextlib.contextmanager
    def importing(self, team: Team, export: pathlib.Path) -> Iterator[subprocess.Popen[bytes]]:
        token = team.cluster.folder / "token"
        token.touch(mode=0o600)
        token.write_text(team.tokens["session"])
        command = [str(self.build / "raftogramctl"), "import", "slack", str(export), "-roles", "admin", "-o", "json",
                   "-addr", team.cluster.addresses(team.leader), "-token-file", str(token)]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
            try:
                yield process
            finally:
                process.kill()

    async def whole(self, name: str, channels: int) -> Result:
        export, messages = self.export(channels), channels * slack_export.CHANNEL_MESSAGES
        async with self.team(name) as team:
            await asyncio.sleep(SETTLE_SECONDS)
            before, begin, peak_kib = written_bytes(team), time.monotonic(), 0
            with self.importing(team, export) as process:
                while process.poll() is None:
                    peak_kib = max(peak_kib, proc_number(process.pid, "status", "VmHWM"))
                    await asyncio.sleep(POLL_SECONDS)
                seconds = time.monotonic() - begin
                output = process.communicate()[0]
            if process.returncode != 0 or json.loads(output)["messages"] != messages:
                raise Failure(f"the import of {messages} messages ended with {process.returncode}: {output!r}")
            await asyncio.sleep(SETTLE_SECONDS)
            written = written_bytes(team) - before
        if not self.arguments.keep:
            team.cluster.remove()
        if written == 0:
            raise Failure("the file system does not count written bytes")
        return {"seconds": seconds, "rate": messages / seconds, "writtenMib": written / MIB, "peakMib": peak_kib / 1024}

    async def alone(self, channels: int) -> list[Result]:
        tenth = await self.whole("tenth", channels // 10)
        return [{"tenth": tenth, **await self.whole("whole", channels)}]

    async def slice(self, team: Team) -> Result:
        """The p99 of another person's sends, in ms."""
        return {f"on{in_flight}": (await team.send("jwt", in_flight, self.arguments.seconds,
                                                   self.arguments.size))["p99Us"] / 1000
                for in_flight in IN_FLIGHT}

    async def sends(self, channels: int) -> list[Result]:
        """Only slices that the import outlasts count."""
        export = self.export(channels)
        async with self.team("sends") as team:
            term = await term_of(team)
            quiet = [await self.slice(team) for _ in range(QUIET_SLICES)]
            slices: list[Result] = []
            with self.importing(team, export) as process:
                while process.poll() is None:
                    await asyncio.sleep(POLL_SECONDS)
                    if len(slices) < BUSY_SLICES_MAX:
                        measured = await self.slice(team)
                        slices += [measured] if process.poll() is None else []
            if process.returncode != 0:
                raise Failure(f"the import ended with {process.returncode}")
            if not slices:
                raise Failure("the import has ended before a measurement: raise --imported-messages")
            baseline = {key: statistics.median(each[key] for each in quiet) for key in quiet[0]}
            elections = await term_of(team) - term
            return [{"quiet": baseline, "importing": each, "elections": elections} for each in slices]

    def run(self, say: Callable[[str], None]) -> Result:
        wanted = self.arguments.imported_messages or (QUICK_MESSAGES if self.arguments.quick else MESSAGES)
        channels = 10 * max(1, wanted // slack_export.CHANNEL_MESSAGES // 10)
        rows = {"alone": lambda: asyncio.run(self.alone(channels)), "sends": lambda: asyncio.run(self.sends(channels))}
        if foreign.program() is None:
            say("import: sends needs h2load (Debian: nghttp2-client); left out")
            del rows["sends"]
        chosen = {row: measure for row, measure in rows.items() if row in self.arguments.import_rows}
        return {"messages": channels * slack_export.CHANNEL_MESSAGES, "channels": channels,
                **goals.run_rows("import", chosen, say)}


def to_tenth(text: str, key: str, goal: float) -> Comparison:
    return Comparison("alone", text, lambda run: (run["tenth"][key], run[key]), goal, 1)


def to_quiet(in_flight: int) -> Comparison:
    key = f"on{in_flight}"
    return Comparison("sends", f"{in_flight} in flight, p99 ms",
                      lambda run: (run["quiet"][key], run["importing"][key]), 3)


def title(document: Result) -> str:
    return (f"`alone` compares an import of {document['messages']:,} messages in {document['channels']:,} channels to "
            "one of a tenth, and `sends` compares other sends during it to those before it")


REPORT = goals.Report("import", title, [
    Amount("alone", "messages per second", "rate", 20_000, 0, relation="at least"),
    to_tenth("seconds", "seconds", 12),
    to_tenth("MiB written by the nodes", "writtenMib", 12),
    Amount("alone", "peak memory of raftogramctl, MiB", "peakMib", 200),
    to_tenth("the same, to a tenth", "peakMib", 1.25),
    *map(to_quiet, IN_FLIGHT),
    Amount("sends", "elections", "elections", 0, 0, is_once=True, relation="at most"),
])
