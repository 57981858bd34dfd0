"""The section `calls`: a relayed packet beside coturn, sends beside relayed calls, and the time until sound."""

import argparse
import contextlib
import functools
import json
import operator
import os
import pathlib
import secrets
import shutil
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import NamedTuple

import clusters
import goals
import peers
from clusters import HOST, Failure
from connection_clients import Result
from goals import Amount, Comparison
from plain_clients import Service, running

ROOT = pathlib.Path(__file__).resolve().parents[2]
ROWS = ("packets", "sends", "accept")
TRANSPORTS = ("udp", "tcp")
CALLS = 50  # of two people
SEND_RATE = 500
SECONDS = 3.0
QUICK_SECONDS = 0.5
DELIVERED_MIN = 0.99

type Credentials = list[tuple[str, str]]


class Options(NamedTuple):
    daemon: str
    rounds: int
    seconds: float


def add_arguments(parser: argparse.ArgumentParser) -> None:
    goals.add_group(parser, "calls", ROWS)


class Coturn(clusters.Cluster):
    """It would relay to any address, so it runs only in a network that has nothing but loopback."""

    name = "coturn"
    ports_per_node = 1

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(folder, 1)
        self.password = secrets.token_hex()

    def command(self, index: int) -> list[str]:
        return ["turnserver", "-n", "--no-cli", "--no-tls", "--no-dtls", "--no-rfc5780", "--no-tcp-relay",
                "--no-multicast-peers", "--allow-loopback-peers", f"--listening-ip={HOST}", f"--relay-ip={HOST}",
                f"--listening-port={self.ports[index][0]}", "--lt-cred-mech", "--realm=bench",
                f"--user=bench:{self.password}", "--userdb=turndb", "--pidfile=pid", "--log-file=stdout"]

    def is_listening(self) -> bool:
        self.check_alive()
        with socket.socket() as probe:
            return probe.connect_ex((HOST, self.ports[0][0])) == 0


@contextlib.contextmanager
def node_with_channels(folder: pathlib.Path, options: Options, name: str, nodes: int) -> Iterator[Service]:
    with running(clusters.Raftogram(folder, options.daemon, name, nodes), True) as service:
        with contextlib.closing(service.client()) as client:
            for number in range(CALLS):
                client.call("CreateChannel", {"channelId": f"call-{number}"})
        yield service


def join_calls(service: Service) -> Credentials:
    """Returns credentials for the leader's relay. They last 30 s, since nobody calls WaitForCall."""
    with contextlib.closing(service.client()) as client:
        joined = [client.call("JoinCall", {"channelId": f"call-{number // 2}", "userId": f"user-{number}"},
                              "/raftogram.v1.Calls/") for number in range(2 * CALLS)]
    service.await_flush()
    return [(relay["username"], relay["credential"]) for each in joined for relay in each["relays"]
            if relay["nodeId"] == f"node{service.leader + 1}"]


