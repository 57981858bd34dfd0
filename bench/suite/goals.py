"""What the sections with goals share: their set-up, running their rows, and reporting the results beside the goals."""

import argparse
import pathlib
import statistics
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import NamedTuple, Protocol

import report
from clusters import Failure
from connection_clients import Result

HEADINGS = ["row", "metric", "baseline", "measured", "ratio", "goal", "result"]
SETTLE_SECONDS = 3  # until the stores have written what was sent


class Section:
    def __init__(self, arguments: argparse.Namespace, folder: pathlib.Path, daemon: str) -> None:
        """`folder` is the section's own."""
        self.arguments = arguments
        self.folder = folder
        self.daemon = daemon
        self.build = pathlib.Path(daemon).parent
        folder.mkdir()


def add_group(parser: argparse.ArgumentParser, section: str, rows: Sequence[str]) -> argparse._ArgumentGroup:
    """The section's options, beginning with the one that chooses its rows."""
    group = parser.add_argument_group(f"the section {section}")
    group.add_argument(f"--{section}-rows", nargs="+", choices=rows, default=rows, metavar="ROW",
                       help=f"some of: {' '.join(rows)}")
    return group


def alternating[Item](pair: tuple[Item, Item], number: int) -> tuple[Item, Item]:
    return (pair[1], pair[0]) if number % 2 else pair


def run_rows(section: str, rows: Mapping[str, Callable[[], list[Result]]], say: Callable[[str], None]) -> Result:
    """Each row returns its rounds. A row that fails has none, and does not stop the others."""
    document: Result = {"rows": {}, "failures": []}
    for row, measure in rows.items():
        begin = time.monotonic()
        try:
            document["rows"][row] = measure()
            say(f"{section}: {row} ({time.monotonic() - begin:.1f} s)")
        except (Failure, OSError) as failure:
            document["failures"].append(f"{section}: {row}: {failure}")
            say(document["failures"][-1])
    return document


def verdict(relation: str, goal: float | None, value: float) -> list[str]:
    if goal is None:
        return ["", ""]
    is_met = {"at most": value <= goal, "under": value < goal, "at least": value >= goal}[relation]
    return [f"{relation} {goal:,g}", "met" if is_met else "MISSED"]


class Line(Protocol):
    @property
    def row(self) -> str: ...
    def cells(self, runs: list[Result]) -> list[str]: ...


class Comparison(NamedTuple):
    """A result whose goal is a ratio."""

    row: str
    text: str
    values: Callable[[Result], tuple[float, float]]  # of a round: the baseline, and what is compared with it
    goal: float | None
    digits: int = 2
    is_worst_judged: bool = False  # the highest ratio must meet the goal, not only the median
    relation: str = "at most"
    allowance: float = 0  # a measured time in ms up to this meets the goal, whatever its ratio

    def cells(self, runs: list[Result]) -> list[str]:
        pairs = [self.values(run) for run in runs]
        ratios = [measured / baseline for baseline, measured in pairs]
        judged = max(ratios) if self.is_worst_judged else statistics.median(ratios)
        baseline, measured = (statistics.median(column) for column in zip(*pairs, strict=True))
        goal, result = verdict(self.relation, self.goal, judged)
        if self.allowance:
            goal, result = f"{goal}, or {self.allowance:g} ms", "met" if measured <= self.allowance else result
        return [self.row, self.text, f"{baseline:,.{self.digits}f}", f"{measured:,.{self.digits}f}",
                report.spread(ratios, 2), goal, result]


class Amount(NamedTuple):
    """A result without a baseline."""

    row: str
    text: str
    key: str
    goal: float | None = None
    digits: int = 1
    unit: int = 1
    is_once: bool = False  # measured once, and repeated in each round's result
    relation: str = "under"

    def cells(self, runs: list[Result]) -> list[str]:
        values = [run[self.key] / self.unit for run in (runs[:1] if self.is_once else runs)]
        return [self.row, self.text, "", report.spread(values, self.digits), "",
                *verdict(self.relation, self.goal, statistics.median(values))]


class Report(NamedTuple):
    section: str
    title: Callable[[Result], str]  # of the section's document
    lines: Iterable[Line]

    def rows(self, document: Result) -> list[list[str]]:
        return [line.cells(document["rows"][line.row]) for line in self.lines if line.row in document["rows"]]

    def print_all(self, session: Result) -> None:
        """`session` is the document of the whole run."""
        document = session[self.section]
        report.print_table(self.title(document), HEADINGS, self.rows(document))
