#!/usr/bin/env python3
"""release/clients.py VERSION OUT: builds the packages of the client libraries in the folder OUT, from the files of
release/tree. The same tree gives the same files, byte for byte. It needs npm, and a Python with pip and setuptools.

  raftogram-VERSION.tgz               for npm install
  raftogram-VERSION-py3-none-any.whl  for pip install
  raftogram-go-VERSION.zip            for go get: unpacked, it is a module proxy for GOPROXY=file://...
"""

import io
import os
import re
import subprocess
import sys
import tempfile
import time
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


def output(*command: str | Path, cwd: Path = ROOT) -> str:
    return subprocess.run(command, cwd=cwd, check=True, stdout=subprocess.PIPE, text=True).stdout


def copy_tracked(tree: Path) -> None:
    for name in output(ROOT / "release/tree", "files").split("\0"):
        if name.partition("/")[0] in ("clients", "web", "package.json", "README.md"):
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_bytes((ROOT / name).read_bytes())


def set_version(file: Path, pattern: str, version: str) -> None:
    """Between releases, the version names the commit."""
    number = version.partition("+")[0]
    text, count = re.subn(f'^({pattern})"{re.escape(number)}"', rf'\1"{version}"', file.read_text(), flags=re.MULTILINE)
    if count != 1:
        sys.exit(f"release: {file.name} does not have the version of CMakeLists.txt, {number}")
    file.write_text(text)


def build_js(tree: Path, version: str, out: Path) -> None:
    set_version(tree / "package.json", '  "version": ', version)
    output("npm", "pack", "--loglevel=error", "--pack-destination", out, cwd=tree)


def build_python(tree: Path, version: str, out: Path) -> None:
    set_version(tree / "pyproject.toml", "version = ", version)
    output(sys.executable, "-m", "pip", "wheel", "--quiet", "--disable-pip-version-check", "--no-index", "--no-deps",
           "--no-build-isolation", "--wheel-dir", out, tree)


def zipped(files: dict[str, bytes]) -> bytes:
    date = time.gmtime(int(os.environ["SOURCE_DATE_EPOCH"]))[:6]
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        for name, data in sorted(files.items()):
            entry = zipfile.ZipInfo(name, date)
            entry.external_attr = 0o100644 << 16
            archive.writestr(entry, data, zipfile.ZIP_DEFLATED)
    return buffer.getvalue()


def build_go(tree: Path, version: str, out: Path) -> None:
    """The layout is that of https://go.dev/ref/mod#goproxy-protocol."""
    mod = (tree / "go.mod").read_text()
    [module] = re.findall(r'^module\s+"?([^\s"]+)', mod, re.MULTILINE)
    # Go's versions have no build metadata, so a commit becomes a pre-release.
    number, _, commit = version.partition("+")
    tag = f"v{number}-{commit.replace('.', '-')}" if commit else f"v{number}"
    sources = {f"{module}@{tag}/{file.relative_to(tree)}": file.read_bytes()
               for file in tree.rglob("*") if file.is_file()}
    folder = re.sub("[A-Z]", lambda letter: "!" + letter[0].lower(), module) + "/@v"
    (out / f"raftogram-go-{version}.zip").write_bytes(zipped({
        f"{folder}/list": f"{tag}\n".encode(),
        f"{folder}/{tag}.info": f'{{"Version": "{tag}"}}\n'.encode(),
        f"{folder}/{tag}.mod": mod.encode(),
        f"{folder}/{tag}.zip": zipped(sources),
    }))


def main(version: str, out: Path) -> None:
    os.environ["SOURCE_DATE_EPOCH"] = output(ROOT / "release/tree", "time").strip()
    os.umask(0o022)
    out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch:
        tree = Path(scratch)
        copy_tracked(tree)
        build_js(tree, version, out)
        build_python(tree / "clients/python", version, out)
        build_go(tree / "clients/go", version, out)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit("usage: release/clients.py VERSION OUT")
    main(sys.argv[1], Path(sys.argv[2]).resolve())
