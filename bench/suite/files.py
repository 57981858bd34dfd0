"""The section `files`: what uploads and downloads cost, and what they do to other clients. Each row starts a cluster
of its own."""

import argparse
import base64
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import statistics
import threading
import time
from collections.abc import Callable, Iterator

import clusters
import goals
import nginx_server
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison, alternating
from plain_clients import Client, Service, running
from private_clients import Signer

ROWS = ("sends", "paced", "upload", "tus", "download", "ranges", "memory")
FILE_MIB = 25
QUICK_FILE_MIB = 1
CHANNEL = "files"
SEND_RATE = 500
CHAT_RATE = 100  # of the messages beside a timed upload
SEND_SECONDS_FACTOR = 3  # of --seconds: a p99 needs many sends
UPLOADS_PER_ROUND = 3
DOWNLOADS_PER_ROUND = 10
READ_BYTES = 1 << 20
VOICE_BYTES = 100_000
RANGE_BYTES = 16_000
RANGES_PER_ROUND = 200
MEMORY_MIB = 512  # limits.memory, as by default
BUSY_UPLOADS = 50
STALLED_DOWNLOADS = 200
SAMPLE_SECONDS = 0.1


def add_arguments(parser: argparse.ArgumentParser) -> None:
    goals.add_group(parser, "files", ROWS)


def upload(client: Client, content: bytes) -> str:
    client.request(f"/v1/files?channel={CHANNEL}&name=bench.bin", content, "application/octet-stream")
    stored = json.load(client.response())
    if int(stored["size"]) != len(content):
        raise Failure(f"{stored['size']} of {len(content)} bytes were stored")
    return str(stored["fileId"])


def upload_resumably(client: Client, content: bytes) -> str:
    """With the two requests of a tus client."""
    def send(method: str, path: str, headers: dict[str, str], body: bytes, status: int) -> str:
        client.connection.request(method, path, body, {**client.headers, "tus-resumable": "1.0.0", **headers})
        response = client.connection.getresponse()
        text = response.read()
        if response.status != status:
            raise Failure(f"{method} {path}: {response.status} {text!r}")
        return response.headers.get("location", path)

    channel = base64.b64encode(CHANNEL.encode()).decode()
    path = send("POST", "/v1/uploads", {"upload-length": str(len(content)),
                                        "upload-metadata": f"channel {channel},filename {channel}"}, b"", 201)
    send("PATCH", path, {"upload-offset": "0", "content-type": "application/offset+octet-stream"}, content, 204)
    return path.rpartition("/")[2]


def attach(client: Client, file_id: str) -> str:
    """A caller may have only a few unattached uploads."""
    client.call("SendMessage", {"channelId": CHANNEL, "fileIds": [file_id]})
    return file_id


def download(client: Client, path: str, size: int) -> None:
    buffer = bytearray(READ_BYTES)
    client.request(path)
    response = client.response()
    received = sum(iter(lambda: response.readinto(buffer), 0))
    if received != size:
        raise Failure(f"{path}: received {received} of {size} bytes")


def download_range(client: Client, path: str, content: bytes, offset: int) -> None:
    client.connection.request("GET", path, headers={"range": f"bytes={offset}-{offset + RANGE_BYTES - 1}"})
    if client.connection.getresponse().read() != content[offset:offset + RANGE_BYTES]:
        raise Failure(f"{path}: the range at {offset} has other bytes")


def write_copies(folder: pathlib.Path, content: bytes) -> None:
    for number in range(clusters.NODES):
        with open(folder / f"copy{number}", "wb") as copy:
            copy.write(content)
            copy.flush()
            os.fsync(copy.fileno())


@contextlib.contextmanager
def uploading(service: Service, content: bytes) -> Iterator[None]:
    """Uploads one file after the other during the block."""
    is_over = threading.Event()

    def work() -> None:
        with contextlib.closing(service.client()) as client:
            while not is_over.is_set():
                attach(client, upload(client, content))

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        uploads = pool.submit(work)
        try:
            yield
        finally:
            is_over.set()
        uploads.result()


@contextlib.contextmanager
def sending(service: Service, rate: int, seconds: float) -> Iterator[list[float]]:
    """Sends throughout the block, in slices of `seconds`. Afterwards, the list has the p99 of each in us."""
    is_over = threading.Event()
    slices: list[float] = []

    def work() -> None:
        while not is_over.is_set():
            slices.append(service.send(rate, seconds)["p99"])

    with concurrent.futures.ThreadPoolExecutor(1) as pool, contextlib.closing(service.client()) as client:
        before = client.metric("messages_applied_total")
        sends = pool.submit(work)
        try:
            while not sends.done() and client.metric("messages_applied_total") == before:
                time.sleep(SAMPLE_SECONDS)
            yield slices
        finally:
            is_over.set()
        sends.result()


