#!/usr/bin/env python3
"""Breaks the node on purpose, one patch of tests/sim/mutants/ at a time, and expects a simulator to notice.
What a simulator would not notice, it does not test.

A patch begins with a line for each simulator that must catch it:

    # caught by: raftogram-sim --seed 17

The search starts at that seed, so it takes one run until a change to the node makes the seed take another
course. A bug that no simulator can see, because other code hides it, names a unit test instead:

    # caught by: snapshot_test test_a_complete_transfer_survives_a_power_cut

A mutant that is not caught fails the run, and so does a patch that no longer applies.

Only the patched files are compiled; everything else comes from the build directory."""

import argparse
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
# The limits of a search. A patch may raise them with a --runs of its own.
SIMULATORS = {"raftogram-core-sim": ["--runs", "60000"], "raftogram-sim": ["--no-trace", "--runs", "8000"]}
SEARCH_SECONDS_MAX = 1200
CAUGHT_BY = "# caught by: "
BY_SEED = re.compile(rf"({'|'.join(SIMULATORS)}) (.*)--seed (\d+)")
BY_TEST = re.compile(r"(\w+_test) (test_\w+)")


class Mutant(NamedTuple):
    patch: Path
    program: str
    options: str  # of a simulator, or the name of the unit test
    seed: int | None  # None for a unit test

    def line(self) -> str:
        return f"{CAUGHT_BY}{self.program} {self.options}--seed {self.seed}\n"


class Failure(Exception):
    pass


def run(command: list[str | Path], cwd: Path) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(command, cwd=cwd, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace", timeout=SEARCH_SECONDS_MAX,
                              check=False)
    except subprocess.TimeoutExpired:
        raise Failure(f"no result after {SEARCH_SECONDS_MAX} s") from None


def succeed(command: list[str | Path], cwd: Path, complaint: str) -> str:
    result = run(command, cwd)
    if result.returncode != 0:
        raise Failure(f"{complaint}:\n{result.stdout}")
    return result.stdout


@cache
def build_commands(build: Path, program: str) -> list[list[str]]:
    """The last one links the program."""
    lines = succeed(["ninja", "-t", "commands", program], build, "ninja failed").splitlines()
    return [shlex.split(line.removeprefix(": && ").removesuffix(" && :")) for line in lines]


def apply_patch(patch: Path, work: Path) -> set[str]:
    """Patches copies of the sources, and returns their paths."""
    sources = set(re.findall(r"^\+\+\+ b/(\S+)", patch.read_text(), re.MULTILINE))
    for source in sources:
        (work / source).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / source, work / source)
    succeed(["patch", "-s", "-p1", "-i", patch], work, "the code has changed; make the patch anew")
    return sources


def check_patches(mutants: list[Mutant]) -> int:
    patches = sorted({mutant.patch for mutant in mutants})
    failed = 0
    for patch in patches:
        try:
            with tempfile.TemporaryDirectory() as work:
                apply_patch(patch, Path(work))
        except (Failure, OSError) as error:
            print(f"FAILED  {patch.relative_to(ROOT)}: {error}")
            failed += 1
    print(f"{len(patches) - failed} of {len(patches)} patches apply")
    return 1 if failed else 0


def build_mutant(mutant: Mutant, build: Path, work: Path) -> Path:
    commands = build_commands(build, mutant.program)
    sources = apply_patch(mutant.patch, work)
    linker, *link = commands[-1]
    for source in sources:
        command = next((command for command in commands if command[-1].endswith(f"/{source}")), None)
        if command is None:
            raise Failure(f"{source} is not a source file of {mutant.program}")
        patched = work / f"{source}.o"
        succeed([*command[:command.index("-MD")], "-O0", "-g0", "-w", "-iquote", (ROOT / source).parent,
                 "-c", work / source, "-o", patched], build, "it does not compile")
        # In front of the libraries, it also takes the place of their member.
        link = [str(patched), *(word for word in link if word != command[command.index("-o") + 1])]
    link[link.index("-o") + 1] = str(work / "mutant")
    succeed([linker, "-s", *link], build, "it does not link")
    return work / "mutant"


