"""The section `growth`: what a write costs with many ids, many channels, and a team's settings."""

import argparse
import contextlib
import os
import pathlib
import secrets
import statistics
from collections.abc import Callable, Iterator

import clusters
import goals
import measure
import search
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison
from plain_clients import Service, running
from zipf_text import ZipfText

ROWS = ("ids", "channels", "disk", "written", "team")
IDS = 50_000_000
CHANNELS = 10_000
DISK_MESSAGES = (100_000, 1_000_000)
WRITTEN_MESSAGES = 1_000_000
WRITTEN_CHANNELS = 25_000
WRITTEN_RATE = 2000
TEAM_RATE = 1000
TEAM_IN_FLIGHT = 64
TEAM_SENDS = 250_000  # fill a shard of the search index, so that each round pays for its merges
QUICK_PART = 100
SLICE_SECONDS = 5  # so that a slice includes the stores' work
FRAME_MESSAGES = 64
FRAMES = ("-in-flight", 16, "-messages-per-frame", FRAME_MESSAGES)
FILL_BYTES = 32  # of the payloads that only carry the stored ids
LOAD_SECONDS_MAX = 3600


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "growth", ROWS)
    group.add_argument("--stored-ids", type=int, default=IDS, metavar="N", help=f"in the row ids ({IDS})")
    group.add_argument("--written-messages", type=int, default=WRITTEN_MESSAGES, metavar="N",
                       help=f"in the row written ({WRITTEN_MESSAGES})")


def create_channels(service: Service, count: int) -> None:
    """Those of raftogram-bench's -channels."""
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(contextlib.closing(service.client())) for _ in range(32)]
        for first in range(0, count, len(clients)):
            busy = clients[:count - first]
            for number, client in enumerate(busy, first):
                client.request("/raftogram.v1.Messenger/CreateChannel", b'{"channelId": "bench%d"}' % number)
            for client in busy:
                client.response().read()


def written_bytes(folder: pathlib.Path) -> int:
    """To the whole device. A process's own count is too high: each small write adds its whole folio, up to 64 KiB."""
    device = folder.stat().st_dev
    counts = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    if not counts.exists():
        raise Failure(f"{folder} is not directly on a block device: set TMPDIR to a directory that is")
    return int(counts.read_text().split()[6]) * 512


def median_growth(before: list[int], after: list[int]) -> float:
    return statistics.median(end - begin for begin, end in zip(before, after, strict=True))


