"""Finds and fetches the servers that raftogram is compared with. Those written in Go are built from their current
release, since Debian's are years older and much slower. Debian's packages of the others are only unpacked. All stay in
the build directory: that needs no root, and starts no service."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterable

from clusters import Failure
from connection_clients import Result

ROOT = pathlib.Path(__file__).resolve().parents[2]
RELEASES = {"etcd": "go.etcd.io/etcd/server/v3@v3.7.5", "nats-server": "github.com/nats-io/nats-server/v2@v2.15.4",
            "centrifugo": "github.com/centrifugal/centrifugo/v6@v6.9.1"}


def run(command: list[str | pathlib.Path], folder: pathlib.Path) -> None:
    """Runs a step of an installation, quietly unless it fails."""
    ended = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise Failure(f"{' '.join(map(str, command))}: {(ended.stdout + ended.stderr).strip()[-600:]}")


def run_in_loopback(script: str, *arguments: str | pathlib.Path) -> list[Result]:
    """Runs a script, which calls start_loopback() and prints its rounds, in a network of its own. Its children end with
    it."""
    user = ["--map-current-user", "--keep-caps"] if os.geteuid() else []
    ended = subprocess.run(["unshare", *user, "--net", "--pid", "--kill-child", "--mount-proc", sys.executable, "-B",
                            script, *arguments], capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise Failure(ended.stderr.strip()[-1000:])
    return list(json.loads(ended.stdout))


def start_loopback(folder: pathlib.Path) -> None:
    """A new network has no route. It may have unconfigured tunnel interfaces."""
    if len(pathlib.Path("/proc/net/route").read_text().splitlines()) > 1:
        raise Failure("this must run in a network that has only loopback")
    run([find(folder, "ip") or "ip", "link", "set", "lo", "up"], folder)


def find_tool(name: str) -> str:
    program = shutil.which(name, path=ROOT / "build-tools/bin") or shutil.which(name)
    if program is None:
        raise Failure(f"{name} is not installed; run ./do setup")
    return program


def release_path(build: pathlib.Path, name: str) -> pathlib.Path:
    return build / "peers" / f"{name}-{RELEASES[name].partition('@')[2]}" / name


def build_release(build: pathlib.Path, name: str, say: Callable[[str], None]) -> str:
    """Builds in a module of its own, because `go install` rejects the replace directives in etcd's go.mod."""
    program = release_path(build, name)
    if not program.exists():
        say(f"building {RELEASES[name]}")
        go, folder = ["env", "GOTOOLCHAIN=auto", find_tool("go")], program.parent  # a peer may need a newer Go
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "go.mod").write_text("module peer\n")
        run([*go, "get", RELEASES[name]], folder)
        run([*go, "build", "-buildvcs=false", "-o", program, RELEASES[name].partition("@")[0]], folder)
    return str(program)


def unpack(build: pathlib.Path, packages: Iterable[str], say: Callable[[str], None]) -> None:
    folder = build / "peers"
    folder.mkdir(parents=True, exist_ok=True)
    for package in packages:
        say(f"fetching {package}")
        run(["apt-get", "download", package], folder)
        for archive in folder.glob(f"{package}_*.deb"):
            run(["dpkg", "-x", archive, folder], folder)


def find(build: pathlib.Path, name: str) -> str | None:
    if name in RELEASES and release_path(build, name).exists():
        return str(release_path(build, name))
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
