"""The section `init-write`: sends to a cluster whose configuration is what `raftogramctl init` writes. The same client
sends to one without search and to a plain one, and NATS runs with TLS, a password and syncing."""

import contextlib
import json
import pathlib
import secrets
import ssl
import subprocess
import time
from collections.abc import Callable

import clusters
import measure
from clusters import HOST, NODES, Failure
from connection_clients import Result
from plain_clients import MESSENGER, Client, Service
from zipf_text import ZipfText

IN_FLIGHT = 256
SECONDS_MIN = 5  # so that indexing and the stores' flushes compete with the sends
CORE_TURNS = 3  # in a round of --core: a shared host's speed can halve between two loads of that length
TEXT_MESSAGES = 400_000
SETTLE_SECONDS_MAX = 120


def run_init(daemon: str, folder: pathlib.Path, nodes: list[str]) -> None:
    ctl = pathlib.Path(daemon).with_name("raftogramctl")
    ended = subprocess.run([ctl, "init", folder, *nodes], capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise Failure(ended.stderr.strip())


class Initialized(clusters.Raftogram):
    ports_per_node = 4  # gRPC, HTTP, between nodes, IRC

    def configure(self, settings: str) -> None:
        run_init(self.daemon, self.folder / "cluster",
                 ["-in-place", *(f"node{number}={HOST}:{raft},{grpc},{http},{irc}"
                                 for number, (grpc, http, raft, irc) in enumerate(self.ports, 1))])
        self.ca_file = self.folder / "cluster" / "ca.pem"
        self.tls = ssl.create_default_context(cafile=self.ca_file)
        self.tls.set_ecdh_curve("prime256v1")  # see attention.py

    def work_dir(self, index: int) -> pathlib.Path:
        return self.folder / "cluster" / f"node{index + 1}"

    def data_dir(self, index: int) -> pathlib.Path:
        return self.work_dir(index) / "data"

    def command(self, index: int) -> list[str]:
        return [self.daemon, "-config", "raftogram.yaml"]


class Unindexed(Initialized):
    def configure(self, settings: str) -> None:
        super().configure(settings)
        for index in range(NODES):
            path = self.work_dir(index) / "raftogram.yaml"
            before, after = path.read_text().split("search:\n  enabled: true")
            path.write_text(f"{before}search:\n  enabled: false{after}")


class SecureNats(clusters.Nats):
    """With the certificates of `init`, for clients and between the nodes."""

    def __init__(self, folder: pathlib.Path, program: str, daemon: str) -> None:
        super().__init__(folder, program, "always")  # type: ignore[no-untyped-call]
        keys = self.folder / "keys"
        run_init(daemon, keys, [f"node{number}={HOST}:{raft},{grpc},{http}"
                                for number, (grpc, http, raft) in enumerate(self.ports, 1)])
        self.ca_file, self.password = keys / "ca.pem", secrets.token_hex(16)
        self.tls = ssl.create_default_context(cafile=self.ca_file)
        for path in self.folder.glob("*.conf"):
            tls = keys / path.stem / "tls"
            for_routes = (f'cert_file: "{tls}/node.pem", key_file: "{tls}/node.key", ca_file: "{tls}/nodes-ca.pem", '
                          "insecure: true")  # the certificate names the node, and not its address
            for_clients = f'cert_file: "{tls}/server.pem", key_file: "{tls}/server.key", handshake_first: true'
            path.write_text(path.read_text().replace("name: bench,", f"name: bench, tls {{ {for_routes} }},") +
                            f'tls {{ {for_clients} }}\nauthorization {{ user: bench, password: "{self.password}" }}\n')


def write_text(folder: pathlib.Path) -> pathlib.Path:
    path = folder / "text"
    if not path.exists():
        path.write_bytes(b" ".join(ZipfText().messages(TEXT_MESSAGES)))
    return path


def measure_sends(cluster: clusters.Cluster, send: Callable[[], Result], settle: Callable[[], float]) -> Result:
    """`settle` returns for how many seconds the last message could not be found yet. The rate includes them."""
    def run() -> Result:
        result = send()
        if result["outcomes"]["ok"] != sum(result["outcomes"].values()):
            raise Failure(f"sends failed: {result.get('firstError', result['outcomes'])}")
        del result["gaps"]
        rate = result["messages"] * result["measuredSeconds"] / (result["measuredSeconds"] + settle())
        return {**result, "accepted": result["messages"], "messages": rate, "throughput": rate}

    return dict(measure.with_cpu(cluster, cluster.await_leader(), run))


class Deployment:
    """The caller stops `cluster`."""

    KINDS = {"init-write": Initialized, "unindexed-write": Unindexed, "plain-write": clusters.Raftogram}

    def __init__(self, folder: pathlib.Path, daemon: str, system: str, work: str) -> None:
        self.system, self.work = system, work
        self.cluster = self.KINDS[work](folder, daemon, f"{system}-{work}")
        self.service = Service(self.cluster)
        text = write_text(folder)
        self.flags: list[object] = ["-text-file", text]
        self.word = text.read_bytes()[:100].split()[0].decode()  # of each round's first message
        self.token = ""

    def start(self, _: measure.Bench) -> None:
        self.service.start()
        if isinstance(self.cluster, Initialized):
            code = (self.cluster.work_dir(0) / "setup-code").read_text().strip()
            self.token, channel = self.service.register_admin(code)
            self.flags += ["-ca", self.cluster.ca_file, "-authorization", f"Bearer {self.token}", "-channel", channel]
        else:
            with contextlib.closing(self.service.client()) as client:
                client.call("CreateChannel", {"channelId": "bench"})

    def settle(self, clients: list[Client]) -> float:
        """Waits until a search is complete on each node, and then for the stores."""
        begin = time.monotonic()
        waiting = clients if self.work == "init-write" else []
        while waiting:
            if time.monotonic() > begin + SETTLE_SECONDS_MAX:
                raise Failure(f"searches were still partial after {SETTLE_SECONDS_MAX} s")
            for client in waiting:
                client.request(f"{MESSENGER}SearchMessages", b'{"query": "nothing", "limit": 1}')
            waiting = [client for client in waiting if json.load(client.response()).get("isPartial")]
        seconds = time.monotonic() - begin
        self.service.await_flush(self.token)
        return seconds

    def check_index(self, clients: list[Client], since_ms: int) -> None:
        request = {"query": self.word, "limit": 1, "afterUnixMs": since_ms}
        if self.work == "init-write" and not all(each.call("SearchMessages", request).get("hits") for each in clients):
            raise Failure(f"a node does not find {self.word} in this round's messages")

    def load(self, bench: measure.Bench, flags: list[object]) -> Result:
        to = self.cluster.address(self.cluster.await_leader())
        since_ms = int(time.time() * 1000)
        with self.service.clients(self.token) as clients:
            result = measure_sends(self.cluster, lambda: bench.run("lean-send", "-to", to, *self.flags, *flags),
                                   lambda: self.settle(clients))
            self.check_index(clients, since_ms)
        return {**result, "system": self.system, "work": self.work}


class NatsDeployment:
    system, work = "nats-secure", "init-write"

    def __init__(self, folder: pathlib.Path, program: str, daemon: str) -> None:
        self.cluster = SecureNats(folder / self.system, program, daemon)
        self.flags = ["-ca", self.cluster.ca_file, "-authorization", self.cluster.password]

    def start(self, bench: measure.Bench) -> None:
        self.cluster.start()
        bench.run("nats-first-write", "-to", self.cluster.addresses(), *self.flags)

    def load(self, bench: measure.Bench, flags: list[object]) -> Result:
        to = self.cluster.address(self.cluster.await_leader())
        result = measure_sends(self.cluster, lambda: bench.run("nats-publish", "-to", to, *self.flags, *flags),
                               lambda: 0)
        return {**result, "system": self.system, "work": self.work}
