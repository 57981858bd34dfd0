"""The linters and type checkers. Each function returns the jobs that check the given files.

Paths are relative to the working directory, which is the root of the tree that is checked.
"""

import json
import re
import shutil
import subprocess
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

from cache import Cache
from exempt import LIST

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
NODE_MODULES = HERE / "node_modules"
PYTHON_BIN = ROOT / "build-lint/python/bin"
GUARDED = Path("scripts/lint/guarded.txt")
CLANG_TIDY = "clang-tidy-22"
INCLUDED = re.compile(r"^\.+ (.+)\n", re.MULTILINE)  # what -H prints
# The flags for warnings, debug information and code generation. clang-tidy does not get them, so that all kinds of
# build share its results. Fortified headers would hide library calls from the checks.
IGNORED_FLAGS = re.compile(r" (-W(?!p,)\S+|-[gO]\S*|-fPI[CE]|-fstack-\S+|-fcf-protection=\S+|-fmacro-prefix-map=\S+"
                           r"|-fhardened|-fno-plt|-fno-semantic-interposition|-m(stringop-strategy|branch-protection)=\S+"
                           r"|-[DU]_FORTIFY_SOURCE\S*)(?= )")
# The analyzer's memory is large and read at random, so huge pages make it faster.
HUGE_PAGES = "GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864"


def by_exit_code(code: int, output: str) -> str:
    return "" if code == 0 else output or f"exit code {code}"


class Job(NamedTuple):
    tool: str
    command: list[str | Path]
    # Takes the exit code and the output, and returns the findings: empty if the files pass.
    findings: Callable[[int, str], str] = by_exit_code

    def run(self) -> str:
        try:
            result = subprocess.run(self.command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                    encoding="utf-8", errors="replace", check=False)
        except FileNotFoundError:
            return f"{self.command[0]} is not installed; run ./do setup"
        return self.findings(result.returncode, result.stdout)


def clang_tidy(files: list[Path], exempt: set[Path], build: Path, scratch: Path) -> list[Job]:
    """A header is checked as a file of its own, with the flags of a similar source file. A file that has passed gets
    no job until it, its includes, its flags or the checks change."""
    exempt_paths = {file.resolve() for file in exempt}

    def findings(file: Path, code: int, output: str) -> str:
        """The analyzer follows calls into included files: drops the findings that lie in exempt ones."""
        includes = INCLUDED.findall(output)
        output = INCLUDED.sub("", output)
        _, *errors = re.split(r"^(?=.+:\d+:\d+: error: )", output, flags=re.MULTILINE)
        kept = [error for error in errors
                if Path(error.partition(":")[0]).resolve() not in exempt_paths or "[clang-analyzer-" not in error]
        if code == 0:
            cache.add(file, settings_of(file), includes)
        elif code == 1 and errors and not kept:
            cache.add(file, settings_of(file), [*includes, str(LIST)])
        return "".join(kept) if errors else by_exit_code(code, output)

    if not files:
        return []
    # A file that several targets compile is checked once, with the flags of the first.
    commands = json.loads((build / "compile_commands.json").read_text())
    first = {command["file"]: {**command, "command": IGNORED_FLAGS.sub("", command["command"])}
             for command in reversed(commands)}
    (scratch / "compile_commands.json").write_text(json.dumps(list(first.values())))
    # Warnings are the compiler's job. libc's headers depend on whether the build is optimized.
    options = ["--quiet", "--extra-arg=-w", "--extra-arg=-O2", "--extra-arg=-U_FORTIFY_SOURCE", "--extra-arg=-H"]
    config = ROOT / ".clang-tidy"

    cache = Cache()
    program = shutil.which(CLANG_TIDY)
    checks = [program and cache.digest_files([program]), re.sub(r"(?m)^#.*\n", "", config.read_text()), options]
    flags = {Path(command["directory"], name): re.sub(r" -[oc] \S+", "", command["command"]).split()
             for name, command in first.items()}
    any_flags = sorted({str(each) for each in flags.values()})

    def settings_of(file: Path) -> str:
        return str([checks, flags.get(file.resolve(), any_flags)])

    command: list[str | Path] = ["env", HUGE_PAGES, CLANG_TIDY, "-p", scratch, f"--config-file={config}", *options]
    # The source that is most similar to a header may be in a module that does not use the generated messages.
    command.append(f"--extra-arg=-idirafter{build.resolve()}/proto/gen")
    return [Job("clang-tidy", [*command, file], partial(findings, file))
            for file in files if not cache.has_passed(file, settings_of(file))]


