"""The section `s3`: what a node adds to transfers with an S3 store, and what they cost its other clients and its own
store. Each row has a cluster and a bucket of its own."""

import argparse
import concurrent.futures
import contextlib
import functools
import hashlib
import pathlib
import random
import shutil
import statistics
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

import clusters
import files
import goals
import seaweedfs
from connection_clients import Result
from goals import Amount, Comparison, alternating
from plain_clients import Client, Service, running

ROWS = ("upload", "download", "sends", "growth")
UPLOADS_PER_ROUND = 7
GROWTH_GOAL_MIB = 10 << 10
GROWTH_MIB = 1 << 10
QUICK_GROWTH_MIB = 40
FILES_PER_MESSAGE = 10
STORE_MIB = 3 << 10
QUICK_STORE_MIB = 512


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "s3", ROWS)
    group.add_argument("--s3-growth-mib", type=int, metavar="N",
                       help=f"files of 1 MiB that the row growth uploads (default {GROWTH_MIB})")


@contextlib.contextmanager
def repeating(action: Callable[[], object]) -> Iterator[list[float]]:
    """Repeats the action during the block. The list gets the seconds of each."""
    is_over = threading.Event()
    times: list[float] = []

    def work() -> None:
        while not is_over.is_set():
            begin = time.perf_counter()
            action()
            times.append(time.perf_counter() - begin)

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        done = pool.submit(work)
        try:
            yield times
        finally:
            is_over.set()
        done.result()