def time_pair(cases: tuple[tuple[str, Callable[[], object]], tuple[str, Callable[[], object]]], count: int,
              between: Callable[[], None] = lambda: None) -> Result:
    """The median seconds of each case, in turn."""
    times: dict[str, list[float]] = {case: [] for case, _ in cases}
    for number in range(count):
        for case, action in alternating(cases, number):
            begin = time.perf_counter()
            action()
            times[case].append(time.perf_counter() - begin)
            between()
    return {case: statistics.median(found) for case, found in times.items()}


class Section(goals.Section):
    def __init__(self, arguments: argparse.Namespace, folder: pathlib.Path, daemon: str) -> None:
        super().__init__(arguments, folder, daemon)
        self.content = random.randbytes((QUICK_FILE_MIB if arguments.quick else FILE_MIB) << 20)
        self.nginx = nginx_server.find()

    @contextlib.contextmanager
    def service(self, name: str, settings: str = "", token: str = "") -> Iterator[tuple[Service, Client]]:
        cluster = clusters.Raftogram(self.folder, self.daemon, name, settings=f"files: {{quota: 64GiB}}\n{settings}")
        with running(cluster, self.arguments.keep) as service, contextlib.closing(service.client(token)) as client:
            client.call("CreateChannel", {"channelId": CHANNEL})
            yield service, client

    def sends_round(self, service: Service, number: int) -> Result:
        result: Result = {}
        for case in alternating(("quiet", "busy"), number):
            with contextlib.ExitStack() as stack:
                if case == "busy":
                    stack.enter_context(uploading(service, self.content))
                # By the log, because the last upload ends at full speed, after the sends.
                begin, before = time.monotonic(), max(service.metrics("log_written_bytes_total"))
                result[case] = service.send(SEND_RATE, SEND_SECONDS_FACTOR * self.arguments.seconds,
                                            "-size", self.arguments.size)["p99"]
                written = max(service.metrics("log_written_bytes_total")) - before
                result[f"{case}BytesPerSecond"] = written / (time.monotonic() - begin)
            service.await_flush()
        return result

    def sends(self) -> list[Result]:
        with self.service("sends") as (service, _):
            term = max(service.metrics("term"))
            rounds = [self.sends_round(service, number) for number in range(self.arguments.rounds)]
            elections = max(service.metrics("term")) - term
            return [{**each, "elections": elections} for each in rounds]

    def paced_round(self, service: Service, client: Client, number: int) -> Result:
        result: Result = {}
        for case in alternating(("alone", "beside"), number):
            with contextlib.ExitStack() as stack:
                if case == "beside":
                    stack.enter_context(sending(service, CHAT_RATE, SEND_SECONDS_FACTOR * self.arguments.seconds))
                begin = time.perf_counter()
                ids = [upload(client, self.content) for _ in range(UPLOADS_PER_ROUND)]
                result[case] = len(ids) * len(self.content) / (time.perf_counter() - begin)
            client.call("SendMessage", {"channelId": CHANNEL, "fileIds": ids})
            service.await_flush()
        return result

    def paced(self) -> list[Result]:
        with self.service("paced") as (service, client):
            return [self.paced_round(service, client, number) for number in range(self.arguments.rounds)]

    def upload(self) -> list[Result]:
        with self.service("upload") as (service, client):
            unattached: list[str] = []

            def clean_up() -> None:
                while unattached:
                    attach(client, unattached.pop())
                for copy in self.folder.glob("copy*"):
                    copy.unlink()
                service.await_flush()

            cases = (("copies", lambda: write_copies(self.folder, self.content)),
                     ("upload", lambda: unattached.append(upload(client, self.content))))
            return [time_pair(cases, UPLOADS_PER_ROUND, clean_up) for _ in range(self.arguments.rounds)]

    def tus(self) -> list[Result]:
        with self.service("tus") as (service, client):
            unattached: list[str] = []

            def clean_up() -> None:
                attach(client, unattached.pop())
                service.await_flush()

            cases = (("whole", lambda: unattached.append(upload(client, self.content))),
                     ("tus", lambda: unattached.append(upload_resumably(client, self.content))))
            rounds = [time_pair(cases, UPLOADS_PER_ROUND, clean_up) for _ in range(self.arguments.rounds)]
            return [{case: len(self.content) / seconds for case, seconds in each.items()} for each in rounds]

    def download(self) -> list[Result]:
        assert self.nginx is not None
        size = len(self.content)
        (self.folder / "bench.bin").write_bytes(self.content)
        with (self.service("download") as (service, client),
              nginx_server.running(self.nginx, self.folder, f"sendfile on; root {self.folder};") as nginx,
              contextlib.closing(Client(nginx.address)) as reference):
            path = f"/v1/files/{attach(client, upload(client, self.content))}"
            service.await_flush()
            cases = (("nginx", lambda: download(reference, "/bench.bin", size)),
                     ("download", lambda: download(client, path, size)))
            rounds = [time_pair(cases, DOWNLOADS_PER_ROUND) for _ in range(self.arguments.rounds)]
            return [{case: size / seconds for case, seconds in each.items()} for each in rounds]

    def ranges(self) -> list[Result]:
        with self.service("ranges") as (service, client):
            def reading(content: bytes, offset: int) -> Callable[[], None]:
                path = f"/v1/files/{attach(client, upload(client, content))}"
                return lambda: download_range(client, path, content, offset)

            small = ("small", reading(self.content[:VOICE_BYTES], 0))
            ends = (("first", reading(self.content, 0)),
                    ("last", reading(self.content, len(self.content) - RANGE_BYTES)))
            service.await_flush()
            return [{end[0]: time_pair((small, end), RANGES_PER_ROUND) for end in ends}
                    for _ in range(self.arguments.rounds)]

    def memory(self) -> list[Result]:
        """Once. Each upload has its own user, and together they are larger than limits.memory."""
        signer = Signer(self.folder / "keys")
        tokens = [signer.token(f"user{number}") for number in range(BUSY_UPLOADS)]
        settings = (f"limits: {{memory: {MEMORY_MIB}MiB, per_client: {{connections: 0}}}}\n"
                    f"auth:\n  mode: required\n  jwt: {{keys_dir: {self.folder}/keys}}\n"
                    '  roles: {member: {channels: {"*": [read, send, create]}}}\n')
        half = self.content[:len(self.content) // 2]
        with self.service("memory", settings, tokens[0]) as (service, client), contextlib.ExitStack() as stack:
            def connect(number: int) -> Client:
                return stack.enter_context(contextlib.closing(service.client(tokens[number % BUSY_UPLOADS])))

            path = f"/v1/files/{attach(client, upload(client, self.content))}"
            for number in range(STALLED_DOWNLOADS):
                reader = connect(number)
                reader.request(path)
                stack.enter_context(reader.response())
            pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(BUSY_UPLOADS))
            uploads = [pool.submit(upload, connect(number), half) for number in range(BUSY_UPLOADS)]
            samples = service.cluster.memory_bytes()
            while concurrent.futures.wait(uploads, SAMPLE_SECONDS).not_done:
                samples += service.cluster.memory_bytes()
            for each in uploads:
                each.result()
            return [{key: max(sample[key] for sample in samples) for key in ("Anonymous", "Rss")}]

    def run(self, say: Callable[[str], None]) -> Result:
        rows = {row: getattr(self, row) for row in ROWS if row in self.arguments.files_rows}
        if self.nginx is None and rows.pop("download", None):
            say("files: download needs nginx (./do setup, or Debian's nginx); left out")
        return {"fileBytes": len(self.content), **goals.run_rows("files", rows, say)}


