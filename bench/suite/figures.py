"""Writes the figures of a run into docs/operate/performance.md and README.md, so that documents and
measurements agree: `./do bench --docs` on a machine that has nothing else to do. The core's goals are only printed."""

import pathlib
import re
import statistics
import textwrap
from collections.abc import Callable, Sequence

import goals
import report
from connection_clients import Result
from deployed import IN_FLIGHT
from report import group

WIDTH = 120
PAGE = "docs/operate/performance.md"
METHOD_PAGE = "bench/README.md"
PLOT = "docs/operate/pictures/throughput-latency.svg"
PEERS = ("etcd", "nats-sync-always", "nats")
# A name, and the work, the operations in flight and the messages in each.
LOADS = [("unary sends, 1 in flight", ("write", 1, 1)),
         ("unary sends, 64 in flight", ("write", 64, 1)),
         ("the same over WebSocket", ("ws-write", 64, 1)),
         ("unary sends, 256 in flight", ("write", 256, 1)),
         ("Publish, 256 frames of one message", ("publish", 256, 1)),
         ("Publish, 16 frames of 64", ("publish", 16, 64)),
         ("linearizable reads, 64 in flight", ("read", 64, 1))]
# A name, the work and the system.
DEPLOYED = [("raftogram, plain", "plain-write", "raftogram"),
            ("with TLS, a login and a private channel", "unindexed-write", "raftogram"),
            ("also with search, as `init` configures it", "init-write", "raftogram"),
            ("NATS with TLS, a password and syncing", "init-write", "nats-secure")]
README_TEXT = (
    "With TLS, logins and search, as `init` configures them, three nodes take {etcd_ratio} times as many writes a "
    "second as etcd {etcd} does without these. They take {secure_ratio} times as many as NATS JetStream {nats} with "
    "TLS, a password and a sync for each write. Beside NATS's default, which has none of these, they are behind: "
    "{default_ratio} times as many.")
DEPLOYED_TEXT = (f"Unary sends of made-up text with ids, {IN_FLIGHT} in flight. The rate runs until the last message "
                 "can be found on every node. NATS indexes nothing.")

Load = tuple[str, int, int]


def values(runs, *path):
    found = []
    for run in runs:
        value = run
        for key in path:
            value = value[key]
        found.append(value)
    return found


def middle(runs, *path):
    return statistics.median(values(runs, *path)) if runs else None


def ranged(runs, *path):
    if not runs:
        return ""
    found = sorted(values(runs, *path))
    text = f"{statistics.median(found):,.0f}"
    return f"{text} ({found[0]:,.0f}-{found[-1]:,.0f})" if len(found) > 1 else text


def times(runs):
    return "once" if len(runs) == 1 else f"{len(runs)} times"


def number(value, digits=None):
    if value is None:
        return ""
    if digits is None:
        digits = 0 if value >= 10 else 1 if value >= 2 else 2
    return f"{value:,.{digits}f}"


def ratio(ours, other):
    return ours / other if ours and other else None


def table(head, rows):
    lines = ["| " + " | ".join(head) + " |", "|" + "---|" * len(head)]
    return "\n".join(lines + ["| " + " | ".join(row) + " |" for row in rows]) + "\n"


def wrapped(text):
    return textwrap.fill(text, WIDTH, break_long_words=False, break_on_hyphens=False) + "\n"


def bounds(found: Sequence[float | None], text: Callable[[float], str]) -> str:
    """The lowest and the highest, or one value if they read the same."""
    known = [value for value in found if value is not None]
    return " to ".join(dict.fromkeys([text(min(known)), text(max(known))])) if known else ""


def versions(document: Result) -> dict[str, str]:
    return {name: re.findall(r"\d[\d.]+", text)[0] for name, text in document["versions"].items() if name in PEERS}


def replace_section(path: pathlib.Path, name: str, text: str) -> None:
    begin, end = f"<!-- {name} of `./do bench --docs`: begin -->\n", f"<!-- {name}: end -->\n"
    before, rest = path.read_text().split(begin)
    path.write_text(before + begin + "\n" + text + "\n" + end + rest.split(end)[1])


def record_run(root: pathlib.Path, section: str, document: Result) -> None:
    """Replaces the section's row in the table of runs, which ends the page, or adds it."""
    about = document["machine"]
    system = re.sub(r" GNU/Linux| \(.*\)", "", about["system"])
    start = f"| `{section}` |"
    row = (f"{start} {about['cpu']}, {about['cores']} cores, {about['memoryBytes'] / 2**30:.0f} GiB, {system}, "
           f"Linux {about['kernel'].split('-')[0]} | {document['options']['rounds']} | "
           f"{about['loadAtStart']:.1f}, {about['loadAtEnd']:.1f} |")
    lines = [row if line.startswith(start) else line for line in (root / METHOD_PAGE).read_text().splitlines()]
    (root / METHOD_PAGE).write_text("\n".join(lines if row in lines else [*lines, row]) + "\n")