class Section(goals.Section):
    def __init__(self, arguments: argparse.Namespace, folder: pathlib.Path, daemon: str) -> None:
        super().__init__(arguments, folder, daemon)
        self.content = random.randbytes((files.QUICK_FILE_MIB if arguments.quick else files.FILE_MIB) << 20)
        self.sha256 = hashlib.sha256(self.content).hexdigest()
        self.growth_mib = max(1, arguments.s3_growth_mib or (QUICK_GROWTH_MIB if arguments.quick else GROWTH_MIB))

    def run_row(self, store: seaweedfs.Store, row: str) -> list[Result]:
        measure: Callable[[Service, Client, seaweedfs.DirectClient], list[Result]] = getattr(self, row)
        with store.bucket(row) as s3, store.client() as direct:
            cluster = clusters.Raftogram(self.folder, self.daemon, row, settings=f"files: {{quota: 64GiB, s3: {s3}}}\n")
            with running(cluster, self.arguments.keep) as service, contextlib.closing(service.client()) as client:
                client.call("CreateChannel", {"channelId": files.CHANNEL})
                return measure(service, client, direct)

    def upload(self, _: Service, client: Client, direct: seaweedfs.DirectClient) -> list[Result]:
        unattached: list[str] = []

        def attach() -> None:
            while unattached:
                files.attach(client, unattached.pop())

        cases = (("direct", lambda: direct.put(f"/upload/{random.getrandbits(64)}", self.content, self.sha256)),
                 ("node", lambda: unattached.append(files.upload(client, self.content))))
        return [files.time_pair(cases, UPLOADS_PER_ROUND, attach) for _ in range(self.arguments.rounds)]

    def download(self, _: Service, client: Client, direct: seaweedfs.DirectClient) -> list[Result]:
        size = len(self.content)
        path = f"/v1/files/{files.attach(client, files.upload(client, self.content))}"
        direct.put("/download/direct", self.content, self.sha256)
        direct.sign("GET", "/download/direct")
        cases = (("direct", lambda: files.download(direct, "/download/direct", size)),
                 ("node", lambda: files.download(client, path, size)))
        rounds = [files.time_pair(cases, files.DOWNLOADS_PER_ROUND) for _ in range(self.arguments.rounds)]
        return [{case: size / seconds for case, seconds in each.items()} for each in rounds]

    def sends(self, service: Service, client: Client, direct: seaweedfs.DirectClient) -> list[Result]:
        seconds = files.SEND_SECONDS_FACTOR * self.arguments.seconds
        uploads: dict[str, Callable[[], object]] = {
            "node": lambda: files.attach(client, files.upload(client, self.content)),
            "direct": lambda: direct.put(f"/sends/{random.getrandbits(64)}", self.content, self.sha256),
        }

        def send() -> float:
            return float(service.send(files.SEND_RATE, seconds, "-size", self.arguments.size)["p99"])

        def one_round(number: int) -> Result:
            result: Result = {"quiet": send()}
            with repeating(uploads["node"]) as times:
                time.sleep(seconds / 2)
            result["aloneBytesPerSecond"] = len(self.content) / statistics.mean(times)
            for case in alternating(("node", "direct"), number):
                with repeating(uploads[case]) as times:
                    result[case] = send()
                result[f"{case}BytesPerSecond"] = len(self.content) / statistics.mean(times)
            return result

        return [one_round(number) for number in range(self.arguments.rounds)]

    def growth(self, service: Service, client: Client, _: seaweedfs.DirectClient) -> list[Result]:
        """Once. Free pages do not count, because their number does not grow with the files."""
        def used_bytes() -> float:
            service.await_flush()
            return client.metric("store_bytes") - client.metric("store_free_bytes")

        before = used_bytes()
        for first in range(0, self.growth_mib, FILES_PER_MESSAGE):
            count = min(FILES_PER_MESSAGE, self.growth_mib - first)
            ids = [files.upload(client, self.content[:1 << 20]) for _number in range(count)]
            client.call("SendMessage", {"channelId": files.CHANNEL, "fileIds": ids})
        return [{"bytes": (used_bytes() - before) * GROWTH_GOAL_MIB / self.growth_mib}]

    def run(self, say: Callable[[str], None]) -> Result:
        document: Result = {"fileBytes": len(self.content), "growthMib": self.growth_mib, "rows": {}, "failures": []}
        program = seaweedfs.find()
        if program is None:
            say("s3: needs SeaweedFS (./do setup); left out")
            return document
        needed_mib = max(QUICK_STORE_MIB if self.arguments.quick else STORE_MIB, self.growth_mib)
        if shutil.disk_usage("/dev/shm").free < needed_mib << 20:
            return {**document, "failures": [f"s3: needs {needed_mib:,} MiB free in /dev/shm"]}
        # On the nodes' disk, the writeback of its files would stall their logs, in whichever phase it happens.
        with (tempfile.TemporaryDirectory(dir="/dev/shm") as memory,
              seaweedfs.running(program, pathlib.Path(memory) / "seaweedfs") as store):
            rows = {row: functools.partial(self.run_row, store, row) for row in ROWS if row in self.arguments.s3_rows}
            return {**document, **goals.run_rows("s3", rows, say)}


def title(document: Result) -> str:
    return (f"Files have {document['fileBytes'] >> 20} MiB. `upload` and `download` compare a node to SeaweedFS alone. "
            f"`sends` has {files.SEND_RATE} sends a second. `growth` is scaled from {document['growthMib']:,} files of "
            "1 MiB")


REPORT = goals.Report("s3", title, [
    Comparison("upload", "ms", lambda run: (run["direct"] * 1000, run["node"] * 1000), 2, 0),
    Comparison("download", "MiB/s", lambda run: (run["direct"] / 2**20, run["node"] / 2**20), 0.7, 0,
               relation="at least"),
    Comparison("sends", "without and beside uploads, p99 ms", lambda run: (run["quiet"] / 1000, run["node"] / 1000),
               1.5),
    Comparison("sends", "beside direct PUTs and beside uploads, p99 ms",
               lambda run: (run["direct"] / 1000, run["node"] / 1000), None),
    Comparison("sends", "uploads without and beside sends, MiB/s",
               lambda run: (run["aloneBytesPerSecond"] / 2**20, run["nodeBytesPerSecond"] / 2**20), None, 0),
    Amount("growth", "of a node's store for 10 GiB of files, MiB", "bytes", 10, unit=2**20),
])
