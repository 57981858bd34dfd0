"""With --against: lists the results in which this build is more than 5 % worse than the other."""

import math
import statistics
from collections.abc import Iterator
from typing import Any, NamedTuple

import report

TOLERANCE = 0.05
ROUNDS_MIN = 4  # for an interval
HIGHER_IS_BETTER = ("rate",)

Run = dict[str, Any]


def results(run: Run) -> Iterator[tuple[str, str, float]]:
    """Yields the workload, the name of a result, and its value."""
    work = run["work"]
    if "inFlight" in run:
        name = f"{work} {report.shape_text(run)}"
        rate, latency = ("deliveries", "deliveryUs") if work == "fan-out" else ("messages", "latencyUs")
        yield name, "rate", run[rate]
        yield name, "p50 us", run[latency]["p50"]
        yield name, "p99 us", run[latency]["p99"]
        yield name, "CPU us", run["serverCpuUs"]
    elif work == "gap":
        yield f"gap after {run['signal']}", "ms", run["gapMs"]
    elif work == "fill":
        for name, key in (("idle anonymous MB", "idleMemory"), ("anonymous MB", "memory")):
            yield work, name, statistics.median(node["Anonymous"] for node in run[key]) / 1e6
        yield work, "disk bytes a message", statistics.median(run["diskPerMessage"])
    elif work in ("start", "snapshot"):
        yield work, "seconds", run["seconds"]


class Ratio(NamedTuple):
    """The geometric mean of the rounds' ratios, and its 95 % confidence interval if there are enough of them."""
    mean: float
    interval: tuple[float, float] | None

    @classmethod
    def of(cls, ratios: list[float]) -> Ratio:
        logs = [math.log(ratio) for ratio in ratios]
        mean = statistics.fmean(logs)
        if len(logs) < ROUNDS_MIN:
            return cls(math.exp(mean), None)
        freedom = len(logs) - 1
        quantile = 1.96 + 2.4 / freedom + 3.5 / freedom ** 2  # of Student's t, within 2 %
        error = quantile * statistics.stdev(logs) / math.sqrt(len(logs))
        return cls(math.exp(mean), (math.exp(mean - error), math.exp(mean + error)))

    def is_noise(self) -> bool:
        return self.interval is not None and self.interval[0] <= 1 <= self.interval[1]

    def text(self) -> str:
        return f"{self.mean:.2f}" + (f" ({self.interval[0]:.2f} to {self.interval[1]:.2f})" if self.interval else "")


def print_all(runs: list[Run]) -> None:
    found: dict[str, dict[tuple[str, str], list[tuple[int, float]]]] = {"raftogram": {}, "raftogram-before": {}}
    for run in runs:
        if run["system"] in found:
            for work, name, value in results(run):
                found[run["system"]].setdefault((work, name), []).append((run["round"], value))
    new, old = found.values()
    rows = []
    compared = losses = 0
    rates: dict[int, list[float]] = {}
    for key, values in new.items():
        before = {number: statistics.median(value for other, value in old.get(key, []) if other == number)
                  for number, _ in old.get(key, [])}
        ratios = [(number, value / before[number]) for number, value in values if value > 0 < before.get(number, 0)]
        if not ratios:
            continue
        compared += 1
        for number, value in ratios if key[1] == "rate" else []:
            rates.setdefault(number, []).append(value)
        ratio = Ratio.of([value for _, value in ratios])
        if (1 - ratio.mean if key[1] in HIGHER_IS_BETTER else ratio.mean - 1) > TOLERANCE:
            losses += not ratio.is_noise()
            rows.append([*key, report.spread([value for _, value in values], 2),
                         report.spread([value for _, value in old[key]], 2), ratio.text(),
                         "noise" if ratio.is_noise() else "loss" if ratio.interval else "too few rounds"])
    report.print_table(f"More than {TOLERANCE:.0%} worse than the build before, round by round",
                       ["work", "result", "this build", "before", "ratio (95 % interval)", "verdict"], rows)
    if rates:
        overall = Ratio.of([statistics.geometric_mean(values) for values in rates.values()])
        print(f"\nAll rates together, to before: {overall.text()}")
        compared += 1
        losses += overall.interval is not None and overall.interval[1] < 1
    if compared:
        print(f"\nGoal: no result more than {TOLERANCE:.0%} worse than before, and no loss in all rates together, "
              f"beyond the noise. {'MISSED' if losses else 'Met'}: {losses} of {compared} are losses.")
