"""Prints and documents the results of the section `connections`, and compares them with their goals."""

import operator
import pathlib
import statistics
from collections.abc import Callable
from typing import NamedTuple

import figures
import report
from connection_clients import Result
from connections import SENDS_CONNECTIONS

KIB = 1024
SIZING_COUNTS = (100_000, 1_000_000)
RELATIONS = {"at most": operator.le, "at least": operator.ge, "under": operator.lt}


class Metric(NamedTuple):
    row: str
    text: str
    value: Callable[[Result], float]
    digits: int = 2
    goal: tuple[str, float] | None = None
    is_relative_to_nats: bool = False  # divided by NATS's value of the same round
    is_worst_judged: bool = False  # the goal must hold in every round, not only for the median
    label: str = ""  # in the manual, which leaves out the metrics without one


def sends_metrics(connections: int) -> list[Metric]:
    key, shape = f"on{connections}", f"{connections} connections"
    return [Metric("sends", f"{shape}, WebSocket, a second", lambda run: run[key]["websocket"], 0),
            Metric("sends", f"{shape}, gRPC, a second", lambda run: run[key]["grpc"], 0),
            Metric("sends", f"{shape}, WebSocket / gRPC", lambda run: run[key]["websocket"] / run[key]["grpc"],
                   goal=("at least", 0.9))]


METRICS = [
    Metric("delivery", "alone, p50 ms", lambda run: run["alone"]["p50Us"] / 1000, 3),
    Metric("delivery", "beside idle, p50 ms", lambda run: run["beside"]["p50Us"] / 1000, 3,
           label="one node: a delivery beside the idle connections, p50 ms"),
    Metric("delivery", "beside idle, p99 ms", lambda run: run["beside"]["p99Us"] / 1000, 3),
    Metric("delivery", "alone, CPU ms", lambda run: run["alone"]["cpuUs"] / 1000, 3),
    Metric("delivery", "beside idle, CPU ms", lambda run: run["beside"]["cpuUs"] / 1000, 3),
    Metric("delivery", "time, beside idle / alone", lambda run: run["beside"]["p50Us"] / run["alone"]["p50Us"],
           goal=("at most", 1.3)),
    Metric("delivery", "CPU time, beside idle / alone", lambda run: run["beside"]["cpuUs"] / run["alone"]["cpuUs"],
           goal=("at most", 1.5)),
    Metric("memory", "KiB of RSS a connection", lambda run: run["bytesEach"] / KIB, 1, ("at most", 4),
           label="one node: memory of a connection, KiB"),
    Metric("memory-tls", "KiB of RSS a connection", lambda run: run["bytesEach"] / KIB, 1, ("at most", 24),
           label="one node: the same with TLS, KiB"),
    Metric("connect", "seconds", lambda run: run["seconds"], label="one node: all connect and subscribe, s"),
    Metric("connect", "CPU us a connection", lambda run: run["serverCpuSeconds"] / run["ready"] * 1e6, 0),
    Metric("connect", "failed attempts", lambda run: run["failedDials"], 0),
    Metric("connect", "time / NATS's", lambda run: run["seconds"], goal=("at most", 1.5), is_relative_to_nats=True),
    Metric("idle", "heartbeats a connection", lambda run: run["heartbeats"] / run["ready"], 1),
    Metric("idle", "pings a connection", lambda run: run["pings"] / run["ready"], 1),
    Metric("idle", "% of a core", lambda run: run["serverCpuSeconds"] / run["seconds"] * 100, 1, ("under", 10),
           label="one node: all idle, % of a core"),
    Metric("channels", "deliveries", lambda run: run["deliveryUs"]["count"], 0),
    Metric("channels", "% of a core, all nodes", lambda run: run["serverCpuSeconds"] / run["seconds"] * 100, 0,
           label="three nodes: all under load, % of a core"),
    Metric("channels", "p50 ms", lambda run: run["deliveryUs"]["p50"] / 1000,
           label="three nodes: a delivery under load, p50 ms"),
    Metric("channels", "p99 ms", lambda run: run["deliveryUs"]["p99"] / 1000, goal=("under", 20),
           label="three nodes: the same, p99 ms"),
    Metric("channels", "missing, repeated or disconnected", lambda run: run["missing"] + run["repeated"] + run["lost"],
           0, ("at most", 0), is_worst_judged=True),
    Metric("reconnect", "subscribers", lambda run: run["ready"], 0),
    Metric("reconnect", "deliveries meanwhile", lambda run: run["deliveryUs"]["count"], 0),
    Metric("reconnect", "failed attempts", lambda run: run["failedDials"], 0),
    Metric("reconnect", "errors", lambda run: run["errors"], 0),
    Metric("reconnect", "seconds until all resumed", lambda run: run["resumedSeconds"], 2, ("at most", 10),
           is_worst_judged=True, label="three nodes: a killed node's subscribers resume on the others, s"),
    Metric("reconnect", "elections", lambda run: run["elections"], 0, ("at most", 0), is_worst_judged=True),
    Metric("reconnect", "missing or repeated", lambda run: run["missing"] + run["repeated"], 0, ("at most", 0),
           is_worst_judged=True),
    *(metric for connections in SENDS_CONNECTIONS for metric in sends_metrics(connections)),
    Metric("fan-out", "million deliveries a second", lambda run: run["deliveries"] / 1e6),
    Metric("fan-out", "rate / NATS core's", lambda run: run["deliveries"], goal=("at least", 1.1),
           is_relative_to_nats=True),
]


