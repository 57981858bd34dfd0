#!/usr/bin/env python3
"""Checks that raftogramctl calls only methods that exist.

    check_methods.py SOURCE_DIR

It names a method with a string, which the compiler cannot check. This finds such a string in every argument for a
parameter called `method` or `method_name`, and in every value assigned to a `method`.
Prints each name that is no rpc in proto/ and exits 1 if there is one. Begins with a test of itself.
"""

import pathlib
import re
import sys

RPC = re.compile(r"^\s*rpc (\w+)", re.MULTILINE)
TAKES_METHOD = re.compile(r"\b(\w+)\(([^()]*?)(?:const char \*method|method_name)[,)]")
ARGUMENT = r'(?:"[^"]*"|[^"(),;]|\((?:[^()]|\([^()]*\))*\))*'
STRING = re.compile(r'"([^"]*)"')


def named_methods(files: dict[str, str]) -> set[tuple[str, str]]:
    """Returns pairs of a path and a method that the file names."""
    shared = TAKES_METHOD.findall("".join(text for path, text in files.items() if path.endswith(".h")))
    found: set[tuple[str, str]] = set()
    for path, text in files.items():
        patterns = [r"\bmethod =([^,;}]*)"] + [
            rf"\b{function}\((?:{ARGUMENT},){{{before.count(',')}}}({ARGUMENT})"
            for function, before in shared + TAKES_METHOD.findall(text)
            if function in text
        ]
        for pattern in patterns:
            found.update((path, name) for value in re.findall(pattern, text) for name in STRING.findall(value))
    return found


def test_self() -> None:
    files = {
        "a.h": "#define CALL(cluster, method_name, ...)",
        "a.c": 'CALL(f(a, b),\n x ? "A" : "B", "user"); c = {.method = "C", .what = "key"};',
    }
    assert named_methods(files) == {("a.c", "A"), ("a.c", "B"), ("a.c", "C")}


def main() -> int:
    test_self()
    root = pathlib.Path(sys.argv[1])
    rpcs = {name for path in root.glob("proto/**/*.proto") for name in RPC.findall(path.read_text())}
    named = named_methods({str(path.relative_to(root)): path.read_text() for path in root.glob("ctl/**/*.[ch]")})
    assert named, "found no call in ctl/"
    unknown = sorted((path, name) for path, name in named if name not in rpcs)
    for path, name in unknown:
        print(f"{path}: {name} is no rpc in proto/")
    return 1 if unknown else 0


if __name__ == "__main__":
    sys.exit(main())
