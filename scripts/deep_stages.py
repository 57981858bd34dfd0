"""The last part of .ci/run: as many steps of ./do test --rest as fit into CI's time.

A stage starts only if it is expected to end in time, and then always runs to its end. The number of commits says
whose turn it is to go first. The stages that the recent changes concern follow, and then the others."""

import argparse
import re
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

END_SECONDS = 42 * 60  # CI has 45 minutes. The rest is for second tries and wrong estimates.
RECENT_SECONDS = 4 * 3600  # CI does not know which commit it has tested last
TIDY_SHARE = 1 / 3  # of the time that is left after the first stage
STEP_TIMES = Path("build/step_times")  # of the latest ./do test


class Stage(NamedTuple):
    name: str  # the arguments of ./do test
    seconds: int
    needs: str  # keys of SHARED_SECONDS
    paths: str  # matches the start of the paths that concern it


# All costs are seconds on 2 cores of an AMD EPYC with empty caches. Correct them from the table that a run prints.
QUICK_SECONDS = 300  # ./do test after its build, which shows how much slower this machine is
# What is installed or built for the first stage that needs it.
SHARED_SECONDS = {"tools": 120, "clang": 20, "asan": 60, "release": 90, "predecessor": 30}
PROGRAMS = "node/|frontends/|ctl/|proto/"
STAGES = [
    Stage("chaos", 140, "tools", "tests/chaos/|node/(raft|driver|storage|store|peer|backups?|s3)/"),
    *(Stage(f"integration:long --shard {n}/3", 190, "tools", f"tests/integration/|{PROGRAMS}") for n in (1, 2, 3)),
    Stage("mutants", 100, "", "tests/sim/|node/(raft|driver|storage|store|chat)/"),
    Stage("compat", 160, "tools predecessor", "tests/compat/|proto/|node/(driver|storage|store|chat|peer|backups?)/"),
    Stage("asan", 220, "clang asan", "tests/(unit|lib|fuzz|sim)/|node/|frontends/"),
    Stage("integration_asan", 140, "tools clang asan", "node/|frontends/"),
    *(Stage(f"e2e:long --shard {n}/3", 300, "tools", "tests/e2e/|web/|frontends/http/") for n in (1, 2, 3)),
    Stage("clients:long", 130, "tools", "tests/clients/|clients/|examples/|proto/|web/raftogram"),
    Stage("tsan", 150, "clang", "node/(base|net|tls|h2|rpc|peer|fetch|search|dispatch)/|frontends/"),
    Stage("package", 150, "tools release", "tests/(archive|packages|release|source_archive)|debian/|release/|cmake/"),
    Stage("hosts", 210, "tools release predecessor", "tests/hosts/|release/|conf/|docs/(start|operate)/"),
    Stage("kubernetes", 80, "tools", "tests/kubernetes/|conf/|Containerfile|compose|docs/start/install"),
    Stage("lint:scripts", 40, "", r"tests/lint/|scripts/|do$|\.ci/"),
    *(Stage(f"lint:code --shard {n}/3", 230, "", r"\.clang-tidy") for n in (1, 2, 3)),
]


class Result(NamedTuple):
    name: str
    expected: float
    seconds: float
    outcome: str


def in_order(changed: list[str], commits: int) -> list[tuple[Stage, str]]:
    """Returns all stages, each with the reason for its place."""
    turn = commits % len(STAGES)
    first, *others = STAGES[turn:] + STAGES[:turn]
    concerned = [stage for stage in others if any(re.match(stage.paths, path) for path in changed)]
    return [(first, "its turn"),
            *((stage, "changed") for stage in concerned),
            *((stage, "unchanged") for stage in others if stage not in concerned)]


class Run:
    def __init__(self, slowness: float, seconds_left: Callable[[], float], do: Callable[[list[str]], str]) -> None:
        """`do` takes the arguments of ./do, and returns the outcome."""
        self.slowness = slowness
        self.seconds_left = seconds_left
        self.do = do
        self.provided: set[str] = set()
        self.results: list[Result] = []

    def has_failed(self) -> bool:
        return any(result.outcome == "FAILED" for result in self.results)

    def attempt(self, name: str, expected: float, arguments: list[str]) -> Result:
        left = self.seconds_left()
        if self.has_failed():
            return Result(name, expected, 0, "NOT RUN: an earlier stage has failed")
        if expected > left or left <= 0:
            return Result(name, expected, 0, f"NOT RUN: only {max(left, 0):.0f} s were left")
        outcome = self.do(arguments)
        return Result(name, expected, left - self.seconds_left(), outcome)

    def stage(self, stage: Stage, reason: str) -> None:
        missing = sorted(set(stage.needs.split()) - self.provided)
        expected = self.slowness * (stage.seconds + sum(SHARED_SECONDS[need] for need in missing))
        name = f"{stage.name} ({', '.join([reason, *(f'+{need}' for need in missing)])})"
        result = self.attempt(name, expected, ["test", *stage.name.split()])
        if result.outcome == "passed":
            self.provided.update(missing)
        self.results.append(result)

    def tidy(self, files: list[str]) -> None:
        seconds = max(0, int(self.seconds_left() * TIDY_SHARE))
        result = self.attempt(f"clang-tidy ({len(files)} changed files)", seconds,
                              ["lint", "--tidy-only", f"--tidy-seconds={seconds}", *files])
        if result.outcome == "passed" and result.seconds >= seconds:
            result = result._replace(outcome="INCOMPLETE: its output counts the files that it had no time for")
        self.results.append(result)

    def all(self, changed: list[str], commits: int) -> None:
        first, *others = in_order(changed, commits)
        self.stage(*first)
        if c_files := [path for path in changed if path.endswith((".c", ".h")) and Path(path).is_file()]:
            self.tidy(c_files)
        for stage, reason in others:
            self.stage(stage, reason)


def git(*arguments: str) -> str:
    return subprocess.run(["git", *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def recent_changes() -> list[str]:
    """Newest first."""
    since = int(git("log", "-1", "--format=%ct")) - RECENT_SECONDS
    paths = git("log", f"--max-age={since}", "--format=", "--name-only", "--no-renames", "-z").split("\0")
    return list(dict.fromkeys(filter(None, paths)))


def run_do(arguments: list[str]) -> str:
    STEP_TIMES.write_text("")
    if subprocess.run(["./do", *arguments], check=False).returncode != 0:
        return "FAILED"
    skipped = re.search(r"\((SKIPPED.*)\)", STEP_TIMES.read_text())
    return skipped[1] if skipped else "passed"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("spent", type=int, help="the seconds that CI has taken so far")
    parser.add_argument("quick_times", type=Path, help=f"a copy of {STEP_TIMES} after the quick tests")
    arguments = parser.parse_args()
    end = time.monotonic() + END_SECONDS - arguments.spent
    quick = sum(int(line.split()[0]) for line in arguments.quick_times.read_text().splitlines())
    run = Run(max(1, quick / QUICK_SECONDS), lambda: end - time.monotonic(), run_do)
    run.all(recent_changes(), int(git("rev-list", "--count", "HEAD")))
    print(f"==> ci: the deep stages. The quick tests took {quick} s, so costs were multiplied by {run.slowness:.2f}")
    print("expected     took")
    for name, expected, seconds, outcome in run.results:
        print(f"{expected:6.0f} s {seconds:6.0f} s  {name}: {outcome}")
    return 1 if run.has_failed() else 0


if __name__ == "__main__":
    sys.exit(main())
