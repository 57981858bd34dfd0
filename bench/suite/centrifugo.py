"""The section `centrifugo`: what an application's clients cost one node, beside Centrifugo in memory and with a Redis
that syncs each write. The clients are in bench/subscribers/. Everything runs in a network that has only loopback."""

import argparse
import contextlib
import functools
import json
import pathlib
import secrets
import socket
import ssl
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import NamedTuple

import clusters
import connection_servers
import goals
import peers
from clusters import HOST, Failure
from connection_clients import Result
from connection_servers import Certificate
from goals import Comparison
from plain_clients import running

SYSTEMS = {"plain": ("raftogram", "memory", "redis"), "tls": ("raftogram", "memory")}
ROWS = tuple(SYSTEMS)
SUBSCRIBERS = 1000
QUICK_SUBSCRIBERS = 100
HISTORY = 1000  # messages that Centrifugo keeps of a channel
REDIS_PACKAGES = ["redis-server", "redis-tools", "libatomic1", "libjemalloc2", "liblzf1"]


class Options(NamedTuple):
    daemon: str
    centrifugo: str
    redis: list[str]
    clients: str
    rounds: int
    subscribers: int


class Setting(NamedTuple):
    """What all servers of a row have in common."""

    options: Options
    keys_dir: pathlib.Path  # has the public key of tokens, bench.pem
    api_key: str
    tls: Certificate | None


def add_arguments(parser: argparse.ArgumentParser) -> None:
    goals.add_group(parser, "centrifugo", ROWS)


class Listener(clusters.Cluster):
    """One process with one port."""

    ports_per_node = 1

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(folder, 1)

    def is_listening(self) -> bool:
        self.check_alive()
        with socket.socket() as probe:
            return probe.connect_ex((HOST, self.ports[0][0])) == 0

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        try:
            self.start()
            clusters.await_condition(f"{self.name} to listen", self.is_listening)
            yield
        finally:
            self.stop()


class Redis(Listener):
    name = "redis"

    def __init__(self, folder: pathlib.Path, program: list[str]) -> None:
        super().__init__(folder)
        self.program = program

    def command(self, index: int) -> list[str]:
        return [*self.program, "--bind", HOST, "--port", str(self.ports[index][0]), "--save", "", "--appendonly", "yes",
                "--appendfsync", "always"]


class Centrifugo(Listener):
    name = "centrifugo"

    def __init__(self, folder: pathlib.Path, setting: Setting, redis: Redis | None) -> None:
        super().__init__(folder)
        self.program = setting.options.centrifugo
        tls = setting.tls and {"enabled": True, "cert_pem": str(setting.tls[0]), "key_pem": str(setting.tls[1])}
        (self.folder / "config.json").write_text(json.dumps({
            "usage_stats": {"disabled": True},
            "http_server": {"address": HOST, "port": self.ports[0][0], "tls": tls or {}},
            "http_api": {"key": setting.api_key},
            "client": {"token": {"ecdsa_public_key": (setting.keys_dir / "bench.pem").read_text()}},
            "channel": {"without_namespace": {"allow_subscribe_for_client": True, "force_recovery": True,
                                              "history_size": HISTORY, "history_ttl": "1h"}},
            "engine": {"type": "redis", "redis": {"address": redis.address(0)}} if redis else {"type": "memory"}}))

    def command(self, _index: int) -> list[str]:
        return [self.program]


def create_raftogram(folder: pathlib.Path, setting: Setting) -> clusters.Raftogram:
    settings = (f"auth:\n  mode: required\n  jwt: {{keys_dir: {setting.keys_dir}}}\n  default_roles: [member]\n"
                '  roles:\n    member: {channels: {"*": [read, send, create]}}\n')
    if setting.tls:
        settings += f"tls:\n  cert_file: {setting.tls[0]}\n  key_file: {setting.tls[1]}\n"
    cluster = clusters.Raftogram(folder, setting.options.daemon, "raftogram", 1, settings)
    cluster.tls = ssl.create_default_context(cafile=setting.tls[0]) if setting.tls else None
    return cluster


