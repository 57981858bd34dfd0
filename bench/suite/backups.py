"""The section `backups`: what a scheduled backup stores and sends after a small change, what it costs the cluster's
clients and the node, and how a restore grows with the store."""

import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import signal
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator

import clusters
import files
import goals
import seaweedfs
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison, alternating
from plain_clients import Client, Service, running
from zipf_text import ZipfText

ROWS = ("backups", "paced")
MESSAGES = 1_000_000
QUICK_MESSAGES = 20_000
FILES_MIB = 1 << 10
QUICK_FILES_MIB = 20
PACED_MIB = 128
CHANNELS = 50
MORE_MESSAGES = 1000
BATCH = 1000
FILES_PER_MESSAGE = 10
QUIET_SLICES = 3
VERIFY_SECONDS = 120  # a 32nd of the series in about each slice of sends
SAMPLE_SECONDS = 0.02
BACKUP_MS_MAX = 600_000
CLUSTER = "/raftogram.v1.Cluster/"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "backups", ROWS)
    group.add_argument("--backup-messages", type=int, metavar="N", help=f"of the larger store ({MESSAGES})")
    group.add_argument("--backup-mib", type=int, metavar="N", help=f"its files of 1 MiB ({FILES_MIB})")


def execute(*words: object) -> str:
    ended = subprocess.run([*map(str, words)], capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise Failure(ended.stderr.strip())
    return ended.stdout


def send(client: Client, text: ZipfText, count: int) -> None:
    """To all channels in turn."""
    for sent in range(0, count, BATCH):
        messages = [{"channelId": f"channel{number % CHANNELS}", "authorId": f"user{number % 97}",
                     "clientMessageId": f"{random.getrandbits(96):024x}", "text": words.decode()}
                    for number, words in enumerate(text.messages(min(BATCH, count - sent)), sent)]
        client.call("SendMessages", {"messages": messages})


def fill(service: Service, text: ZipfText, messages: int, files_mib: int) -> None:
    with contextlib.closing(service.client()) as client:
        for channel_id in (files.CHANNEL, *(f"channel{number}" for number in range(CHANNELS))):
            client.call("CreateChannel", {"channelId": channel_id})
        send(client, text, messages)
        for first in range(0, files_mib, FILES_PER_MESSAGE):
            count = min(FILES_PER_MESSAGE, files_mib - first)
            ids = [files.upload(client, random.randbytes(1 << 20)) for _ in range(count)]
            client.call("SendMessage", {"channelId": files.CHANNEL, "fileIds": ids})
    service.await_flush()


def term_of(service: Service) -> int:
    with contextlib.closing(service.client()) as client:
        return int(client.call("Status", {}, CLUSTER)["term"])


class Section(goals.Section):
    bucket_folder: pathlib.Path

    def take(self, service: Service, node: int, bucket: str) -> Result:
        """SeaweedFS only appends to its volumes, so their growth is what it has received."""
        def received() -> int:
            return sum(path.stat().st_size for path in self.bucket_folder.glob(f"{bucket}_*.dat"))

        before, begin = received(), time.monotonic()
        with contextlib.closing(service.client(node=node)) as client:
            client.connection.timeout = None
            client.headers["connect-timeout-ms"] = str(BACKUP_MS_MAX)
            response = client.call("TakeBackup", {}, CLUSTER)
        return {"stored": int(response.get("storedBytes", 0)), "sent": received() - before,
                "seconds": time.monotonic() - begin}

    def take_first(self, service: Service, node: int, bucket: str) -> Result:
        """Beside sends, and with the node's highest memory."""
        def p99() -> float:
            seconds = files.SEND_SECONDS_FACTOR * self.arguments.seconds
            return float(service.send(files.SEND_RATE, seconds, "-size", self.arguments.size)["p99"])

        def watch_memory() -> int:
            """/proc/PID/status is cheap to read, and does not stop the node as smaps would."""
            status = pathlib.Path(f"/proc/{service.cluster.processes[node].pid}/status")
            peak = 0
            while peak == 0 or not taken.done():
                peak = max(peak, int(status.read_text().split("RssAnon:")[1].split()[0]) << 10)
                time.sleep(SAMPLE_SECONDS)
            return peak

        def quiet() -> float:
            os.sync()
            return statistics.median(p99() for _ in range(1 if self.arguments.quick else QUIET_SLICES))

        before = quiet()  # the series is still all but empty
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            taken = pool.submit(self.take, service, node, bucket)
            memory = pool.submit(watch_memory)
            slices = [p99()]
            while not taken.done():
                slices.append(p99())
        verifying = quiet()
        # The disk may still have been busy with the filling before. The last slice has outlasted the backup.
        return {**taken.result(), "memory": memory.result(), "quiet": min(before, verifying), "verifying": verifying,
                "slices": slices[:-1] or slices}

    def restore_seconds(self, cluster: clusters.Raftogram, messages: int) -> float:
        cluster.stop()
        config, path = cluster.folder / "node1.yaml", cluster.folder / "fetched.backup"
        cluster.data_dir(0).rename(cluster.folder / "lost")
        begin = time.monotonic()
        execute(self.build / "raftogramctl", "backup", "fetch", "latest", path, "-config", config)
        execute(self.daemon, "-config", config, "-restore", path)
        seconds = time.monotonic() - begin
        info = execute(self.build / "raftogramctl", "backup", "info", path, "-o", "json")
        restored = int(json.loads(info)["messageCount"])
        if restored < messages:
            raise Failure(f"the backup has {restored:,} of {messages:,} messages")
        return seconds

    @contextlib.contextmanager
    def service(self, store: seaweedfs.Store, name: str) -> Iterator[Service]:
        with store.bucket(name) as s3:
            key_file = self.bucket_folder.with_name(f"{name}.key")
            execute("age-keygen", "-o", key_file)
            settings = (f"files: {{quota: 64GiB}}\nbackups: {{every: 365d, verify_every: {VERIFY_SECONDS}s, "
                        f"key_file: {key_file}, s3: {s3}}}\n")
            cluster = clusters.Raftogram(self.folder, self.daemon, name, settings=settings)
            cluster.has_own_sessions = False
            with running(cluster, self.arguments.keep) as service:
                self.take(service, service.leader, name)  # or the schedule would take one during the filling
                yield service

    def measure(self, store: seaweedfs.Store, name: str, text: ZipfText, size: tuple[int, int]) -> Result:
        with self.service(store, name) as service:
            fill(service, text, *size)
            node = (service.leader + 1) % clusters.NODES
            service.cluster.signal_node(node, signal.SIGTERM)
            service.restart(node)
            other = next(each for each in range(clusters.NODES) if each not in (node, service.leader))
            term = term_of(service)
            result = {"first": self.take_first(service, node, name)}
            if name == "whole":
                self.take(service, node, name)  # of the sends beside the first
                for key, taker in (("same", node), ("other", other)):
                    with contextlib.closing(service.client()) as client:
                        send(client, text, MORE_MESSAGES)
                    result[key] = self.take(service, taker, name)
            return {**result, "elections": term_of(service) - term,
                    "restore": self.restore_seconds(service.cluster, size[0])}

    def paced_round(self, store: seaweedfs.Store, text: ZipfText, number: int) -> Result:
        """Each first backup needs a cluster of its own."""
        result: Result = {}
        seconds = files.SEND_SECONDS_FACTOR * self.arguments.seconds
        for case in alternating(("quiet", "beside"), number):
            name = f"{case}{number}"
            with self.service(store, name) as service, contextlib.ExitStack() as stack:
                fill(service, text, BATCH, QUICK_FILES_MIB if self.arguments.quick else PACED_MIB)
                os.sync()
                if case == "beside":
                    result["p99"] = service.send(files.SEND_RATE, seconds)["p99"]
                    result["slices"] = stack.enter_context(files.sending(service, files.SEND_RATE, seconds))
                result[case] = self.take(service, (service.leader + 1) % clusters.NODES, name)["seconds"]
        return result

    def run(self, say: Callable[[str], None]) -> Result:
        is_quick = self.arguments.quick
        messages = self.arguments.backup_messages or (QUICK_MESSAGES if is_quick else MESSAGES)
        files_mib = self.arguments.backup_mib or (QUICK_FILES_MIB if is_quick else FILES_MIB)
        document: Result = {"messages": messages, "filesMib": files_mib, "rows": {}, "failures": []}
        program = seaweedfs.find()
        if program is None:
            say("backups: needs SeaweedFS (./do setup); left out")
            return document
        with (tempfile.TemporaryDirectory(dir="/dev/shm") as memory,  # a real bucket does not share the nodes' disk
              seaweedfs.running(program, pathlib.Path(memory) / "seaweedfs", is_remote=True) as store):
            self.bucket_folder = pathlib.Path(memory) / "seaweedfs"
            text = ZipfText()

            def both() -> list[Result]:
                tenth = self.measure(store, "tenth", text, (messages // 10, files_mib // 10))
                whole = self.measure(store, "whole", text, (messages, files_mib))
                first = whole["first"]
                shares = {f"{key} {what}": 100 * whole[key][what] / first[what]
                          for key in ("same", "other") for what in ("stored", "sent")}
                return [{**whole, **shares, "tenth": tenth, "p99": p99, "bytes": first["stored"],
                         "seconds": first["seconds"], "laterSeconds": whole["same"]["seconds"]}
                        for p99 in first["slices"]]

            def paced() -> list[Result]:
                return [self.paced_round(store, text, number) for number in range(self.arguments.rounds)]

            rows = {"backups": both, "paced": paced}
            return {**document, **goals.run_rows("backups", {row: rows[row] for row in self.arguments.backups_rows},
                                                 say)}


def title(document: Result) -> str:
    return (f"The store has {document['messages']:,} messages and {document['filesMib']:,} MiB of files. The baseline "
            f"of memory and restore is a tenth of that. `paced` has {PACED_MIB} MiB of files")


REPORT = goals.Report("backups", title, [
    Amount("backups", "the first backup, MiB", "bytes", unit=2**20, is_once=True),
    Amount("backups", "the first backup, s", "seconds", is_once=True),
    Amount("backups", f"a backup after {MORE_MESSAGES:,} more messages, s", "laterSeconds", is_once=True),
    *(Amount("backups", f"{what} by {who} for them, % of the first", f"{key} {what}", 1, 3, is_once=True,
             relation="at most")
      for key, who in (("same", "the same node"), ("other", "another node")) for what in ("stored", "sent")),
    Comparison("backups", "sends without and during the first backup, p99 ms",
               lambda run: (run["first"]["quiet"] / 1000, run["p99"] / 1000), 2),
    Comparison("backups", "sends without and during its verification, p99 ms",
               lambda run: (run["first"]["quiet"] / 1000, run["first"]["verifying"] / 1000), 2),
    Amount("backups", "elections", "elections", 0, 0, is_once=True, relation="at most"),
    Comparison("backups", "memory during the first backup, MiB",
               lambda run: (run["tenth"]["first"]["memory"] / 2**20, run["first"]["memory"] / 2**20), 1.5, 1),
    Comparison("backups", "fetch and restore, s", lambda run: (run["tenth"]["restore"], run["restore"]), 12),
    Comparison("paced", f"a first backup alone and beside {files.SEND_RATE} sends a second, s",
               lambda run: (run["quiet"], run["beside"]), 1.5),
    Comparison("paced", "sends without and during it, p99 ms",
               lambda run: (run["p99"] / 1000, run["slices"][0] / 1000), 2),
])
