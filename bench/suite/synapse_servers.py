"""Installs and runs Synapse and its PostgreSQL, for the section `synapse`."""

import contextlib
import json
import os
import pathlib
import re
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator

import clusters
import peers
from clusters import HOST, Failure
from connection_clients import Result

VERSION = "1.163.2"
REQUIREMENTS = [f"matrix-synapse=={VERSION}", "psycopg2-binary==2.9.13"]
UNLIMITED = {"per_second": 1e6, "burst_count": 1e6}


def environment(build: pathlib.Path) -> pathlib.Path:
    return build / "peers" / f"synapse-{VERSION}"


def install(build: pathlib.Path, say: Callable[[str], None]) -> str:
    """Returns PostgreSQL's major version."""
    listing = subprocess.run(["apt-cache", "depends", "postgresql"], capture_output=True, text=True, check=False)
    found = re.search(r"postgresql-(\d+)", listing.stdout)
    if found is None:
        raise Failure("apt knows no postgresql; run apt-get update")
    if not (build / f"peers/usr/lib/postgresql/{found[1]}/bin/postgres").exists():
        peers.unpack(build, ["libpq5", f"postgresql-client-{found[1]}", found[0]], say)
    if not (environment(build) / "bin/synapse_homeserver").exists():
        say(f"installing {REQUIREMENTS[0]}")
        peers.run([sys.executable, "-m", "venv", environment(build)], build)
        peers.run([environment(build) / "bin/pip", "install", *REQUIREMENTS], build)
    return found[1]


def settings(port: int, database_port: int) -> Result:
    return {
        "server_name": "localhost", "signing_key_path": "signing.key", "macaroon_secret_key": secrets.token_hex(),
        "log_config": "log.json",
        "listeners": [{"port": port, "bind_addresses": [HOST], "type": "http", "resources": [{"names": ["client"]}]}],
        "database": {"name": "psycopg2", "args": {"host": HOST, "port": database_port, "user": "postgres",
                                                  "cp_min": 5, "cp_max": 10}},
        # By default, Synapse federates with everybody and asks matrix.org for keys.
        "federation_domain_whitelist": [], "trusted_key_servers": [], "report_stats": False,
        "presence": {"enabled": False},
        "rc_message": UNLIMITED, "rc_registration": UNLIMITED, "rc_room_creation": UNLIMITED,
        "rc_joins": {"local": UNLIMITED}, "rc_joins_per_room": UNLIMITED,
        # These only shorten the set-up.
        "enable_registration": True, "enable_registration_without_verification": True, "bcrypt_rounds": 4,
        "background_updates": {"sleep_enabled": False},
    }


class Servers(clusters.Cluster):
    """The first process is PostgreSQL, and the second Synapse."""

    name = "synapse"
    ports_per_node = 1

    def __init__(self, folder: pathlib.Path, build: pathlib.Path, major: str, database: str) -> None:
        super().__init__(folder, 2)
        self.build, self.major, self.database = build, major, database

    def postgres(self, program: str, *arguments: str) -> list[str]:
        """PostgreSQL does not run as root."""
        user = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.geteuid() == 0 else []
        folder = self.build / "peers/usr/lib"
        return [*user, "env", "-C", self.database, f"LD_LIBRARY_PATH={next(folder.glob('*/libpq.so.5')).parent}",
                f"PGHOST={HOST}", f"PGPORT={self.ports[0][0]}", "PGUSER=postgres", f"PGDATA={self.database}",
                f"{folder}/postgresql/{self.major}/bin/{program}", *arguments]

    def command(self, index: int) -> list[str]:
        if index == 0:
            return self.postgres("postgres", "-h", HOST, "-k", "", "-c", "jit=off")  # JIT would need LLVM
        return [str(environment(self.build) / "bin/synapse_homeserver"), "-c", "homeserver.json"]

    def await_sql(self, query: str, expected: str) -> None:
        def has_result() -> bool:
            self.check_alive()
            ended = subprocess.run(self.postgres("psql", "-XAtc", query), capture_output=True, text=True, check=False)
            return ended.stdout.strip() == expected

        clusters.await_condition(query, has_result, 120)

    def start(self) -> None:
        def is_serving() -> bool:
            self.check_alive()
            return clusters.http_json(f"http://{self.address(1)}/_matrix/client/versions") is not None

        if os.geteuid() == 0:
            shutil.chown(self.database, "nobody")
        peers.run([*self.postgres("initdb", "-U", "postgres", "--locale=C", "--encoding=UTF8")], self.folder)
        self.start_node(0)
        self.await_sql("SHOW fsync", "on")
        (self.folder / "homeserver.json").write_text(json.dumps(settings(self.ports[1][0], self.ports[0][0])))
        (self.folder / "log.json").write_text(json.dumps({"version": 1, "disable_existing_loggers": False}))
        self.start_node(1)
        clusters.await_condition("Synapse", is_serving, 120)


@contextlib.contextmanager
def running(folder: pathlib.Path, build: pathlib.Path, major: str) -> Iterator[Servers]:
    # The database is outside `folder`, which another user cannot enter.
    with tempfile.TemporaryDirectory(prefix="raftogram-bench-") as database:
        servers = Servers(folder, build, major, database)
        try:
            servers.start()
            yield servers
        finally:
            if servers.processes[0] is not None:
                servers.signal_node(0, signal.SIGQUIT)  # unlike SIGKILL, this frees its shared memory
                servers.await_end(0)
            servers.stop()