def eslint(files: list[Path]) -> list[Job]:
    options = [f"--config={HERE}/eslint.config.mjs", "--max-warnings=0"]
    return [Job("eslint", [NODE_MODULES / ".bin/eslint", *options, *files])] if files else []


def prettier(files: list[Path], *, rewrites: bool = False) -> list[Job]:
    options = [f"--config={ROOT}/.prettierrc.json", f"--ignore-path={ROOT}/.prettierignore", "--parser=babel",
               "--log-level=warn", "--write" if rewrites else "--check"]
    return [Job("prettier", [NODE_MODULES / ".bin/prettier", *options, *files])] if files else []


def browser_support(files: list[Path]) -> list[Job]:
    """Exempt and vendored files are checked too. If the list is among `files`, all of web/ is."""
    web = [file for file in files if file.parts[0] == "web" and file.suffix in (".js", ".css")]
    command: list[str | Path] = ["node", HERE / "browser_support.mjs", GUARDED, *([] if GUARDED in files else web)]
    return [Job("browser support", command)] if (web or GUARDED in files) and GUARDED.exists() else []


def ruff(files: list[Path]) -> list[Job]:
    options = [f"--config={HERE}/ruff.toml", "--no-cache"]
    return [Job("ruff", [PYTHON_BIN / "ruff", "check", *options, *files])] if files else []


def shellcheck(files: list[Path]) -> list[Job]:
    return [Job("shellcheck", ["shellcheck", "--norc", "--external-sources", *files])] if files else []


def gofmt(files: list[Path]) -> list[Job]:
    # Only the go command is certain to be on PATH; it knows where its gofmt is.
    command: list[str | Path] = ["sh", "-c", 'exec "$(go env GOROOT)/bin/gofmt" -d "$@"', "gofmt", *files]
    return [Job("gofmt", command, lambda code, output: output or by_exit_code(code, output))] if files else []


def go_vet(files: list[Path]) -> list[Job]:
    return [Job("go vet", ["go", "-C", package, "vet", "."]) for package in sorted({file.parent for file in files})]


def tsc(files: list[Path], exempt: set[Path]) -> list[Job]:
    def findings(code: int, output: str) -> str:
        """tsc also checks the modules that a file imports: drops the errors in exempt ones."""
        errors = [error for error in re.split(r"^(?=\S)", output, flags=re.MULTILINE) if error]
        kept = [error for error in errors if Path(error.partition("(")[0]) not in exempt]
        return "".join(kept) if errors else by_exit_code(code, output)

    command: list[str | Path] = [
        NODE_MODULES / ".bin/tsc", "--allowJs", "--checkJs", "--strict", "--noEmit", "--skipLibCheck",
        "--pretty", "false", "--target", "es2022", "--module", "nodenext", "--maxNodeModuleJsDepth", "0",
    ]
    browser = [file for file in files if file.parts[0] == "web" or file.match("examples/*/public/*")]
    node = [file for file in files if file not in browser]
    environments = [
        (browser, ["--lib", "es2023,dom,dom.iterable,dom.asynciterable"]),
        (node, ["--lib", "es2023", "--typeRoots", f"{NODE_MODULES}/@types", "--types", "node"]),
    ]
    return [Job("tsc", [*command, *options, *group], findings) for group, options in environments if group]


def mypy(files: list[Path], exempt: set[Path], scratch: Path) -> list[Job]:
    """Runs once per directory, since scripts in different ones may share a name."""
    command: list[str | Path] = ["env", "MYPYPATH=clients/python/src", PYTHON_BIN / "mypy"]
    options = ["--strict", "--python-version=3.15", "--scripts-are-modules", "--follow-imports=silent"]
    # Exempt modules have no annotations, and may be called all the same.
    options += [f"--untyped-calls-exclude={file.stem}" for file in sorted(exempt) if file.suffix == ".py"]
    jobs = []
    for index, directory in enumerate(sorted({file.parent for file in files})):
        group = [file for file in files if file.parent == directory]
        jobs.append(Job("mypy", [*command, f"--cache-dir={scratch}/mypy{index}", *options, *group]))
    return jobs
