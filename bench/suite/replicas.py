"""The section `replicas`: what read replicas cost the writes of a cluster."""

import argparse
import contextlib
import pathlib
import re
import signal
import subprocess
from collections.abc import Callable

import clusters
import goals
from connection_clients import Result
from goals import Amount, Comparison
from plain_clients import Service, running

ROWS = ("frozen", "cpu")
REPLICAS = 4
REPLICAS_MAX = 16
RATE = 500
HIGH_RATE = 5000
SLICE_SECONDS = 4
QUICK_SLICE_SECONDS = 1


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "replicas", ROWS)
    group.add_argument("--replicas", type=int, choices=range(1, REPLICAS_MAX + 1), default=REPLICAS, metavar="N",
                       help=f"beside three voters ({REPLICAS})")


class Replicated(clusters.Raftogram):
    """Three voters, and then the replicas."""

    def __init__(self, folder: pathlib.Path, daemon: str, replicas: int) -> None:
        super().__init__(folder, daemon, f"replicas-{replicas}", clusters.NODES + replicas)
        for index in range(len(self.processes)):
            path = self.folder / f"node{index + 1}.yaml"
            head, peers = path.read_text().split("  peers:\n")
            voters = "".join(peers.splitlines(keepends=True)[:clusters.NODES])
            join = ", ".join(re.findall(r'raft_addr: ("[^"]+")', voters))
            path.write_text(head + (f"  peers:\n{voters}" if index < clusters.NODES else f"  join: [{join}]\n"))

    def start(self) -> None:
        super().start()
        ctl = [str(pathlib.Path(self.daemon).with_name("raftogramctl")), "-addr", self.address(self.await_leader()),
               "-timeout", "60s"]
        for index in range(clusters.NODES, len(self.processes)):
            member = f"node{index + 1}={clusters.HOST}:{self.ports[index][2]},{self.address(index)}"
            ended = subprocess.run([*ctl, "member", "add", "-replica", member], capture_output=True, text=True,
                                   check=False)
            if ended.returncode != 0:
                raise clusters.Failure(ended.stderr.strip())


def settle(service: Service) -> None:
    service.cluster.await_whole(120)
    service.await_flush()
    service.leader = service.cluster.await_leader()


class Section(goals.Section):
    @property
    def seconds(self) -> int:
        return QUICK_SLICE_SECONDS if self.arguments.quick else SLICE_SECONDS

    def p50_us(self, service: Service) -> float:
        settle(service)
        frozen = service.cluster.processes[clusters.NODES:][:1]
        for process in frozen:
            process.send_signal(signal.SIGSTOP)
        try:
            return float(service.send(RATE, self.seconds, "-size", self.arguments.size)["p50"])
        finally:
            for process in frozen:
                process.send_signal(signal.SIGCONT)

    def cpu_us(self, service: Service, rate: int) -> tuple[float, float]:
        """For one message: of the leader, and of the last node."""
        settle(service)
        with contextlib.closing(service.client()) as client:
            count, before = client.metric("messages_applied_total"), service.cluster.cpu_seconds()
            service.send(rate, self.seconds, "-size", self.arguments.size)
            after, count = service.cluster.cpu_seconds(), client.metric("messages_applied_total") - count
        return (after[service.leader] - before[service.leader]) * 1e6 / count, (after[-1] - before[-1]) * 1e6 / count

    def frozen(self, none: Service, some: Service) -> list[Result]:
        pair = (("none", none), ("some", some))
        return [{name: self.p50_us(service) for name, service in goals.alternating(pair, number)}
                for number in range(self.arguments.rounds)]

    def cpu(self, none: Service, some: Service) -> list[Result]:
        rounds: list[Result] = []
        for number in range(self.arguments.rounds):
            rounds.append({})
            for rate in (RATE, HIGH_RATE):
                times = {service: self.cpu_us(service, rate) for service in goals.alternating((none, some), number)}
                alone, (leader, replica) = times[none][0], times[some]
                rounds[-1] |= {f"leader{rate}": (alone, alone + (leader - alone) / self.arguments.replicas),
                               f"replica{rate}": replica}
        return rounds

    def run(self, say: Callable[[str], None]) -> Result:
        count, keep = self.arguments.replicas, self.arguments.keep
        with (running(Replicated(self.folder, self.daemon, 0), keep) as none,
              running(Replicated(self.folder, self.daemon, count), keep) as some):
            rows: dict[str, Callable[[], list[Result]]] = {
                "frozen": lambda: self.frozen(none, some), "cpu": lambda: self.cpu(none, some)}
            chosen = {row: rows[row] for row in ROWS if row in self.arguments.replicas_rows}
            return {"replicas": count, **goals.run_rows("replicas", chosen, say)}


def title(document: Result) -> str:
    return (f"Both rows compare three voters with {document['replicas']} read replicas to three without. In `frozen` "
            "one replica is stopped. `cpu` shows the leader's increase for one replica")


REPORT = goals.Report("replicas", title, [
    Comparison("frozen", f"{RATE} sends a second, p50 us", lambda run: (run["none"], run["some"]), 1.3, 0),
    Comparison("cpu", f"{RATE} a second, the leader's us a message", lambda run: run[f"leader{RATE}"], 1.1, 1),
    Comparison("cpu", f"{HIGH_RATE:,} a second, the leader's us a message",
               lambda run: run[f"leader{HIGH_RATE}"], 1.1, 1),
    Amount("cpu", f"{RATE} a second, a replica's us a message", f"replica{RATE}"),
    Amount("cpu", f"{HIGH_RATE:,} a second, a replica's us a message", f"replica{HIGH_RATE}"),
])
