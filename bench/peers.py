"""Finds the servers that raftogram is compared with, and fetches them from Debian. The packages are only unpacked, in
the build directory: that needs no root, and starts no service."""

import os
import pathlib
import shutil
import subprocess
from collections.abc import Callable, Iterable

from clusters import Failure


def run(command: list[str | pathlib.Path], folder: pathlib.Path) -> None:
    """Runs a step of an installation, quietly unless it fails."""
    ended = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise Failure(f"{' '.join(map(str, command))}: {(ended.stdout + ended.stderr).strip()[-600:]}")


def unpack(build: pathlib.Path, packages: Iterable[str], say: Callable[[str], None]) -> None:
    folder = build / "peers"
    folder.mkdir(parents=True, exist_ok=True)
    for package in packages:
        say(f"fetching {package}")
        run(["apt-get", "download", package], folder)
        for archive in folder.glob(f"{package}_*.deb"):
            run(["dpkg", "-x", archive, folder], folder)


def find(build: pathlib.Path, name: str) -> str | None:
    folders = [os.environ.get("PATH", ""), f"{build}/peers/usr/bin", f"{build}/peers/usr/sbin", "/usr/sbin"]
    return shutil.which(name, path=os.pathsep.join(folders))


def require(build: pathlib.Path, name: str, packages: list[str], say: Callable[[str], None]) -> list[str]:
    """Returns the command that runs the program. If it is missing, `packages` are unpacked first."""
    if find(build, name) is None:
        unpack(build, packages, say)
    program = find(build, name)
    if program is None:
        raise Failure(f"there is no {name} in {', '.join(packages)}")
    libraries = {str(path.parent) for path in (build / "peers").rglob("lib*.so.*")}
    return ["env", f"LD_LIBRARY_PATH={os.pathsep.join(libraries)}", program]
