"""The section `browser`: switching channels in the web UI, with many conversations and with few."""

import argparse
import json
import os
import pathlib
import shutil
import subprocess
from collections.abc import Callable

import goals
from clusters import Failure
from connection_clients import Result
from goals import Comparison

ROOT = pathlib.Path(__file__).resolve().parents[2]
FEW = 50
MANY = 500
ROUND_SECONDS_MAX = 600


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("the section browser")
    group.add_argument("--sidebar-conversations", type=int, default=MANY, metavar="N",
                       help=f"of one account, to compare with {FEW} ({MANY})")


class Section(goals.Section):
    def run(self, say: Callable[[str], None]) -> Result:
        node = shutil.which(ROOT / "build-tools/bin/node") or "node"
        rounds, many = self.arguments.rounds, self.arguments.sidebar_conversations
        say(f"browser: {rounds} rounds with {FEW} and {many} conversations")
        try:
            done = subprocess.run([node, ROOT / "tests/e2e/figures/switching.mjs", *map(str, (rounds, FEW, many))],
                                  env={**os.environ, "RAFTOGRAM_BUILD": str(self.build)}, stdout=subprocess.PIPE,
                                  timeout=ROUND_SECONDS_MAX * rounds, check=True)
        except (OSError, subprocess.SubprocessError) as error:
            raise Failure(str(error)) from error
        return {"conversations": many, "rows": json.loads(done.stdout), "failures": []}


def compare(row: str, text: str, key: str, goal: float | None) -> Comparison:
    return Comparison(row, text, lambda run: (run["few"][key], run["many"][key]), goal, 1)


def title(document: Result) -> str:
    return f"One switch of channels with {document['conversations']:,} conversations, compared to {FEW}"


METRICS = [("CPU time of the main thread, ms", "mainThreadMs", 1.5),
           ("CPU time of the tab's process, ms", "processMs", 1.5),
           ("until the messages show, ms", "shownMs", None)]
REPORT = goals.Report("browser", title, [
    *(compare(row, *metric) for row in ("read", "unread") for metric in METRICS),
    compare("links", "CPU time of the main thread with 50 ticket patterns, compared to none, ms", "mainThreadMs", 1.1)])