@contextlib.contextmanager
def talking(options: Options, transport: str, address: str, credentials: Credentials,
            seconds: float) -> Iterator[Callable[[], int]]:
    """Enters when the packets begin to flow. The function waits for their end, and returns how many have arrived."""
    program = pathlib.Path(options.daemon).with_name("raftogram-turn-clients")
    with subprocess.Popen([program, transport, address, str(seconds)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as process:
        assert process.stdin and process.stdout
        output = process.stdout

        def read_line() -> str:
            if line := output.readline():
                return line
            raise Failure(f"{program.name} has failed over {transport}")

        def finish() -> int:
            counts = json.loads(read_line())
            if counts["received"] < DELIVERED_MIN * counts["sent"]:
                raise Failure(f"only {counts['received']} of {counts['sent']} packets have arrived over {transport}")
            return int(counts["received"])

        print(*(f"{username} {password}" for username, password in credentials), "end", sep="\n", file=process.stdin,
              flush=True)
        read_line()
        yield finish


def packets(folder: pathlib.Path, options: Options) -> list[Result]:
    coturn = Coturn(folder)
    with node_with_channels(folder, options, "packets", 1) as service, contextlib.ExitStack() as stack:
        stack.callback(coturn.stop)
        coturn.start()
        clusters.await_condition("coturn to listen", coturn.is_listening)

        def cpu_us(server: clusters.Cluster, transport: str) -> float:
            address, credentials = ((coturn.address(0), [("bench", coturn.password)] * (2 * CALLS)) if server is coturn
                                    else (service.cluster.http_address(0), join_calls(service)))
            with talking(options, transport, address, credentials, options.seconds) as finish:
                before = server.cpu_seconds()[0]
                count = finish()
                return (server.cpu_seconds()[0] - before) * 1e6 / count

        def compare(transport: str, number: int) -> list[float]:
            servers: tuple[clusters.Cluster, clusters.Cluster] = (coturn, service.cluster)
            results = {server: cpu_us(server, transport) for server in goals.alternating(servers, number)}
            return [results[server] for server in servers]

        return [{transport: compare(transport, number) for transport in TRANSPORTS}
                for number in range(options.rounds)]


def sends(folder: pathlib.Path, options: Options) -> list[Result]:
    with node_with_channels(folder, options, "sends", clusters.NODES) as service:

        def measure(has_calls: bool) -> Result:
            credentials = join_calls(service)  # in both cases, so that no call times out during a measurement
            if not has_calls:
                return service.send(SEND_RATE, options.seconds)
            address = service.cluster.http_address(service.leader)
            with talking(options, "udp", address, credentials, options.seconds + 1) as finish:
                latencies = service.send(SEND_RATE, options.seconds)
                finish()
                return latencies

        rounds = [{has_calls: measure(has_calls) for has_calls in goals.alternating((False, True), number)}
                  for number in range(options.rounds)]
        return [{key: [each[False][key], each[True][key]] for key in ("p50", "p99")} for each in rounds]


def accept(_folder: pathlib.Path, options: Options) -> list[Result]:
    node = shutil.which(ROOT / "build-tools/bin/node") or "node"
    done = subprocess.run([node, ROOT / "tests/e2e/figures/accepting.mjs", str(options.rounds)],
                          env={**os.environ, "RAFTOGRAM_BUILD": str(pathlib.Path(options.daemon).parent)},
                          stdout=subprocess.PIPE, check=True)
    return list(json.loads(done.stdout))


def run_isolated(row: str, folder: pathlib.Path, options: Options) -> list[Result]:
    peers.start_loopback(folder)
    return {"packets": packets, "sends": sends, "accept": accept}[row](folder, options)


class Section(goals.Section):
    def measure(self, row: str) -> list[Result]:
        options = Options(self.daemon, self.arguments.rounds, QUICK_SECONDS if self.arguments.quick else SECONDS)
        return peers.run_in_loopback(__file__, row, self.folder, json.dumps(options))

    def run(self, say: Callable[[str], None]) -> Result:
        rows = [row for row in ROWS if row in self.arguments.calls_rows]
        if "packets" in rows and shutil.which("turnserver") is None:
            say("calls: packets is left out, because coturn is not installed")
            rows.remove("packets")
        return goals.run_rows("calls", {row: functools.partial(self.measure, row) for row in rows}, say)


REPORT = goals.Report("calls", lambda _: f"{CALLS} relayed voice calls; the baseline is coturn, or no call", [
    *(Comparison("packets", f"a packet over {transport.upper()}, CPU us", operator.itemgetter(transport), 0.5, 1)
      for transport in TRANSPORTS),
    Comparison("sends", f"{SEND_RATE} sends a second, p50 us", operator.itemgetter("p50"), None, 0),
    Comparison("sends", f"{SEND_RATE} sends a second, p99 us", operator.itemgetter("p99"), 2, 0),
    Amount("accept", "from Accept to sound in both directions, ms", "soundMs", 1000, 0),
])

if __name__ == "__main__":
    print(json.dumps(run_isolated(sys.argv[1], pathlib.Path(sys.argv[2]), Options(*json.loads(sys.argv[3])))))