def title(document: Result) -> str:
    return (f"Files have {document['fileBytes'] >> 20} MiB. `sends` compares {SEND_RATE} sends a second beside "
            f"continuous uploads to without them, `paced` an upload beside {CHAT_RATE} sends a second to one alone, "
            f"`upload` an upload to {clusters.NODES} synced local copies, `tus` /v1/uploads to /v1/files, `download` "
            f"a node to nginx, and `ranges` a file to one of {VOICE_BYTES // 1000} kB. `memory` has {BUSY_UPLOADS} "
            f"uploads and {STALLED_DOWNLOADS} stalled downloads")


def range_line(end: str) -> Comparison:
    return Comparison("ranges", f"the {end} {RANGE_BYTES // 1000} kB, ms",
                      lambda run: (run[end]["small"] * 1000, run[end][end] * 1000), 1.2)


REPORT = goals.Report("files", title, [
    Comparison("sends", "p99 ms", lambda run: (run["quiet"] / 1000, run["busy"] / 1000), 2),
    Amount("sends", "elections", "elections", 0, 0, is_once=True, relation="at most"),
    Amount("sends", "uploaded meanwhile, MiB/s", "busyBytesPerSecond", digits=0, unit=2**20),
    Comparison("paced", "MiB/s", lambda run: (run["alone"] / 2**20, run["beside"] / 2**20), 0.5, 0,
               relation="at least"),
    Comparison("upload", "ms", lambda run: (run["copies"] * 1000, run["upload"] * 1000), 3, 0),
    Comparison("tus", "MiB/s", lambda run: (run["whole"] / 2**20, run["tus"] / 2**20), 0.9, 0, relation="at least"),
    Comparison("download", "MiB/s", lambda run: (run["nginx"] / 2**20, run["download"] / 2**20), 0.5, 0,
               relation="at least"),
    range_line("first"),
    range_line("last"),
    Comparison("memory", "`limits.memory` and peak anonymous memory, MiB",
               lambda run: (MEMORY_MIB, run["Anonymous"] / 2**20), 1, 0),
    Amount("memory", "peak RSS with the mapped store, MiB", "Rss", digits=0, unit=2**20),
])