class Section(goals.Section):
    def scaled(self, count: int) -> int:
        return count // QUICK_PART if self.arguments.quick else count

    @property
    def seconds(self) -> int:
        return 1 if self.arguments.quick else SLICE_SECONDS

    def service(self, name: str, settings: str = "") -> contextlib.AbstractContextManager[Service]:
        return running(clusters.Raftogram(self.folder, self.daemon, name, settings=settings), self.arguments.keep)

    def load(self, service: Service, work: str, *flags: object) -> Result:
        """Every operation must succeed."""
        to = service.cluster.address(service.cluster.await_leader())
        result = measure.Bench(str(self.build / "raftogram-bench")).run(
            work, "-to", to, "-warmup", 0, "-deadline-ms", 60_000, "-size", self.arguments.size, *flags,
            seconds=2 * LOAD_SECONDS_MAX)
        if result["outcomes"]["ok"] != sum(result["outcomes"].values()):
            raise Failure(f"{work} failed: {result.get('firstError', result['outcomes'])}")
        return dict(result)

    def fill(self, service: Service, messages: int, *flags: object) -> int:
        """Returns how many it has sent, in whole frames."""
        frames = -(-messages // FRAME_MESSAGES)
        self.load(service, "publish", *FRAMES, "-seconds", LOAD_SECONDS_MAX, "-count", frames, *flags)
        service.await_flush()
        return frames * FRAME_MESSAGES

    def publish_rate(self, service: Service, *flags: object) -> float:
        result = self.load(service, "publish", *FRAMES, "-seconds", self.seconds, *flags)
        service.await_flush()
        return float(result["messages"])

    def beside_empty(self, large: Service, *flags: object) -> list[Result]:
        rounds = []
        for number in range(self.arguments.rounds):
            with self.service(f"{large.cluster.name}-empty{number}") as empty:
                cases = goals.alternating((("empty", empty, ()), ("large", large, flags)), number)
                rounds.append({name: self.publish_rate(service, *more) for name, service, more in cases})
        return rounds

    def ids(self) -> list[Result]:
        with self.service("ids") as service:
            self.fill(service, self.scaled(self.arguments.stored_ids), "-size", FILL_BYTES)
            return self.beside_empty(service)

    def channels(self) -> list[Result]:
        with self.service("channels") as service:
            create_channels(service, self.scaled(CHANNELS))
            return self.beside_empty(service, "-channels", self.scaled(CHANNELS))

    def disk(self) -> list[Result]:
        with self.service("disk") as service:
            before, sent, result = service.cluster.store_bytes(), 0, {}
            for count in DISK_MESSAGES:
                sent += self.fill(service, self.scaled(count) - sent)
                result[str(count)] = median_growth(before, service.cluster.store_bytes()) / sent
            return [result]

    def written(self) -> list[Result]:
        count, channels = self.scaled(self.arguments.written_messages), self.scaled(WRITTEN_CHANNELS)
        with self.service("written") as service:
            create_channels(service, channels)
            service.await_flush()
            before, syncs = written_bytes(self.folder), sum(service.metrics("log_commits_total"))
            self.load(service, "send", "-rate", WRITTEN_RATE, "-seconds", LOAD_SECONDS_MAX, "-count", count,
                      "-channels", channels)
            service.await_flush()
            copies = count * clusters.NODES
            return [{"bytes": (written_bytes(self.folder) - before) / copies,
                     "syncs": (sum(service.metrics("log_commits_total")) - syncs) / copies}]

    @contextlib.contextmanager
    def team_service(self) -> Iterator[tuple[Service, str, str]]:
        """Yields it with a session token and that account's private channel."""
        code = self.folder / "setup_code"
        code.touch(mode=0o600)
        code.write_text(secrets.token_urlsafe())
        settings = (f"{search.SEARCH_ON}auth:\n  mode: required\n"
                    f"  accounts: {{enabled: true, setup_code_file: {code}}}\n"
                    '  roles: {admin: {channels: {"*": [read, send]}, conversations: [create], '
                    "cluster: [status, users]}}\n")
        with self.service("team", settings) as service:
            yield service, *service.register_admin(code.read_text())

    def cpu_us(self, service: Service, token: str, *flags: object) -> float:
        """Of all nodes for one send, until it is in the store and indexed."""
        indexed = int(max(service.metrics("search_indexed_total", token))) if token else 0
        before = sum(service.cluster.cpu_seconds())
        result = self.load(service, "send", *flags)
        service.await_flush(token)
        if token:
            search.await_index(service, token, indexed + result["outcomes"]["ok"])
        return float((sum(service.cluster.cpu_seconds()) - before) * 1e6 / result["outcomes"]["ok"])

    def team(self) -> list[Result]:
        text = self.folder / "text"
        text.write_bytes(b" ".join(ZipfText().messages(self.scaled(200_000))))
        paces = {"scheduled": ("-rate", TEAM_RATE, "-seconds", self.seconds),
                 "flat out": ("-in-flight", TEAM_IN_FLIGHT, "-seconds", LOAD_SECONDS_MAX,
                              "-count", self.scaled(TEAM_SENDS))}
        rounds: list[Result] = []
        with self.service("plain") as plain, self.team_service() as (team, token, channel):
            private = ("-authorization", f"Bearer {token}", "-channel", channel)
            for number in range(self.arguments.rounds):
                rounds.append({pace: {} for pace in paces})
                for pace, flags in paces.items():
                    for name, service, credential, more in goals.alternating(
                            (("plain", plain, "", ()), ("team", team, token, private)), number):
                        rounds[-1][pace][name] = self.cpu_us(service, credential, "-text-file", text, *flags, *more)
        return rounds

    def run(self, say: Callable[[str], None]) -> Result:
        rows = {"ids": self.ids, "channels": self.channels, "disk": self.disk, "written": self.written,
                "team": self.team}
        return {"ids": self.scaled(self.arguments.stored_ids), "written": self.scaled(self.arguments.written_messages),
                **goals.run_rows("growth", {row: rows[row] for row in self.arguments.growth_rows}, say)}


def title(document: Result) -> str:
    return f"The row `ids` has {document['ids']:,} stored ids, and `written` sends {document['written']:,} messages"


def rates(run: Result) -> tuple[float, float]:
    return run["empty"], run["large"]


def team_line(pace: str, text: str, goal: float) -> Comparison:
    return Comparison("team", f"CPU us a send, {text}", lambda run: (run[pace]["plain"], run[pace]["team"]), goal, 0)


REPORT = goals.Report("growth", title, [
    Comparison("ids", "Publish, messages a second", rates, 0.7, 0, relation="at least"),
    Comparison("channels", f"the same over {CHANNELS:,} channels", rates, 0.7, 0, relation="at least"),
    *(Amount("disk", f"bytes of store a message, after {count:,}", str(count), 190, 0, relation="at most")
      for count in DISK_MESSAGES),
    Amount("written", "bytes that a node writes for a message", "bytes", 1500, 0, relation="at most"),
    Amount("written", "log commits for a message", "syncs", digits=2),
    team_line("scheduled", f"{TEAM_RATE:,} a second", 1.25),
    team_line("flat out", f"{TEAM_IN_FLIGHT} in flight", 1.5),
])