@contextlib.contextmanager
def serving(system: str, folder: pathlib.Path, setting: Setting) -> Iterator[tuple[str, list[clusters.Cluster]]]:
    """Yields the address for clients, and the servers whose CPU time and memory count."""
    if system == "raftogram":
        with running(create_raftogram(folder, setting), False) as service:
            yield service.cluster.http_address(0), [service.cluster]
        return
    redis = Redis(folder, setting.options.redis) if system == "redis" else None
    server = Centrifugo(folder, setting, redis)
    with redis.running() if redis else contextlib.nullcontext(), server.running():
        yield server.address(0), [server, redis] if redis else [server]


def run_isolated(row: str, folder: pathlib.Path, options: Options) -> list[Result]:
    keys_dir, token_key = folder / "keys", folder / "token.key"
    keys_dir.mkdir(parents=True)
    peers.start_loopback(folder)
    peers.run(["openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "group:P-256", "-out", token_key], folder)
    peers.run(["openssl", "pkey", "-in", token_key, "-pubout", "-out", keys_dir / "bench.pem"], folder)
    tls = connection_servers.make_certificate(folder) if row == "tls" else None
    setting = Setting(options, keys_dir, secrets.token_hex(), tls)

    def measure(system: str, number: int) -> Result:
        with serving(system, folder / f"{system}-{number}", setting) as (address, servers):
            ended = subprocess.run([options.clients, json.dumps({
                "system": system, "address": address, "certificate": str(tls[0]) if tls else "",
                "tokenKey": str(token_key), "apiKey": setting.api_key, "subscribers": options.subscribers,
                "processes": [server.processes[0].pid for server in servers]})],
                capture_output=True, text=True, check=False)
        if ended.returncode != 0:
            raise Failure(f"{system}: {ended.stderr.strip()[:600]}")
        return dict(json.loads(ended.stdout))

    return [{system: measure(system, number) for system in SYSTEMS[row][::-1 if number % 2 else 1]}
            for number in range(options.rounds)]


class Section(goals.Section):
    def run(self, say: Callable[[str], None]) -> Result:
        centrifugo = peers.build_release(self.build, "centrifugo", say)
        redis = peers.require(self.build, "redis-server", REDIS_PACKAGES, say)
        clients = self.build / "peers" / "subscribers"
        peers.run([peers.find_tool("go"), "build", "-buildvcs=false", "-o", clients], peers.ROOT / "bench/subscribers")
        options = Options(self.daemon, centrifugo, redis, str(clients), self.arguments.rounds,
                          QUICK_SUBSCRIBERS if self.arguments.quick else SUBSCRIBERS)
        rows = {row: functools.partial(peers.run_in_loopback, __file__, row, self.folder / row, json.dumps(options))
                for row in ROWS if row in self.arguments.centrifugo_rows}
        return {**goals.run_rows("centrifugo", rows, say), "subscribers": options.subscribers}


def beside(peer: str, key: str) -> Callable[[Result], tuple[float, float]]:
    return lambda result: (result[peer][key], result["raftogram"][key])


# By key: the line's text, and its goal beside Centrifugo in memory and with Redis.
LINES = {
    "connect": ("connect and subscribe, CPU us", 0.5, 0.5),
    "memory": ("memory of a connection, KiB", 0.5, 0.5),
    "publish": ("HTTP publish to a room of 2, one at a time, CPU us", None, 1),
    "publishes": ("HTTP publish to a room of 2, 32 in flight, CPU us", 1, 1),
    "delivery": ("a delivery, one at a time, CPU us", 0.5, 0.5),
    "deliveries": ("a delivery, 32 in flight, CPU us", 0.5, 0.5),
    "resume": ("resume with 10 missed, CPU us", 0.5, 0.5),
}

REPORT = goals.Report(
    "centrifugo", lambda document: f"One node, {document['subscribers']:,} subscribers; the baseline is Centrifugo", [
        *(Comparison("plain", text, beside("memory", key), goal, 1) for key, (text, goal, _) in LINES.items()),
        Comparison("plain", "bytes of a delivery", beside("memory", "bytes"), 1.2, 0),
        *(Comparison("plain", f"beside Redis: {text}", beside("redis", key), goal, 1)
          for key, (text, _, goal) in LINES.items()),
        *(Comparison("tls", LINES[key][0], beside("memory", key), 0.5, 1) for key in ("connect", "memory")),
    ])

if __name__ == "__main__":
    print(json.dumps(run_isolated(sys.argv[1], pathlib.Path(sys.argv[2]), Options(*json.loads(sys.argv[3])))))
