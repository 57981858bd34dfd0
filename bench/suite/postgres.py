"""Unpacks Debian's PostgreSQL into the build, and runs it."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable, Iterator

import clusters
import peers
from clusters import HOST, Failure


def install(build: pathlib.Path, say: Callable[[str], None]) -> str:
    """Returns the major version."""
    listing = subprocess.run(["apt-cache", "depends", "postgresql"], capture_output=True, text=True, check=False)
    found = re.search(r"postgresql-(\d+)", listing.stdout)
    if found is None:
        raise Failure("apt knows no postgresql; run apt-get update")
    if not (build / f"peers/usr/lib/postgresql/{found[1]}/bin/postgres").exists():
        peers.unpack(build, ["libpq5", f"postgresql-client-{found[1]}", found[0]], say)
    return found[1]


class Server(clusters.Cluster):
    """The first process is PostgreSQL. A subclass may have more."""

    name = "postgres"
    ports_per_node = 1
    process_count = 1

    def __init__(self, folder: pathlib.Path, build: pathlib.Path, major: str, database: str) -> None:
        super().__init__(folder, self.process_count)
        self.build, self.major, self.database = build, major, database

    def postgres(self, program: str, *arguments: str) -> list[str]:
        """PostgreSQL does not run as root."""
        user = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.geteuid() == 0 else []
        folder = self.build / "peers/usr/lib"
        return [*user, "env", "-C", self.database, f"LD_LIBRARY_PATH={next(folder.glob('*/libpq.so.5')).parent}",
                f"PGHOST={HOST}", f"PGPORT={self.ports[0][0]}", "PGUSER=postgres", f"PGDATA={self.database}",
                f"{folder}/postgresql/{self.major}/bin/{program}", *arguments]

    def command(self, index: int) -> list[str]:
        return self.postgres("postgres", "-h", HOST, "-k", "", "-c", "jit=off")  # JIT would need LLVM

    def await_sql(self, query: str, expected: str) -> None:
        def has_result() -> bool:
            self.check_alive()
            ended = subprocess.run(self.postgres("psql", "-XAtc", query), capture_output=True, text=True, check=False)
            return ended.stdout.strip() == expected

        clusters.await_condition(query, has_result, 120)

    def start(self) -> None:
        if os.geteuid() == 0:
            shutil.chown(self.database, "nobody")
        peers.run([*self.postgres("initdb", "-U", "postgres", "--locale=C", "--encoding=UTF8")], self.folder)
        self.start_node(0)
        self.await_sql("SHOW fsync", "on")


@contextlib.contextmanager
def running[Kind: Server](kind: type[Kind], folder: pathlib.Path, build: pathlib.Path, major: str) -> Iterator[Kind]:
    # The database is outside `folder`, which another user cannot enter.
    with tempfile.TemporaryDirectory(prefix="raftogram-bench-") as database:
        server = kind(folder, build, major, database)
        try:
            server.start()
            yield server
        finally:
            if server.processes[0] is not None:
                server.signal_node(0, signal.SIGQUIT)  # unlike SIGKILL, this frees its shared memory
                server.await_end(0)
            server.stop()
