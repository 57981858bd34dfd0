"""The section `outage`: what a follower is sent after it has missed a few writes to a large store."""

import argparse
import contextlib
import json
import random
import signal
import socket
import socketserver
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

import clusters
import files
import goals
from clusters import HOST, Failure, await_condition
from connection_clients import Result
from goals import SETTLE_SECONDS, Amount
from plain_clients import Service, running

STORE_MIB = 1024
QUICK_STORE_MIB = 150  # beside a smaller one no log is kept
WRITES = 70_000
QUICK_WRITES = 30_000
WRITE_BYTES = 143  # 10 MB in all
ABSENT = 2
SETTINGS = "files: {quota: 64GiB}\nraft: {snapshot_interval: 1s}\n"
CASES = {"same": "the same leader", "new": "a new leader"}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("the section outage")
    group.add_argument("--outage-store-mib", type=int, metavar="N", help=f"of files in the store ({STORE_MIB})")


def relay(source: socket.socket, target: socket.socket, count: Callable[[int], None]) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 18):
            count(len(data))
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


@contextlib.contextmanager
def counting(cluster: clusters.Raftogram, node: int) -> Iterator[list[int]]:
    """Puts a relay before the node's Raft port. The list gets the size of each piece that peers send there."""
    sizes: list[int] = []
    public, hidden = cluster.ports[node][2], clusters.free_ports(1)[0]
    config = cluster.folder / f"node{node + 1}.yaml"
    config.write_text(config.read_text().replace(f"bind_addr: {HOST}:{public}", f"bind_addr: {HOST}:{hidden}"))

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError), socket.create_connection((HOST, hidden)) as inner:
                for end in (inner, self.request):
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=relay, args=(inner, self.request, lambda _: None), daemon=True).start()
                relay(self.request, inner, sizes.append)

    with socketserver.ThreadingTCPServer((HOST, public), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield sizes
        finally:
            server.shutdown()


class Section(goals.Section):
    def fill(self, service: Service, mebibytes: int) -> None:
        content = random.randbytes(files.FILE_MIB << 20)
        with contextlib.closing(service.client()) as client:
            client.call("CreateChannel", {"channelId": files.CHANNEL})
            for _ in range(0, mebibytes, files.FILE_MIB):
                files.attach(client, files.upload(client, content))
        service.await_flush()

    def send(self, cluster: clusters.Raftogram, writes: int) -> None:
        """Sends again what has failed, as it does when the leader changes."""
        while writes > 0:
            words = ["send", "-to", cluster.address(await_condition("a leader", cluster.leader)), "-in-flight", 64,
                     "-seconds", 600, "-warmup", 0, "-count", writes, "-size", WRITE_BYTES]
            ended = subprocess.run([self.build / "raftogram-bench", *map(str, words)], capture_output=True, text=True,
                                   check=False)
            stored = json.loads(ended.stdout)["outcomes"]["ok"] if ended.returncode == 0 else 0
            if stored == 0:
                raise Failure(f"no send has succeeded: {ended.stderr.strip()}")
            writes -= stored

    def miss(self, service: Service, writes: int, case: str, sizes: list[int]) -> Result:
        cluster = service.cluster
        cluster.signal_node(ABSENT, signal.SIGKILL)
        cluster.await_end(ABSENT)
        self.send(cluster, writes)
        time.sleep(2 * SETTLE_SECONDS)  # a flush, and then a compaction
        leader = await_condition("a leader", cluster.leader)
        with contextlib.closing(service.client(node=leader)) as client:
            last = client.metric("applied_index")
            if case == "new":
                client.call("TransferLeadership", {"targetNodeId": f"node{2 - leader}"}, "/raftogram.v1.Cluster/")
        sizes.clear()
        begin = time.monotonic()
        cluster.start_node(ABSENT)
        await_condition("the follower to be ready", lambda: cluster.is_ready(ABSENT), 300)
        with contextlib.closing(service.client(node=ABSENT)) as client:
            await_condition("the follower to catch up", lambda: client.metric("applied_index") >= last, 300)
        if sum(sizes) < writes * WRITE_BYTES:
            raise Failure(f"the relay has counted only {sum(sizes):,} bytes, less than the payloads")
        return {f"{case}Bytes": sum(sizes), f"{case}Seconds": time.monotonic() - begin}

    def missed(self, mebibytes: int, writes: int) -> list[Result]:
        cluster = clusters.Raftogram(self.folder, self.daemon, "missed", settings=SETTINGS)
        with counting(cluster, ABSENT) as sizes, running(cluster, self.arguments.keep) as service:
            self.fill(service, mebibytes)
            return [self.miss(service, writes, "same", sizes) | self.miss(service, writes, "new", sizes)
                    for _ in range(self.arguments.rounds)]

    def run(self, say: Callable[[str], None]) -> Result:
        mebibytes = self.arguments.outage_store_mib or (QUICK_STORE_MIB if self.arguments.quick else STORE_MIB)
        writes = QUICK_WRITES if self.arguments.quick else WRITES
        rows = {"missed": lambda: self.missed(mebibytes, writes)}
        return {"storeMib": mebibytes, "writes": writes, **goals.run_rows("outage", rows, say)}


def title(document: Result) -> str:
    return (f"A follower has missed {document['writes']:,} sends with {document['writes'] * WRITE_BYTES / 1e6:.0f} MB "
            f"of payload, beside {document['storeMib']:,} MiB of files")


REPORT = goals.Report("outage", title, [
    *(Amount("missed", f"MB sent to it by {text}", f"{case}Bytes", 20, unit=10**6, relation="at most")
      for case, text in CASES.items()),
    *(Amount("missed", f"seconds from its start until it has caught up with {text}", f"{case}Seconds")
      for case, text in CASES.items()),
])
