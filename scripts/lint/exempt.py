"""Reads exempt.txt, the list of files that predate the linters, and checks that it has not grown."""

import shutil
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

LIST = Path("scripts/lint/exempt.txt")


class Entry(NamedTuple):
    line: int
    path: Path
    origin: Path  # its path in the baseline commit


class ExemptList(NamedTuple):
    baseline: str
    entries: list[Entry]


def parse(text: str) -> ExemptList:
    baseline = ""
    entries = []
    for number, line in enumerate(text.splitlines(), 1):
        if line.startswith("baseline "):
            baseline = line.removeprefix("baseline ")
        elif line and not line.startswith("#"):
            path, _, origin = line.partition(" <- ")
            entries.append(Entry(number, Path(path), Path(origin or path)))
    return ExemptList(baseline, entries)


def git(*arguments: str) -> str:
    result = subprocess.run(["git", *arguments], check=False, capture_output=True, text=True)
    if result.returncode != 0:
        sys.exit(f"lint: cannot check {LIST} against history: git {' '.join(arguments)}: {result.stderr.strip()}")
    return result.stdout


def has_history(baseline: str) -> bool:
    if not Path(".git").exists() or not shutil.which("git"):
        return False
    if git("rev-parse", "--is-shallow-repository").strip() != "false":
        return False
    # A repository that was made from a source archive lacks the baseline commit.
    return git("rev-list", "--ignore-missing", "--max-count=1", baseline) != ""


def check_against_tree(exempt: ExemptList) -> list[str]:
    errors = []
    origins = set()
    for line, path, origin in exempt.entries:
        if not path.is_file():
            errors.append(f"{LIST}:{line}: {path} no longer exists. If it was deleted, remove this line. "
                          f"If it was moved, write: NEW_PATH <- {origin}")
        elif origin in origins:
            errors.append(f"{LIST}:{line}: {origin} is listed twice; only one file can inherit its exemption")
        elif origin != path and origin.exists():
            errors.append(f"{LIST}:{line}: {origin} still exists, so {path} is a new file; remove this line")
        origins.add(origin)
    return errors


def check_against_history(exempt: ExemptList) -> list[str]:
    """Each entry must be in the baseline commit and in every committed version of the list."""
    errors = []
    files = git("ls-tree", "-r", "-z", "--name-only", exempt.baseline).split("\0")
    allowed = {Path(name) for name in files}
    for commit in git("log", "--format=%H", "--diff-filter=AM", "--", str(LIST)).split():
        allowed &= {entry.origin for entry in parse(git("show", f"{commit}:{LIST}")).entries}
    for line, _, origin in exempt.entries:
        if origin not in allowed:
            errors.append(f"{LIST}:{line}: the list never grows, and {origin} did not exist at {exempt.baseline[:7]} "
                          "or has been taken off the list since; remove this line")
    return errors
