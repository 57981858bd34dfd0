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
ROWS = ["first", "warm", "unchanged", "channel", "back", "full", "photos", "links"]
SECONDS_MAX = 900


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "phone", ROWS)
    group.add_argument("--phone-trace", action="store_true", help="list the requests and bytes of each round trip")


def output_of(build: pathlib.Path, script: str, *options: str) -> bytes:
    node = shutil.which(ROOT / "build-tools/bin/node") or "node"
    try:
        return subprocess.run([node, ROOT / "tests/e2e/figures" / script, *options],
                              env={**os.environ, "RAFTOGRAM_BUILD": str(build)}, stdout=subprocess.PIPE,
                              timeout=SECONDS_MAX, check=True).stdout
    except (OSError, subprocess.SubprocessError) as error:
        raise Failure(str(error)) from error


class Section(goals.Section):
    def measure(self, build: pathlib.Path) -> Result:
        rows = [row for row in self.arguments.phone_rows if row != "links"]
        if not rows:
            return {}
        output = output_of(build, "phone.mjs", *rows, *(["--trace"] if self.arguments.phone_trace else []))
        return {row: [result] for row, result in json.loads(output).items()}

    def run(self, say: Callable[[str], None]) -> Result:
        against = self.arguments.against
        if against and (against.name != "raftogram" or not against.with_name("raftogramctl").exists()):
            raise Failure("--against must name a file raftogram that has its raftogramctl beside it")
        say(f"phone: {' '.join(self.arguments.phone_rows)}")
        rows = self.measure(self.build)
        if "links" in self.arguments.phone_rows:
            rows["links"] = json.loads(output_of(self.build, "link_previews.mjs", str(self.arguments.rounds)))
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
    *(goals.Amount(row + suffix, text, key, None if suffix else goal, int(unit > 1), unit, relation="at most")
      for row, text, key, goal, unit in METRICS for suffix in ("", ", before")),
    goals.Comparison("links", "opening a channel with 50 link previews, compared to a plain one, ms",
                     lambda run: (run["plainMs"], run["previewsMs"]), 1.3, 0)])