def values(metric: Metric, runs: list[Result], system: str) -> list[float]:
    def by_round(name: str) -> dict[int, float]:
        return {run["round"]: metric.value(run) for run in runs if run["system"] == name and "problem" not in run}

    own = by_round(system)
    if not metric.is_relative_to_nats:
        return list(own.values())
    return [own[number] / nats for number, nats in by_round("nats").items() if number in own and nats]


def problem(runs: list[Result], system: str) -> str:
    """Its kind, without the details; empty if all runs succeeded."""
    return next((run["problem"].partition(":")[0] for run in runs if run["system"] == system and "problem" in run), "")


def verdict(metric: Metric, runs: list[Result]) -> str:
    if metric.goal is None:
        return ""
    found = values(metric, runs, "raftogram")
    if problem(runs, "raftogram"):
        return "MISSED"
    if not found:
        return "not measured"
    relation, limit = metric.goal
    judged = found if metric.is_worst_judged else [statistics.median(found)]
    return "met" if all(RELATIONS[relation](value, limit) for value in judged) else "MISSED"


def sizing_rows(runs: list[Result]) -> list[list[str]]:
    return [[run["system"], "TLS" if run["row"] == "memory-tls" else "plain",
             *(f"{(run['rssBytes'][1] + (count - run['counts'][1]) * run['bytesEach']) / 2**30:.2f}"
               for count in SIZING_COUNTS)]
            for run in runs if "bytesEach" in run]


def tables(document: Result) -> list[tuple[str, list[str], list[list[str]]]]:
    """The title, the headings and the rows of each."""
    systems = list(dict.fromkeys(run["system"] for run in document["runs"]))
    rows = []
    for metric in METRICS:
        runs = [run for run in document["runs"] if run["row"] == metric.row]
        if runs:
            cells = [problem(runs, system) or report.spread(values(metric, runs, system), metric.digits)
                     for system in systems]
            goal = f"{metric.goal[0]} {metric.goal[1]:g}" if metric.goal else ""
            rows.append([metric.row, metric.text, *cells, goal, verdict(metric, runs)])
    title = (f"{document['connections']:,} WebSocket connections. One node for delivery, memory, connect and idle; "
             f"otherwise three. Channels and reconnect have {document['rate']:,} messages a second")
    if not document["isFullSize"]:
        title += ". The goals are meant for the default --connections, --window and --rate; this run had others"
    return [(title, ["row", "metric", *systems, "goal", "result"], rows),
            ("GiB of RSS on one node, extrapolated from the slope; the kernel's socket memory is extra",
             ["system", "connections", *(f"{count:,}" for count in SIZING_COUNTS)], sizing_rows(document["runs"]))]


def problems(document: Result) -> list[str]:
    return [f"{run['row']}, {run['system']}, round {run['round']}: {run['problem']}"
            for run in document["runs"] if "problem" in run]


def print_all(document: Result) -> None:
    for table in tables(document):
        report.print_table(*table)
    for text in problems(document):
        print(f"\n{text}")


def write(session: Result, root: pathlib.Path, say: Callable[[str], None]) -> None:
    """Replaces the section's table, if the run has all of its rows. `session` is the document of the whole run."""
    document, rows = session["connections"], []
    for metric in (metric for metric in METRICS if metric.label):
        runs = [run for run in document["runs"] if run["row"] == metric.row]
        if not values(metric, runs, "raftogram"):
            say(f"{figures.PAGE} keeps its table of connections: this run lacks {metric.row}")
            return
        rows.append([metric.label, *(problem(runs, system) or report.spread(values(metric, runs, system), metric.digits)
                                     for system in ("raftogram", "nats"))])
    title = (f"{document['connections']:,} WebSocket subscribers. The load is {document['rate']:,} messages a second, "
             "each for ten of them. NATS stores nothing here.")
    nats = f"NATS {figures.versions(session).get('nats', '')}".strip()
    figures.replace_section(root / figures.PAGE, "connections",
                            figures.wrapped(title) + "\n" + figures.table(["", "raftogram", nats], rows))
    figures.record_run(root, "connections", session)
