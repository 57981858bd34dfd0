"""The section `phone`: the round trips and bytes of the web UI on the demo, at the size of a phone."""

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

ROOT = pathlib.Path(__file__).resolve().parents[2]
ROWS = ["first", "warm", "unchanged", "channel", "back", "full", "photos"]
SECONDS_MAX = 900


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "phone", ROWS)
    group.add_argument("--phone-trace", action="store_true", help="list the requests and bytes of each round trip")


class Section(goals.Section):
    def measure(self, build: pathlib.Path) -> Result:
        node = shutil.which(ROOT / "build-tools/bin/node") or "node"
        options = [*self.arguments.phone_rows, *(["--trace"] if self.arguments.phone_trace else [])]
        try:
            done = subprocess.run([node, ROOT / "tests/e2e/figures/phone.mjs", *options],
                                  env={**os.environ, "RAFTOGRAM_BUILD": str(build)}, stdout=subprocess.PIPE,
                                  timeout=SECONDS_MAX, check=True)
        except (OSError, subprocess.SubprocessError) as error:
            raise Failure(str(error)) from error
        return {row: [result] for row, result in json.loads(done.stdout).items()}

    def run(self, say: Callable[[str], None]) -> Result:
        against = self.arguments.against
        if against and (against.name != "raftogram" or not against.with_name("raftogramctl").exists()):
            raise Failure("--against must name a file raftogram that has its raftogramctl beside it")
        say(f"phone: {' '.join(self.arguments.phone_rows)}")
        rows = self.measure(self.build)
        if against:
            rows |= {f"{row}, before": runs for row, runs in self.measure(against.absolute().parent).items()}
        return {"rows": rows, "failures": []}


METRICS = [("warm", "round trips to a readable channel", "readable", 0, 1),
           ("warm", "round trips until it is current", "current", 4, 1),
           ("unchanged", "kB", "bytes", 30, 1000),
           ("full", "kB", "bytes", 30, 1000),
           ("first", "round trips until it is current", "current", 7, 1),
           ("back", "round trips to a readable channel", "readable", 0, 1),
           ("back", "kB", "bytes", 3, 1000),
           ("channel", "round trips to a readable channel", "readable", 1, 1),
           ("channel", "kB", "bytes", 25, 1000),
           ("photos", "kB of files, the first time", "firstBytes", 1500, 1000),
           ("photos", "kB of files, the second time", "secondBytes", 0, 1000)]
REPORT = goals.Report("phone", lambda _: "The web UI on a phone; round trips are serial, after TLS", [
    goals.Amount(row + suffix, text, key, None if suffix else goal, int(unit > 1), unit, relation="at most")
    for row, text, key, goal, unit in METRICS for suffix in ("", ", before")])