def catch_by_seed(mutant: Mutant, program: Path, build: Path) -> int:
    options = [*SIMULATORS[mutant.program], *mutant.options.split()]
    result = run([program, *options, "--seed", str(mutant.seed)], build)
    seeds = re.findall(r"\bseed (\d+)", result.stdout)
    if result.returncode == 0 or not seeds:
        raise Failure(f"not caught (exit code {result.returncode}): {result.stdout[-200:].strip()}")
    succeed([build / mutant.program, *options, "--seed", seeds[-1], "--runs", "1"], build,
            "the seed fails without the defect too")
    return int(seeds[-1])


def catch_by_test(mutant: Mutant, program: Path, build: Path) -> None:
    result = run([program], build)
    if f"[  FAILED  ] {mutant.options}" not in result.stdout.splitlines():
        raise Failure(f"not caught: {mutant.options} did not fail (exit code {result.returncode})")
    succeed([build / mutant.program], build, "the test fails without the defect too")


def catch(mutant: Mutant, build: Path) -> int | None:
    """Returns the seed that shows the defect, or None if a unit test does."""
    with tempfile.TemporaryDirectory() as work:
        program = build_mutant(mutant, build, Path(work))
        if mutant.seed is not None:
            return catch_by_seed(mutant, program, build)
        catch_by_test(mutant, program, build)
        return None


def read_patch(patch: Path) -> list[Mutant]:
    mutants = []
    for line in patch.read_text().splitlines():
        if not line.startswith(CAUGHT_BY):
            break
        catcher = line.removeprefix(CAUGHT_BY)
        if match := BY_SEED.fullmatch(catcher):
            mutants.append(Mutant(patch, match[1], match[2], int(match[3])))
        elif match := BY_TEST.fullmatch(catcher):
            mutants.append(Mutant(patch, match[1], match[2], None))
        else:
            sys.exit(f"{patch}: '{catcher}' is neither a simulator with a seed nor a unit test")
    if not mutants:
        sys.exit(f"{patch} must begin with '{CAUGHT_BY}{'|'.join(SIMULATORS)} --seed N'")
    return mutants


def read_mutants(names: list[str]) -> list[Mutant]:
    patches = {patch.stem: patch for patch in sorted((ROOT / "tests/sim/mutants").rglob("*.patch"))}
    for name in names:
        if name not in patches:
            sys.exit(f"there is no {name}.patch in tests/sim/mutants/")
    return [mutant for name in names or patches for mutant in read_patch(patches[name])]


def main() -> int:
    parser = argparse.ArgumentParser(prog="./do sim --mutants", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--record", action="store_true", help="write the seeds that were found into the patches")
    parser.add_argument("--check", action="store_true", help="only check that the patches apply")
    parser.add_argument("names", metavar="NAME", nargs="*", help="only these patches")
    arguments = parser.parse_args()
    mutants = read_mutants(arguments.names)
    if arguments.check:
        return check_patches(mutants)
    if tests := sorted({mutant.program for mutant in mutants if mutant.seed is None}):
        subprocess.run(["ninja", "-C", arguments.build, *tests], check=True)
    failed = searched = 0
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        searches = [pool.submit(catch, mutant, arguments.build.resolve()) for mutant in mutants]
        for mutant, search in zip(mutants, searches, strict=True):
            title = f"{mutant.patch.stem}, {mutant.program}"
            try:
                seed = search.result()
            except (Failure, OSError) as error:
                print(f"FAILED  {title}: {error}", flush=True)
                failed += 1
                continue
            if seed is None or mutant.seed is None:
                print(f"caught  {title}: {mutant.options}", flush=True)
                continue
            print(f"caught  {title}: seed {seed}, run {seed - mutant.seed + 1}", flush=True)
            if seed != mutant.seed and arguments.record:
                found = mutant._replace(seed=seed)
                mutant.patch.write_text(mutant.patch.read_text().replace(mutant.line(), found.line()))
            elif seed != mutant.seed:
                searched += 1
    print(f"{len(mutants) - failed} of {len(mutants)} caught")
    if searched:
        print(f"{searched} needed a search; `./do sim --mutants --record` saves that time in later runs")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
