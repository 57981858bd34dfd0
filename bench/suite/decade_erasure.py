"""The row `erasure` of the section `decade`: sends while the node erases deleted data from its disk."""

import secrets
import time
from typing import Protocol

import decade_retention
import deployed
from clusters import Failure
from connection_clients import Result
from decade_retention import administer, metric, p99_ms, send
from goals import Comparison

SLICE_SENDS = 100
USUAL_LAG = 1000  # messages that the search index may lack
START_SECONDS = 120
GAP_SECONDS = 10  # between two steps of the work


class Company(decade_retention.Company, Protocol):
    cluster: deployed.Initialized


def measure(company: Company) -> Result:
    """Erasing an unused account starts the same work at once. Only the sends beside that work count."""
    journal = company.cluster.work_dir(0) / "data/compacted/journal"

    def step() -> str:
        if journal.exists():
            return "store"
        return "index" if metric(company, "search_lag_messages") > USUAL_LAG else "none"

    decade_retention.settle(company)
    times: dict[str, list[float]] = {"quiet": send(company), "none": [], "store": [], "index": []}
    user = {"userId": f"unused-{secrets.token_hex(4)}"}
    company.call_as(company.tokens["session"], "CreateBot", user, decade_retention.ACCOUNTS)
    administer(company, "SetDisabled", {**user, "isDisabled": True})
    administer(company, "EraseUser", user)
    end = time.monotonic() + START_SECONDS
    while time.monotonic() < end:
        before = step()
        if before == "none":
            time.sleep(0.005)
        else:
            times[before] += send(company, SLICE_SENDS)
            end = time.monotonic() + GAP_SECONDS
    if not times["store"] or not times["index"] or metric(company, "erasure_pending") != 0:
        raise Failure("the erasure was too short to measure, or has failed: see --decade-messages and the node's log")
    times["quiet"] += send(company)
    times["all"] = times["store"] + times["index"]
    return {key: p99_ms(times[key]) for key in ("quiet", "store", "index", "all")}


def line(text: str, key: str, goal: float | None) -> Comparison:
    return Comparison("erasure", text, lambda run: (run["quiet"], run[key]), goal)


LINES = [
    line("a send while the node erases its disk, to before and after: p99, ms", "all", 2),
    line("while it rewrites its store", "store", None),
    line("while it rebuilds its search index", "index", None),
]
