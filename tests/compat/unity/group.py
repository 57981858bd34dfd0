"""group.py ROOT FILE: FILE has a line "TARGET;SOURCE;..." for each target of the project in ROOT. Writes files
TARGET-N.c beside it, which include the sources, and prints the CMake code that adds them to the targets.

Sources share a file only if no name means different things in them or in their headers.
"""

import functools
import os
import re
import sys
from dataclasses import dataclass
from pathlib import Path

GROUP_SOURCES_MAX = 40
NO_CODE = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'""", re.DOTALL)
ATTRIBUTE = re.compile(r"__attribute__\(\((?:[^()]|\([^()]*\))*\)\)\s*")
DECLARATOR = r"(?:[^=;(\[{]|\{[^}]*\})*?(?:\(\*(?:const )?(\w+)|(\w+)\s*(?:[=;\[]|\((?!\*)))"
STATIC = re.compile(r"^(?:static|typedef)\b" + DECLARATOR, re.MULTILINE)
EXTERN = re.compile(r"^(?!(?:struct|union|enum) \w* ?[{;])(?=[a-z])" + DECLARATOR, re.MULTILINE)
TAG = re.compile(r"^(?:static )?(?:const )?(?:struct|union|enum) (\w+) \{", re.MULTILINE)
ENUM = re.compile(r"^enum (?:\w+ )?\{([^}]*)\}", re.MULTILINE)
MACRO = re.compile(r"^#define (\w+)", re.MULTILINE)


@dataclass
class Group:
    owners: dict[str, str]  # the file that declares each name
    texts: list[str]

    def accepts(self, other: Group) -> bool:
        shared = self.owners.keys() & other.owners.keys()
        return len(self.texts) < GROUP_SOURCES_MAX and all(self.owners[name] == other.owners[name] for name in shared)


@functools.cache
def find_header(name: str, folder: Path, root: Path) -> Path | None:
    """Returns None for a generated header."""
    paths = (os.path.join(place, name) for place in (folder, root / "node", *folder.parents))
    return next((Path(os.path.normpath(path)) for path in paths if os.path.exists(path)), None)


@functools.cache
def read_file(path: Path, root: Path) -> tuple[dict[str, str], list[Path]]:
    """Returns the names that the file declares, with their owner, and the headers that it includes."""
    text = path.read_text(encoding="utf-8")
    code = ATTRIBUTE.sub("", NO_CODE.sub(" ", text))
    is_header = path.suffix == ".h"
    names = ["".join(groups) for groups in (EXTERN if is_header else STATIC).findall(code)]
    names += [f"tag {name}" for name in TAG.findall(code)]
    # The C library and the kernel declare the same names for TCP.
    names += ["<tcp.h>"] if "/tcp.h>" in text else []
    names += [name for body in ENUM.findall(code) for name in re.findall(r"(?:^|,)\s*(\w+)", body)]
    # The macros of a source end with it, so they can differ from those of other sources.
    owners = dict.fromkeys(names, str(path)) | dict.fromkeys(MACRO.findall(code), str(path) if is_header else "")
    headers = [find_header(name, path.parent, root) for name in re.findall(r'^#include "(.*)"', text, re.MULTILINE)]
    return owners, [header for header in headers if header is not None]


def find_owners(source: Path, root: Path) -> dict[str, str]:
    owners: dict[str, str] = {}
    seen = {source}
    pending = [source]
    while pending:
        declared, headers = read_file(pending.pop(), root)
        owners.update(declared)
        pending += [header for header in headers if header not in seen]
        seen.update(headers)
    return owners


def group_sources(paths: list[Path], root: Path, folder: Path) -> list[Group]:
    groups: list[Group] = []
    for path in paths:
        # A relative path lets ccache use the objects of another clone.
        text = f'#include "{os.path.relpath(path, folder)}"\n'
        text += "".join(f"#undef {name}\n" for name in MACRO.findall(path.read_text(encoding="utf-8")))
        source = Group(find_owners(path, root), [text])
        group = next((each for each in groups if each.accepts(source)), None)
        if group is None:
            groups.append(source)
        else:
            group.owners |= source.owners
            group.texts += source.texts
    return groups


def main() -> None:
    root, listing = map(Path, sys.argv[1:])
    for line in listing.read_text(encoding="utf-8").splitlines():
        target, *paths = line.split(";")
        for number, group in enumerate(group_sources(list(map(Path, paths)), root, listing.parent)):
            output = listing.with_name(f"{target}-{number}.c")
            output.write_text("".join(group.texts), encoding="utf-8")
            print(f'set_property(TARGET {target} APPEND PROPERTY SOURCES "{output}")')


if __name__ == "__main__":
    main()
