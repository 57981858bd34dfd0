"""The section `search`: how queries scale with the number of messages, and what the index costs."""

import argparse
import collections
import contextlib
import functools
import json
import pathlib
import signal
import statistics
import time
from collections.abc import Callable, Iterator

import clusters
import goals
from clusters import Failure
from connection_clients import Result
from goals import SETTLE_SECONDS, Amount, Comparison, alternating
from plain_clients import MESSENGER, Client, Service, running
from private_clients import Signer
from zipf_text import ZipfText

ROWS = ("index", "query", "sends")
MESSAGES = 5_000_000
QUICK_MESSAGES = 20_000
FEW_PART = 10  # the small node has this many times fewer
CHANNELS = 1000
READERS = {"all": "*", "few": "c00*"}  # their roles' patterns; the second has 1 % of the channels
BATCH = 1000
BATCHES_IN_FLIGHT = 4
PAGE = 20
RANKS = {"rare": range(10_000, 12_000), "common": range(1, 21)}  # a rare word fills a page on the small node too
QUERIES = 200  # of each kind in a round
SEND_RATE = 1000
SEND_SLICES = 4  # on each cluster in a round
POLL_SECONDS = 0.1
STALL_SECONDS = 60
SEARCH_ON = "search: {enabled: true}\n"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "search", ROWS)
    group.add_argument("--search-messages", type=int, metavar="N", help=f"to compare with a tenth of it ({MESSAGES})")


def check_arguments(parser: argparse.ArgumentParser, arguments: argparse.Namespace) -> None:
    if arguments.search_messages is None:
        arguments.search_messages = QUICK_MESSAGES if arguments.quick else MESSAGES
    if arguments.search_messages <= 0 or arguments.search_messages % (FEW_PART * BATCH):
        parser.error(f"--search-messages: must be a positive multiple of {FEW_PART * BATCH}")


@functools.cache
def field_head(number: int, size: int) -> bytes:
    """The tag and length of a protobuf field of fewer than 2^14 bytes."""
    return bytes([number << 3 | 2, *([size] if size < 128 else [size & 127 | 128, size >> 7])])


def encode_batch(channels: list[bytes], texts: list[bytes]) -> bytes:
    """A SendMessagesRequest."""
    messages = [field_head(1, len(channel)) + channel + field_head(3, len(text)) + text
                for channel, text in zip(channels, texts, strict=True)]
    return b"".join([field_head(1, len(message)) + message for message in messages])


def await_index(service: Service, token: str = "", indexed: int = 0) -> None:
    """Until no node has a lag, and each has indexed so many messages since its start."""
    last, deadline = 0.0, time.monotonic() + STALL_SECONDS
    while True:
        totals = service.metrics("search_indexed_total", token)
        is_reordering = max(service.metrics("search_reordering", token)) > 0
        if min(totals) >= indexed and max(service.metrics("search_lag_messages", token)) == 0 and not is_reordering:
            return
        if sum(totals) != last or is_reordering:
            last, deadline = sum(totals), time.monotonic() + STALL_SECONDS
        if time.monotonic() > deadline:
            raise Failure(f"nothing was indexed for {STALL_SECONDS} s")
        time.sleep(POLL_SECONDS)


