"""The section `previews`: the size and CPU time of those of images, and those of links beside a slow site."""

import json
import os
import pathlib
import shutil
import subprocess
from collections.abc import Callable

import goals
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison

ROOT = pathlib.Path(__file__).resolve().parents[2]
ROUND_SECONDS_MAX = 300


class Section(goals.Section):
    def measure(self, script: str) -> list[Result]:
        node = shutil.which(ROOT / "build-tools/bin/node") or "node"
        rounds = self.arguments.rounds
        try:
            done = subprocess.run([node, ROOT / "tests/e2e/figures" / script, str(rounds)],
                                  env={**os.environ, "RAFTOGRAM_BUILD": str(self.build)}, stdout=subprocess.PIPE,
                                  timeout=ROUND_SECONDS_MAX * rounds, check=True)
        except subprocess.SubprocessError as error:
            raise Failure(str(error)) from error
        return list(json.loads(done.stdout))

    def run(self, say: Callable[[str], None]) -> Result:
        return goals.run_rows("previews", {"photos": lambda: self.measure("previews.mjs"),
                                           "links": lambda: self.measure("slow_site.mjs")}, say)


REPORT = goals.Report("previews", lambda _: "Twelve 12-megapixel photos at preview=800 beside vipsthumbnail; links", [
    Comparison("photos", "CPU time of node and decoders, ms", lambda run: (run["vipsMs"], run["previewsMs"]), 1, 0),
    Amount("photos", "size, kB", "kilobytes", 1500),
    Amount("photos", "CPU time for twelve images of one pixel, ms", "startsMs"),
    Comparison("links", "a link's preview while 50 people ask for a slow site, p50 ms",
               lambda run: (run["aloneMs"], run["besideMs"]), 1.2, 1),
])
