"""Finds the source files of a tree, with or without git, and tells their language."""

import os
import re
from pathlib import Path

EXTENSIONS = {
    ".c": "c", ".h": "c",
    ".go": "go",
    ".js": "javascript", ".mjs": "javascript", ".cjs": "javascript",
    ".py": "python",
    ".sh": "shell", ".bash": "shell",
}
INTERPRETERS = {"sh": "shell", "bash": "shell", "dash": "shell", "python": "python", "node": "javascript"}
SHEBANG = re.compile(r"#!\s*(?:\S*/env\s+(?:-S\s+)?)?(?:\S*/)?([a-z]+)")
SHEBANG_BYTES_MAX = 256
# Directories without sources of ours: what .gitignore names, the inputs of the fuzzers, and vendored libraries.
SKIPPED = re.compile(r"build[^/]*|clients/python/build|data|\.git|tests/fuzz/corpus|web/vendor"
                     r"|(.*/)?(node_modules|\.cache)")
# What ./do generate writes.
GENERATED = re.compile(r"clients/(go/(pb|phalanx)|python/src/raftogram/(v1|phalanx))/.*")
# The drivers in tests/clients/ are typed, because they show that the libraries' types can be used.
TESTS = re.compile(r"tests/(?!clients/drivers/).*|clients/[^/]+/tests?/.*")


def language(path: Path) -> str | None:
    if GENERATED.fullmatch(str(path)):
        return None
    if path.suffix in EXTENSIONS:
        return EXTENSIONS[path.suffix]
    with path.open("rb") as file:
        match = SHEBANG.match(file.readline(SHEBANG_BYTES_MAX).decode("latin-1"))
    return INTERPRETERS.get(match[1]) if match else None


def is_test(path: Path) -> bool:
    return TESTS.fullmatch(str(path)) is not None


def is_skipped(path: Path) -> bool:
    return any(SKIPPED.fullmatch(str(directory)) for directory in path.parents)


def find_files() -> list[Path]:
    """Returns the regular files below the working directory."""
    found: list[Path] = []
    for directory, subdirectories, names in os.walk("."):
        subdirectories[:] = [name for name in subdirectories if not SKIPPED.fullmatch(str(Path(directory, name)))]
        found += (Path(directory, name) for name in names)
    return sorted(path for path in found if path.is_file() and not path.is_symlink())