def fill(service: Service, token: str, text: ZipfText, count: int) -> int:
    """Returns the bytes of text."""
    channels = [b"c%03d" % number for number in range(CHANNELS)]
    clients = [service.client(token) for _ in range(BATCHES_IN_FLIGHT)]
    for channel in channels:
        clients[0].call("CreateChannel", {"channelId": channel.decode()})
    waiting: collections.deque[Client] = collections.deque()
    text_bytes = 0
    for number in range(count // BATCH):
        texts = text.messages(BATCH)
        text_bytes += sum(map(len, texts))
        body = encode_batch(text.random.choices(channels, k=BATCH), texts)
        if len(waiting) == len(clients):
            waiting.popleft().response().read()
        waiting.append(clients[number % len(clients)])
        waiting[-1].request(MESSENGER + "SendMessages", body, "application/proto")
    for client in waiting:
        client.response().read()
    for client in clients:
        client.close()
    return text_bytes


def restart_with_search(service: Service) -> float:
    """Returns the time of the new start."""
    service.cluster.signal_node(0, signal.SIGTERM)
    service.cluster.await_end(0, 120)
    with open(service.cluster.folder / "node1.yaml", "a") as configuration:
        configuration.write(SEARCH_ON)
    begin = time.monotonic()
    service.start()
    return begin


def time_query(client: Client, word: str) -> tuple[float, Result]:
    """Returns the milliseconds without parsing, and the response."""
    body = json.dumps({"query": word, "limit": PAGE}).encode()
    begin = time.perf_counter()
    client.request(MESSENGER + "SearchMessages", body)
    response = client.response().read()
    milliseconds = (time.perf_counter() - begin) * 1000
    page = json.loads(response)
    if not all(word in hit["text"].split() for hit in page.get("hits", [])):
        raise Failure(f"a hit does not have the word {word}")
    return milliseconds, page


class Section(goals.Section):
    def __init__(self, arguments: argparse.Namespace, folder: pathlib.Path, daemon: str) -> None:
        super().__init__(arguments, folder, daemon)
        self.text = ZipfText()
        signer = Signer(self.folder / "keys")
        self.tokens = {reader: signer.token(reader, reader) for reader in READERS}
        self.nodes: dict[str, Service] = {}  # those that are filled and indexed
        self.stack = contextlib.ExitStack()

    def service(self, name: str, nodes: int, settings: str) -> contextlib.AbstractContextManager[Service]:
        return running(clusters.Raftogram(self.folder, self.daemon, name, nodes, settings), self.arguments.keep)

    def load(self, name: str, count: int) -> Result:
        """Fills a node while search is off, so that indexing can be timed alone."""
        roles = "".join(f'    {reader}: {{channels: {{"{pattern}": [read, send, create]}}, cluster: [status]}}\n'
                        for reader, pattern in READERS.items())
        service = self.stack.enter_context(self.service(
            name, 1, f"auth:\n  mode: required\n  jwt: {{keys_dir: {self.folder}/keys}}\n  roles:\n{roles}"))
        token, begin = self.tokens["all"], time.monotonic()
        text_bytes = fill(service, token, self.text, count)
        fill_seconds = time.monotonic() - begin
        begin = restart_with_search(service)
        await_index(service, token, count)
        rate = count / (time.monotonic() - begin)
        time.sleep(SETTLE_SECONDS)
        self.nodes[name] = service
        return {"fillSeconds": fill_seconds, "rate": rate, "textBytes": text_bytes,
                "indexBytes": service.metrics("search_index_bytes", token)[0]}

    def index(self) -> list[Result]:
        self.load("small", self.arguments.search_messages // FEW_PART)
        return [self.load("large", self.arguments.search_messages)]

    @contextlib.contextmanager
    def reader(self, node: str, reader: str) -> Iterator[tuple[str, Client]]:
        with contextlib.closing(self.nodes[node].client(self.tokens[reader])) as client:
            yield node, client

    def query_round(self) -> Result:
        result: Result = {"partial": 0}
        for reader in READERS:
            with self.reader("small", reader) as small, self.reader("large", reader) as large:
                for kind, ranks in RANKS.items():
                    times, hits = collections.defaultdict(list), 0
                    for number in range(QUERIES):
                        word = self.text.word(ranks)
                        for node, client in alternating((small, large), number):
                            milliseconds, page = time_query(client, word)
                            times[node].append(milliseconds)
                            hits += len(page.get("hits", []))
                            result["partial"] += page.get("isPartial", False)
                    if hits == 0 and kind == "common":
                        raise Failure("common words have no hits")
                    result[f"{reader} {kind}"] = {node: statistics.median(found) for node, found in times.items()}
                    result[f"{reader} {kind} p99"] = statistics.quantiles(times["large"], n=100)[-1]
        return result

    def query(self) -> list[Result]:
        if "large" not in self.nodes:
            raise Failure("the nodes were not indexed")
        return [self.query_round() for _ in range(self.arguments.rounds)]

    def sends_round(self, off: Service, on: Service) -> Result:
        slices = collections.defaultdict(list)
        path = self.folder / "text"
        for number in range(SEND_SLICES):
            # A message has about 70 bytes; the file is repeated if it is too short.
            count = int(SEND_RATE * (self.arguments.seconds + 1) * max(1, self.arguments.size / 50))
            path.write_bytes(b" ".join(self.text.messages(count)))
            for case, service in alternating((("off", off), ("on", on)), number):
                slices[case].append(service.send(SEND_RATE, self.arguments.seconds, "-size", self.arguments.size,
                                                 "-text-file", path)["p50"])
                await_index(on)
        return {case: statistics.median(found) for case, found in slices.items()}

    def sends(self) -> list[Result]:
        self.stack.close()
        with self.service("off", clusters.NODES, "") as off, self.service("on", clusters.NODES, SEARCH_ON) as on:
            rounds = [self.sends_round(off, on) for _ in range(self.arguments.rounds)]
            if min(on.metrics("search_indexed_total")) == 0:
                raise Failure("the sends were not indexed")
            return rounds

    def run(self, say: Callable[[str], None]) -> Result:
        wanted = {*self.arguments.search_rows, *(["index"] if "query" in self.arguments.search_rows else [])}
        with self.stack:
            rows = goals.run_rows("search", {row: getattr(self, row) for row in ROWS if row in wanted}, say)
        return {"messages": self.arguments.search_messages, **rows}


def title(document: Result) -> str:
    messages = document["messages"]
    return (f"`index` builds the index of {messages:,} messages. `query` compares the first page of {PAGE} hits among "
            f"them to among {messages // FEW_PART:,}. `sends` compares {SEND_RATE:,} sends a second with search on to "
            "off")


def query_lines(reader: str, kind: str) -> list[Comparison | Amount]:
    key, is_all = f"{reader} {kind}", reader == "all"
    text = f"{kind} word{'' if is_all else ', 1% of the channels'}"
    return [Comparison("query", f"{text}, p50 ms", lambda run: (run[key]["small"], run[key]["large"]),
                       2 if is_all else None),
            Amount("query", f"{text}, p99 ms", f"{key} p99", 50 if is_all else 100)]


REPORT = goals.Report("search", title, [
    Amount("index", "messages a second", "rate", 30_000, 0, relation="at least"),
    Comparison("index", "text and index, MiB", lambda run: (run["textBytes"] / 2**20, run["indexBytes"] / 2**20), 1, 1),
    *(line for reader in READERS for kind in RANKS for line in query_lines(reader, kind)),
    Amount("query", f"partial pages, of {2 * len(READERS) * len(RANKS) * QUERIES:,}", "partial", digits=0),
    Comparison("sends", "p50 us", lambda run: (run["off"], run["on"]), 1.05, 0),
])
