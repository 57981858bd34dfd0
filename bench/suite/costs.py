"""Writes the table "Costs by feature" of docs/operate/performance.md. A line of a report that is not listed here only
guards against regressions, and stays on the terminal."""

import pathlib
from collections.abc import Callable
from typing import NamedTuple

import figures
import goals
from connection_clients import Result


class Cost(NamedTuple):
    row: str
    text: str  # with `row`, the line of the section's report
    label: str  # may name keys of the section's document in braces, as may `baseline`
    unit: str
    baseline: str = ""  # what a comparison's other value is; without it, that value is left out

    def cells(self, document: Result, baseline: str, measured: str) -> list[str]:
        return [self.label.format_map(document), f"{measured} {self.unit}",
                self.baseline and f"{baseline} {self.unit} {self.baseline.format_map(document)}"]


COSTS = {
    "accounts": [
        Cost("scale", "Login, p50 ms", "a login among {accounts:,} accounts, p50", "ms"),
    ],
    "search": [
        Cost("index", "messages a second", "building the search index", "messages a second"),
        Cost("query", "common word, p99 ms", "a search for a common word in {messages:,} messages, p99", "ms"),
    ],
    "files": [
        Cost("upload", "ms", "an upload of 25 MiB", "ms", "for three synced local copies"),
        Cost("paced", "MiB/s", "an upload beside 100 sends a second", "MiB/s", "alone"),
    ],
    "backups": [
        Cost("backups", "the first backup, s",
             "the first backup of {messages:,} messages and {filesMib:,} MiB of files", "s"),
        Cost("backups", "fetch and restore, s", "fetching and restoring it", "s", "for a tenth of the data"),
    ],
    "import": [
        Cost("alone", "seconds", "importing {messages:,} messages in {channels:,} channels", "s", "for a tenth"),
    ],
    "erasure": [
        Cost("erase", "seconds until all is erased", "erasing a person with {messages:,} messages", "s"),
    ],
    "replicas": [
        Cost("frozen", "500 sends a second, p50 us", "a send with {replicas} replicas, one of them frozen, p50", "us",
             "without replicas"),
    ],
    "fairness": [
        Cost(row, "delivery, p99 ms", f"a delivery beside one member's {flood}, p99", "ms", "without")
        for row, flood in {"searches": "256 searches", "uploads": "20 uploads"}.items()
    ],
    "end_users": [
        Cost("inbox", "first page, CPU ms", "the first page of an inbox with 5,000 rooms, CPU time", "ms"),
        Cost("hook", "lag, p50 ms", "a hook's lag at 2,000 messages a second in 1,000 rooms, p50", "ms"),
    ],
    "calls": [
        *(Cost("packets", f"a packet over {transport}, CPU us", f"a relayed packet over {transport}, CPU time", "us",
               "with coturn") for transport in ("UDP", "TCP")),
        Cost("accept", "from Accept to sound in both directions, ms", "from **Accept** to sound, on loopback", "ms"),
    ],
    "irc": [
        Cost("fan-out", f"{senders}, million deliveries a second",
             f"deliveries to {{members}} members from {senders}", "million a second", "with {peer}")
        for senders in ("1 sender", "32 senders")
    ],
    "libraries": [
        Cost(row, "sends a second", f"sends from {language}", "a second", f"with {{peers[{place}]}}")
        for place, (row, language) in enumerate({"go": "Go", "python": "Python", "node": "Node.js"}.items())
    ],
}


def check(report: goals.Report) -> None:
    """Before a run, so that a renamed line does not waste it."""
    lines = {(line.row, line.text) for line in report.lines if isinstance(line, goals.Comparison | goals.Amount)}
    for cost in COSTS.get(report.section, []):
        if (cost.row, cost.text) not in lines:
            raise LookupError(f"costs.py: the section {report.section} has no line {cost.row}: {cost.text}")


def write(report: goals.Report, session: Result, root: pathlib.Path, say: Callable[[str], None]) -> None:
    """Replaces the section's rows, if the run has all of them. `session` is the document of the whole run."""
    if report.section not in COSTS:
        return
    document, costs = session[report.section], COSTS[report.section]
    if missing := sorted({cost.row for cost in costs} - set(document["rows"])):
        say(f"{figures.PAGE} keeps its rows of {report.section}: this run lacks {', '.join(missing)}")
        return
    found = {(row, text): (baseline, measured) for row, text, baseline, measured, *_ in report.rows(document)}
    start = f"| `{report.section}` |"
    rows = [f"{start} {' | '.join(cost.cells(document, *found[cost.row, cost.text]))} |" for cost in costs]
    page = root / figures.PAGE
    lines = page.read_text().splitlines()
    places = [place for place, line in enumerate(lines) if line.startswith(start)]
    if not places:
        raise LookupError(f"{figures.PAGE} needs a row that begins with {start}")
    lines[places[0]:places[-1] + 1] = rows
    page.write_text("\n".join(lines) + "\n")
    figures.record_run(root, report.section, session)
