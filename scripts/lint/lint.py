"""Runs the linters on every file that is not listed in scripts/lint/exempt.txt, and the type checkers
on those of them that are not tests. Paths are relative to the root of the repository."""

import argparse
import math
import os
import sys
import tempfile
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import checkers
import exempt
import sources


def plan_jobs(files: list[Path], exempt_files: set[Path], build: Path, scratch: Path) -> list[checkers.Job]:
    linted: dict[str | None, list[Path]] = defaultdict(list)
    typed: dict[str | None, list[Path]] = defaultdict(list)
    for file in files:
        language = sources.language(file)
        linted[language].append(file)
        if not sources.is_test(file):
            typed[language].append(file)
    return [
        *checkers.tsc(typed["javascript"], exempt_files),
        *checkers.mypy(typed["python"], exempt_files, scratch),
        *checkers.eslint(linted["javascript"]),
        *checkers.prettier(linted["javascript"]),
        *checkers.ruff(linted["python"]),
        *checkers.shellcheck(linted["shell"]),
        *checkers.gofmt(linted["go"]),
        *checkers.go_vet(linted["go"]),
        *checkers.clang_tidy(linted["c"], exempt_files, build, scratch),
    ]


def check_list(exempt_list: exempt.ExemptList) -> list[str]:
    errors = exempt.check_against_tree(exempt_list)
    if exempt.has_history(exempt_list.baseline):
        return errors + exempt.check_against_history(exempt_list)
    print(f"lint: no git history here, so it is not checked that {exempt.LIST} has not grown")
    return errors


def format_javascript(files: list[Path]) -> int:
    jobs = checkers.prettier([file for file in files if sources.language(file) == "javascript"], rewrites=True)
    findings = "".join(job.run() for job in jobs)
    print(findings, end="")
    return 1 if findings else 0


def parse_shard(text: str) -> slice:
    number, count = map(int, text.split("/"))
    if not 1 <= number <= count:
        raise ValueError
    return slice(number - 1, None, count)


def run_in_time(job: checkers.Job, tidy_end: float) -> str | None:
    """Returns the findings, or None if it is too late to start clang-tidy."""
    return None if job.tool == "clang-tidy" and time.monotonic() >= tidy_end else job.run()


def main() -> int:
    parser = argparse.ArgumentParser(prog="./do lint", description=__doc__)
    parser.add_argument("--build", type=Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--format", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--tidy-only", action="store_true", help="run only clang-tidy")
    parser.add_argument("--tidy-max", type=int, metavar="N",
                        help="run clang-tidy on only the first N files that have not passed before")
    parser.add_argument("--tidy-seconds", type=int, default=math.inf, metavar="S",
                        help="start clang-tidy on no further file after this time")
    parser.add_argument("--shard", type=parse_shard, default=slice(None), metavar="K/N",
                        help="check only every Nth file, from the Kth on")
    parser.add_argument("files", metavar="FILE", nargs="*", help="check only these files")
    arguments = parser.parse_args()
    tidy_end = time.monotonic() + arguments.tidy_seconds
    named = [Path(os.path.relpath(name)) for name in arguments.files]
    for file in named:
        if not file.is_file():
            parser.error(f"{file} is not a file; paths are relative to {Path.cwd()}")

    exempt_list = exempt.parse(exempt.LIST.read_text())
    exempt_files = {entry.path for entry in exempt_list.entries}
    failed = set()
    has_list = not (arguments.tidy_only or arguments.format) and (not named or exempt.LIST in named)
    if has_list and (errors := check_list(exempt_list)):
        print(*errors, sep="\n")
        failed.add(exempt.LIST.name)

    candidates = [file for file in named or sources.find_files()
                  if sources.language(file) and not sources.is_skipped(file)]
    if arguments.tidy_only:
        candidates = [file for file in candidates if sources.language(file) == "c"]
    if arguments.tidy_max == 0:
        candidates = [file for file in candidates if sources.language(file) != "c"]
    candidates = candidates[arguments.shard]
    files = [file for file in candidates if file not in exempt_files]
    if arguments.format:
        return format_javascript(files)
    with tempfile.TemporaryDirectory() as scratch, ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        jobs = plan_jobs(files, exempt_files, arguments.build, Path(scratch))
        if not arguments.tidy_only and arguments.shard.start in (None, 0):
            jobs = checkers.browser_support(named or [checkers.GUARDED]) + jobs
        tidy = [job for job in jobs if job.tool == "clang-tidy"]
        analyzed = len(tidy[:arguments.tidy_max])
        jobs = [job for job in jobs if job.tool != "clang-tidy"] + tidy[:analyzed]
        for job, findings in zip(jobs, pool.map(lambda job: run_in_time(job, tidy_end), jobs), strict=True):
            if findings is None:
                analyzed -= 1
            elif findings:
                print(f"--- {job.tool}\n{findings.rstrip()}", flush=True)
                failed.add(job.tool)

    left_out = len(tidy) - analyzed
    print(f"lint: {len(files) - left_out} files checked, {len(candidates) - len(files)} exempt; ", end="")
    if arguments.tidy_max == 0:
        print("clang-tidy did not run")
    elif left_out:
        print(f"clang-tidy ran on {analyzed}, and NOT on {left_out} more; ./do lint checks them")
    else:
        print(f"clang-tidy ran on {analyzed}, and the other C files had passed before")
    print(f"lint: failed: {', '.join(sorted(failed))}" if failed else "lint: passed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