class Figures:
    def __init__(self, document):
        self.document = document
        keys = ("work", "system", "inFlight", "messagesPerOperation", "rate")
        loads = [run for run in document["runs"] if "inFlight" in run]
        self.loads = group(loads, *keys)
        self.others = group([run for run in document["runs"] if "inFlight" not in run],
                            "work", "system")

    def of(self, work, system, in_flight, messages=1, rate=0.0):
        return self.loads.get((work, system, in_flight, messages, rate), [])

    def other(self, work, system, **wanted):
        return [run for run in self.others.get((work, system), [])
                if all(run[key] == value for key, value in wanted.items())]

    def of_load(self, load: Load, system: str) -> list[Result]:
        """A peer has as many messages in flight, each in an operation of its own."""
        work, in_flight, messages = load
        if system == "raftogram":
            return self.of(work, system, in_flight, messages)
        return self.of("write" if work.endswith("-write") else work, system, in_flight * messages)

    def against(self, load: Load, peer: str, *path: str) -> float | None:
        return ratio(middle(self.of_load(load, "raftogram"), *path), middle(self.of_load(load, peer), *path))

    def missing(self) -> list[str]:
        """What the documents show and the run lacks."""
        wanted = {name: self.of_load(load, "raftogram") for name, load in LOADS}
        wanted |= {name: self.of(work, system, IN_FLIGHT) for name, work, system in DEPLOYED}
        wanted |= {peer: self.of("publish", peer, 256) for peer in PEERS}
        wanted |= {name: self.other("gap", "raftogram", signal=name) for name in ("SIGKILL", "SIGTERM")}
        wanted |= {"fan-out": self.fanout("raftogram", 0, "deliveries"), "fill": self.other("fill", "raftogram")}
        return [name for name, found in wanted.items() if not found]

    # ---- the tables

    def rate_rows(self) -> list[list[str]]:
        return [[name, *(ranged(self.of_load(load, system), "messages") for system in ("raftogram", *PEERS))]
                for name, load in LOADS]

    @staticmethod
    def client_cores(runs: list[Result]) -> float | None:
        return ratio(middle(runs, "clientCpuSeconds"), middle(runs, "measuredSeconds"))

    def deployed_rows(self) -> list[list[str]]:
        def row(name: str, runs: list[Result]) -> list[str]:
            return [name, ranged(runs, "messages"),
                    *(number(middle(runs, "latencyUs", part) / 1000) for part in ("p50", "p99")),
                    number(middle(runs, "serverCpuUs")), number(self.client_cores(runs))]

        return [row(name, self.of(work, system, IN_FLIGHT)) for name, work, system in DEPLOYED]

    def fanout(self, system, rate, *path):
        return middle(self.of("fan-out", system, 4096 if rate else 512, 1, float(rate)), *path)

    def fanout_rows(self):
        rows = []
        for system, name in (("raftogram", "raftogram"), ("nats", "NATS core, not stored"),
                             ("jetstream", "JetStream, ordered consumers"),
                             ("centrifugo", "Centrifugo, one node, not stored")):
            flat = self.fanout(system, 0, "deliveries")
            if flat:
                rows.append([name, number(flat / 1e6) + " M",
                             number(self.fanout(system, 0, "serverCpuUs") / 200, 2),
                             *(number(self.fanout(system, 100, "deliveryUs", part) / 1000)
                               for part in ("p50", "p99"))])
        return rows

    def life_rows(self):
        def gap(system, signal):
            runs = self.other("gap", system, signal=signal)
            return f"{ranged(runs, 'gapMs')} ms, {times(runs)}" if runs else ""

        def seconds(system):
            runs = self.other("start", system)
            return f"{middle(runs, 'seconds'):.2f} s" if runs else ""

        def fill(system, text):
            runs = self.other("fill", system)
            return text(runs[0]) if runs else ""

        def memory(run):
            def megabytes(key):
                nodes = [node["Anonymous"] / 1e6 for node in run[key]]
                return f"{min(nodes):.0f}-{max(nodes):.0f}"
            return f"{megabytes('idleMemory')} MB; {megabytes('memory')} MB"

        def disk(run):
            store = (f"; {statistics.median(run['storePerMessage']):.0f} B"
                     if "storePerMessage" in run else "")
            return f"{statistics.median(run['diskPerMessage']):.0f} B{store}"

        systems = ("raftogram", "etcd", "nats")
        rows = [["write gap after kill -9 of the leader", *(gap(s, "SIGKILL") for s in systems)],
                ["write gap after SIGTERM of the leader", *(gap(s, "SIGTERM") for s in systems)],
                ["bootstrap to first write", *(seconds(s) for s in systems)],
                ["anonymous memory per node: idle; after 100,000 messages",
                 *(fill(s, memory) for s in systems)],
                ["disk per message after 100,000: with the log; store only",
                 *(fill(s, disk) for s in systems)]]
        return [row for row in rows if row[1]]

    def fanout_against(self, peer: str, rate: int, *path: str) -> float | None:
        return ratio(self.fanout("raftogram", rate, *path), self.fanout(peer, rate, *path))

    def deployed_ratio(self, case: tuple[str, str], baseline: tuple[str, str], key: str) -> float | None:
        """Each is a work and a system."""
        return ratio(*(middle(self.of(*each, IN_FLIGHT), key) for each in (case, baseline)))

    def goal_rows(self) -> list[list[str]]:
        rate, p50, p99 = ("messages",), ("latencyUs", "p50"), ("latencyUs", "p99")
        least, most = "at least", "at most"
        lines = [
            ("Publish rate, 256 in flight, vs etcd Put", self.against(("publish", 256, 1), "etcd", *rate), least, 3),
            ("Publish rate, 256 in flight, vs JetStream", self.against(("publish", 256, 1), "nats", *rate), least, 1.1),
            ("Publish rate, 16 frames of 64, vs JetStream", self.against(("publish", 16, 64), "nats", *rate), least, 3),
            *((f"Publish p99, {frames} frames of {messages}, vs JetStream",
               self.against(("publish", frames, messages), "nats", *p99), most, 0.8)
              for frames, messages in ((256, 1), (1024, 1), (16, 64))),
            ("send rate, 256 in flight, vs etcd Put", self.against(("write", 256, 1), "etcd", *rate), least, 5),
            ("sends until found, as init configures it, vs NATS with TLS and syncing",
             self.deployed_ratio(("init-write", "raftogram"), ("init-write", "nats-secure"), "messages"), least, 2),
            *((f"CPU time of {text}, vs a plain one",
               self.deployed_ratio((work, "raftogram"), ("plain-write", "raftogram"), "serverCpuUs"), most, goal)
              for text, work, goal in (("such a send", "init-write", 2.2),
                                       ("one without search", "unindexed-write", 1.25))),
            ("CPU time of their client (cores)", self.client_cores(self.of("init-write", "raftogram", IN_FLIGHT)),
             most, 0.1),
            ("leader CPU time per send, 256 in flight (us)",
             middle(self.of("write", "raftogram", 256), "leaderCpuUs"), most, 35),
            ("send p50, 1 in flight, vs etcd", self.against(("write", 1, 1), "etcd", *p50), most, 0.5),
            ("read rate, 64 in flight, vs etcd", self.against(("read", 64, 1), "etcd", *rate), least, 4),
            ("peak fan-out vs NATS core", self.fanout_against("nats", 0, "deliveries"), least, 1.1),
            ("peak fan-out vs JetStream", self.fanout_against("jetstream", 0, "deliveries"), least, 3),
            *((f"fan-out {part} at 100/s vs {name}", self.fanout_against(peer, 100, "deliveryUs", part), most, goal)
              for peer, name, goal in (("nats", "NATS core", 1.2), ("jetstream", "JetStream", 1))
              for part in ("p50", "p99")),
        ]
        return [[name, number(value, 2), *goals.verdict(relation, goal, value)]
                for name, value, relation, goal in lines if value is not None]

    # ---- the texts

    def peer_names(self) -> list[str]:
        version = versions(self.document)
        return [f"etcd {version['etcd']}", f"NATS {version['nats']}, syncing", "NATS, not syncing"]

    def section(self):
        return "\n".join([
            wrapped(f"Messages a second, with three nodes and {self.document['options']['size']}-byte payloads: median "
                    "(range). No system has TLS or logins here."),
            table(["workload", "raftogram", *self.peer_names()], self.rate_rows()),
            table(["fan-out to 200 subscribers", "peak deliveries a second", "CPU time of a delivery, us",
                   "p50 at 100 messages a second, ms", "p99, ms"], self.fanout_rows()),
            table(["", "raftogram", "etcd", "NATS"], self.life_rows())])

    def deployed_section(self) -> str:
        return wrapped(DEPLOYED_TEXT) + "\n" + table(
            ["three nodes", "sends a second", "p50, ms", "p99, ms", "CPU time of a send, us", "the client, cores"],
            self.deployed_rows())

    def short(self) -> str:
        """The README's sentences: the range over the runs of our ratios to the peers, for unary sends."""
        runs = [Figures({"runs": results}) for results in group(self.document["runs"], "run").values()]

        def ratios(work: str, peer: str) -> str:
            return bounds([run.deployed_ratio(("init-write", "raftogram"), (work, peer), "messages") for run in runs],
                          number)

        return wrapped(README_TEXT.format(
            etcd_ratio=ratios("write", "etcd"), secure_ratio=ratios("init-write", "nats-secure"),
            default_ratio=ratios("write", "nats"), **versions(self.document)))


def print_goals(document: Result) -> None:
    report.print_table("Goals of the core, for the medians of all rounds; JetStream does not sync",
                       ["comparison", "measured", "goal", "result"], Figures(document).goal_rows())


def write(document: Result, root: pathlib.Path, say: Callable[[str], None]) -> None:
    figures = Figures(document)
    if missing := figures.missing():
        say(f"{PAGE} and README.md keep the core's tables: this run lacks {'; '.join(missing)}")
        return
    replace_section(root / PAGE, "figures", figures.section())
    replace_section(root / PAGE, "deployed", figures.deployed_section())
    replace_section(root / "README.md", "figures", figures.short())
    (root / PLOT).write_text(report.plot(document))
    record_run(root, "core", document)
