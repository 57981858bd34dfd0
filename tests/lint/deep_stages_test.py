"""Checks which deep stages CI chooses, with a simulated clock and in a tiny repository. Run by ./do test lint."""

import contextlib
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "scripts"), str(ROOT / "scripts/lint")]
from deep_stages import END_SECONDS, QUICK_SECONDS, SHARED_SECONDS, STAGES, Run  # noqa: E402
from sources import find_files  # noqa: E402

FIXED_SECONDS = 750  # setup, build, static checks and quick tests, in the table's units
WEBKIT_SECONDS = 100  # it mostly waits for its slow link, so a slow machine adds little
NAMES = [stage.name for stage in STAGES]
with contextlib.chdir(ROOT):
    EVERYTHING = [str(path) for path in find_files()]


class Machine:
    """Takes as long as the table says, times `slowness` and `error`. clang-tidy takes all the time that it gets."""

    def __init__(self, changed, commits, slowness=1, error=1):
        self.now = slowness * FIXED_SECONDS + WEBKIT_SECONDS
        self.factor = slowness * error
        self.ran = []
        self.provided = set()
        run = Run(slowness, lambda: END_SECONDS - self.now, self.do)
        with contextlib.chdir(ROOT):
            run.all(changed, commits)
        self.outcomes = {result.name.partition(" (")[0]: result.outcome for result in run.results}

    def do(self, arguments):
        if arguments[0] == "lint":
            self.now += int(arguments[2].removeprefix("--tidy-seconds="))
            return "passed"
        stage = STAGES[NAMES.index(" ".join(arguments[1:]))]
        missing = set(stage.needs.split()) - self.provided
        self.now += self.factor * (stage.seconds + sum(SHARED_SECONDS[need] for need in missing))
        self.provided |= missing
        self.ran.append(stage.name)
        return "passed"


class Choice(unittest.TestCase):
    def test_the_table_has_every_step_and_every_shard(self):
        steps = subprocess.run(["bash", "-c", 'source scripts/stages.sh; echo "${REST_STEPS[@]}"'], cwd=ROOT,
                               capture_output=True, text=True, check=True).stdout.split()
        always = re.findall(r"^\./do test (\w+)$", (ROOT / ".ci/run").read_text(), flags=re.MULTILINE)
        self.assertEqual(always, ["webkit"])
        steps.remove("webkit")
        expected = []
        for step in steps:
            count = sum(name.startswith(f"{step} --shard ") for name in NAMES)
            expected += [f"{step} --shard {n + 1}/{count}" for n in range(count)] or [step]
        self.assertCountEqual(NAMES, expected)

    def test_each_pattern_names_files_that_exist(self):
        for stage in STAGES:
            for pattern in re.split(r"\|(?![^(]*\))", stage.paths):
                self.assertTrue(any(re.match(pattern, path) for path in EVERYTHING), f"{stage.name}: {pattern}")

    def test_every_stage_has_its_turn_on_a_slow_machine_whatever_has_changed(self):
        for changed in [EVERYTHING, ["node/raft/gone.c"], []]:
            firsts = [Machine(changed, 1000 + n, slowness=2).ran[0] for n in range(len(STAGES))]
            self.assertCountEqual(firsts, NAMES, "split the stage that is missing")

    def test_a_run_ends_in_time_and_names_what_it_left_out(self):
        for slowness in [1, 1.5, 2, 3]:
            for commits in range(len(STAGES)):
                machine = Machine(EVERYTHING, commits, slowness)
                self.assertLessEqual(machine.now, END_SECONDS)
                self.assertRegex(machine.outcomes["clang-tidy"], "^INCOMPLETE")
                for name in NAMES:
                    self.assertRegex(machine.outcomes[name], "^passed$" if name in machine.ran else "^NOT RUN: only")

    def test_the_time_that_warm_caches_save_goes_to_further_stages(self):
        self.assertLess(len(Machine([], 0).ran), len(STAGES))
        self.assertCountEqual(Machine([], 0, error=0.35).ran, NAMES)

    def test_changed_stages_come_right_after_the_one_whose_turn_it_is(self):
        ran = Machine(["debian/rules", "clients/go/go.mod"], NAMES.index("mutants")).ran
        self.assertEqual(ran[:4], ["mutants", "clients:long", "package", "compat"])


class Repository(unittest.TestCase):
    """Its ./do records its arguments, skips hosts, and fails the stage that $FAILING names."""

    DO = """#!/bin/sh
echo "$*" >>calls
[ "$2" != hosts ] || echo '3 s  hosts (SKIPPED: no boot)' >build/step_times
[ "$2" != "$FAILING" ]
"""

    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.env = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        (self.root / "build").mkdir()
        (self.root / "do").write_text(self.DO)
        (self.root / "do").chmod(0o755)
        self.git("init")
        for hour, name in [(1, "old.c"), (10, "first.h"), (11, "gone.c"), (12, "last.c")]:
            (self.root / name).touch()
            self.env["GIT_COMMITTER_DATE"] = f"2020-01-01T{hour:02}:00:00Z"
            self.git("add", name)
            self.git("-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "-m", name)
        (self.root / "gone.c").unlink()

    def git(self, *arguments):
        subprocess.run(["git", *arguments], cwd=self.root, env=self.env, capture_output=True, check=True)

    def run_stages(self, spent, code=0, failing=""):
        (self.root / "calls").write_text("")
        (self.root / "build/quick_times").write_text(f"  {QUICK_SECONDS} s  unit\n  {QUICK_SECONDS} s  e2e:quick\n")
        (self.root / "build/step_times").write_text("  1 s  webkit\n")
        result = subprocess.run([sys.executable, "-B", ROOT / "scripts/deep_stages.py", str(spent),
                                 "build/quick_times"], cwd=self.root,
                                env=self.env | {"FAILING": failing}, capture_output=True, text=True, check=False)
        self.assertEqual((result.returncode, result.stderr), (code, ""))
        return result.stdout, (self.root / "calls").read_text().splitlines()

    def test_history_chooses_the_turn_and_the_files_for_clang_tidy(self):
        output, calls = self.run_stages(0)
        self.assertEqual(calls[0], f"test {NAMES[4]}")
        self.assertRegex(calls[1], r"^lint --tidy-only --tidy-seconds=\d+ last.c first.h$")
        self.assertIn("multiplied by 2.00\n", output)

    def test_a_skipped_stage_has_not_passed(self):
        output, _ = self.run_stages(0)
        self.assertEqual(re.findall(r"(\w+) \(.*\): SKIPPED: no boot", output), ["hosts"])

    def test_a_failure_ends_the_run(self):
        output, calls = self.run_stages(0, code=1, failing="--tidy-only")
        self.assertEqual(len(calls), 2)
        self.assertEqual(output.count("NOT RUN: an earlier stage has failed"), len(STAGES) - 1)

    def test_nothing_starts_when_the_time_is_up(self):
        output, calls = self.run_stages(END_SECONDS)
        self.assertEqual(calls, [])
        self.assertEqual(output.count("NOT RUN: only 0 s were left"), len(STAGES) + 1)


if __name__ == "__main__":
    unittest.main()
