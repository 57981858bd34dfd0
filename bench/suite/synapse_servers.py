"""Installs and runs Synapse and its PostgreSQL, for the section `synapse`."""

import json
import pathlib
import secrets
import sys
from collections.abc import Callable

import clusters
import peers
import postgres
from clusters import HOST
from connection_clients import Result

VERSION = "1.163.2"
REQUIREMENTS = [f"matrix-synapse=={VERSION}", "psycopg2-binary==2.9.13"]
UNLIMITED = {"per_second": 1e6, "burst_count": 1e6}


def environment(build: pathlib.Path) -> pathlib.Path:
    return build / "peers" / f"synapse-{VERSION}"


def install(build: pathlib.Path, say: Callable[[str], None]) -> str:
    """Returns PostgreSQL's major version."""
    if not (environment(build) / "bin/synapse_homeserver").exists():
        say(f"installing {REQUIREMENTS[0]}")
        peers.run([sys.executable, "-m", "venv", environment(build)], build)
        peers.run([environment(build) / "bin/pip", "install", *REQUIREMENTS], build)
    return postgres.install(build, say)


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


class Servers(postgres.Server):
    """The second process is Synapse."""

    name = "synapse"
    process_count = 2

    def command(self, index: int) -> list[str]:
        if index == 0:
            return super().command(index)
        return [str(environment(self.build) / "bin/synapse_homeserver"), "-c", "homeserver.json"]

    def start(self) -> None:
        def is_serving() -> bool:
            self.check_alive()
            return clusters.http_json(f"http://{self.address(1)}/_matrix/client/versions") is not None

        super().start()
        (self.folder / "homeserver.json").write_text(json.dumps(settings(self.ports[1][0], self.ports[0][0])))
        (self.folder / "log.json").write_text(json.dumps({"version": 1, "disable_existing_loggers": False}))
        self.start_node(1)
        clusters.await_condition("Synapse", is_serving, 120)
