"""Writes the figures of a run into docs/operate/performance.md and README.md, so that documents and
measurements agree: `./do bench --docs` on a machine that has nothing else to do."""

import re
import statistics
import textwrap

from report import group

WIDTH = 120
BEGIN, END = "<!-- figures of `./do bench --docs`: begin -->\n", "<!-- figures: end -->\n"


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


def machine_text(document):
    about = document["machine"]
    versions = {name: re.search(r"\d[\d.]+", text).group()
                for name, text in document["versions"].items() if name != "raftogram"}
    others = ", ".join(f"{name} {version}" for name, version in versions.items())
    return (f"{about['cpu']}, {about['cores']} cores, {about['memoryBytes'] / 2**30:.0f} GiB, "
            f"{about['system']}, Linux {about['kernel'].split('-')[0]}{others and '; '}{others}.")


def run_text(document):
    about = document["machine"]
    return (f"One run, {document['options']['rounds']} rounds; median (range), "
            f"{document['options']['size']}-byte payloads. Load average "
            f"{about['loadAtStart']:.1f} at the start, {about['loadAtEnd']:.1f} at the end.")


def replace_between(path, begin, end, text):
    before, rest = path.read_text().split(begin)
    path.write_text(before + begin + "\n" + text + "\n" + end + rest.split(end)[1])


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

    # ---- the tables

    def load_rows(self):
        works = [("write", "write", n) for n in (1, 16, 64, 256)]
        works += [("ws-write", "write over WebSocket", 64),
                  *(("init-write", "write, configured by `init`", n) for n in (64, 256)),
                  ("read", "read (ReadHistory, 1 message)", 1),
                  ("read", "read", 64), ("kv-read", "KV read", 64)]
        rows = []
        for work, name, in_flight in works:
            runs = [self.of(work, system, in_flight) for system in ("raftogram", "etcd", "nats")]
            if not runs[0]:
                continue
            like = {"ws-write": "write", "init-write": "write", "kv-read": "read"}.get(work, work)
            etcd = runs[1] or self.of(like, "etcd", in_flight)
            p50 = [number(ms / 1000) for ms in (middle(r, "latencyUs", "p50") for r in runs) if ms]
            cpu = [number(us) for us in (middle(r, "serverCpuUs") for r in runs) if us]
            rate = [ranged(r, "throughput") for r in runs]
            rows.append([name, str(in_flight), *rate,
                         number(ratio(middle(runs[0], "throughput"), middle(etcd, "throughput"))),
                         " / ".join(p50), number(middle(runs[0], "latencyUs", "p99") / 1000),
                         " / ".join(cpu)])
        return rows

    def publish_rows(self):
        rows = []
        for in_flight, messages in ((256, 1), (1024, 1), (16, 64)):
            ours = self.of("publish", "raftogram", in_flight, messages)
            if not ours:
                continue
            total = in_flight * messages
            etcd, synced, nats = (self.of("publish", system, total)
                                  for system in ("etcd", "nats-sync-always", "nats"))
            rate = middle(ours, "messages")
            rows.append([f"{in_flight} of {messages}", ranged(ours, "messages"),
                         ranged(etcd, "messages"), ranged(synced, "messages"), ranged(nats, "messages"),
                         number(ratio(rate, middle(etcd, "messages"))),
                         number(ratio(rate, middle(synced, "messages"))),
                         number(ratio(rate, middle(nats, "messages"))),
                         number(middle(ours, "latencyUs", "p50") / 1000),
                         number(middle(ours, "serverCpuUs"), 1)])
        return rows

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

    def goal_rows(self):
        def against(work, in_flight, other, *path, messages=1):
            ours = middle(self.of(work, "raftogram", in_flight, messages), *path)
            return ratio(ours, middle(self.of(work, other, in_flight * messages), *path))

        def deliveries(other):
            return ratio(self.fanout("raftogram", 0, "deliveries"),
                         self.fanout(other, 0, "deliveries"))

        def delay(other, part):
            return ratio(self.fanout("raftogram", 100, "deliveryUs", part),
                         self.fanout(other, 100, "deliveryUs", part))

        rate, p50 = ("messages",), ("latencyUs", "p50")
        goals = [
            ("Publish rate, 256 in flight, vs etcd Put", against("publish", 256, "etcd", *rate), 3),
            ("Publish rate, 256 in flight, vs JetStream R3",
             against("publish", 256, "nats", *rate), 1.1),
            ("Publish rate, 16 frames of 64, vs JetStream with 1024 in flight",
             against("publish", 16, "nats", *rate, messages=64), 2.5),
            ("send rate, 256 in flight, vs etcd Put", against("write", 256, "etcd", *rate), 5),
            ("leader CPU time per send, 256 in flight (us)",
             middle(self.of("write", "raftogram", 256), "leaderCpuUs"), -35),
            ("send p50, 1 in flight, vs etcd", against("write", 1, "etcd", *p50), -0.5),
            ("read rate, 64 in flight, vs etcd", against("read", 64, "etcd", *rate), 4),
            ("peak fan-out vs NATS core", deliveries("nats"), 1.1),
            ("peak fan-out vs JetStream", deliveries("jetstream"), 3),
            ("fan-out p50 at 100/s vs NATS core", delay("nats", "p50"), -1.2),
            ("fan-out p99 at 100/s vs NATS core", delay("nats", "p99"), -1.2),
            ("fan-out p50 at 100/s vs JetStream", delay("jetstream", "p50"), -1),
            ("fan-out p99 at 100/s vs JetStream", delay("jetstream", "p99"), -1),
        ]
        rows = []
        for name, value, goal in goals:
            if value is not None:
                is_met = value >= goal if goal > 0 else value <= -goal
                rows.append([name, number(value),
                             f"at {'least' if goal > 0 else 'most'} {abs(goal)}",
                             "met" if is_met else "missed"])
        return rows

    # ---- the texts

    def section(self):
        parts = [wrapped(
            f"{machine_text(self.document)} Three nodes of each system and the client share the "
            f"{self.document['machine']['cores']} cores. {run_text(self.document)}")]
        parts.append(wrapped(
            "Rates are per second and latencies in ms. CPU is the CPU time per operation in us, "
            "summed over the three nodes. Cells with slashes list raftogram / etcd / NATS, and p99 "
            "is raftogram's. NATS does not sync to disk, except where it says so (`sync_interval: always`)."))
        tables = [
            (["workload", "in flight", "raftogram", "etcd", "NATS", "vs etcd", "p50", "p99", "CPU"],
             self.load_rows()),
            (["Publish: frames in flight, of messages", "raftogram", "etcd", "NATS, syncing", "NATS",
              "vs etcd", "vs NATS, syncing", "vs NATS", "p50", "CPU"], self.publish_rows()),
            (["fan-out to 200 subscribers", "peak deliveries", "CPU per delivery", "p50 at 100/s",
              "p99"], self.fanout_rows()),
            (["", "raftogram", "etcd", "NATS"], self.life_rows()),
            (["comparison", "measured", "goal", ""], self.goal_rows()),
        ]
        parts += [table(head, rows) for head, rows in tables if rows]
        return "\n".join(parts)

    def short(self):
        """README's summary: the peers' versions, our ratios to them, and where we are behind."""
        version = {name: re.search(r"\d[\d.]+", text).group() for name, text in self.document["versions"].items()}
        peers = {"etcd": f"etcd {version['etcd']}", "nats-sync-always": f"NATS {version['nats']}, syncing",
                 "nats": "NATS, not syncing"}
        loads = [("unary sends, 256 in flight", "write", 256, 1), ("streamed sends, one a frame", "publish", 256, 1),
                 ("streamed sends, 64 a frame", "publish", 16, 64), ("linearizable reads, 64 in flight", "read", 64, 1)]
        rows = []
        for name, work, in_flight, messages in loads:
            ours = middle(self.of(work, "raftogram", in_flight, messages), "messages")
            ratios = [ratio(ours, middle(self.of(work, peer, in_flight * messages), "messages")) for peer in peers]
            rows.append([name, f"{round(ours, -2):,.0f}", *(number(value, 2) for value in ratios)])
        ours = self.fanout("raftogram", 0, "deliveries")
        rows.append(["deliveries to 200 WebSocket subscribers", f"{ours / 1e6:.1f} million", "", "",
                     number(ratio(ours, self.fanout("nats", 0, "deliveries")), 2)])
        gaps = {name: middle(self.other("gap", "raftogram", signal=name), "gapMs")
                for name in ("SIGKILL", "SIGTERM")}
        return "\n".join([
            wrapped("Three nodes and the client share two cores. The last three columns are raftogram's rate divided by "
                    "the peer's: it is behind where they are below 1. Like raftogram, etcd syncs each write. NATS JetStream "
                    "does not by default, and the NATS of the last row stores nothing. Writes pause for "
                    f"{gaps['SIGKILL']:.0f} ms after the leader is killed, and {gaps['SIGTERM']:.0f} ms when it stops."),
            table(["workload", "per second", *peers.values()], rows)])


def write(document, root):
    figures = Figures(document)
    replace_between(root / "docs/operate/performance.md", BEGIN, END, figures.section())
    replace_between(root / "README.md", BEGIN, END, figures.short())
