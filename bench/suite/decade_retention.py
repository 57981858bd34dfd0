"""The rows `holds` and `expiry` of the section `decade`: what holds and a retention policy cost those who chat."""

import contextlib
import statistics
import time
from typing import Protocol

from connection_clients import Result
from decade_peers import READER
from goals import Comparison
from plain_clients import MESSENGER, Service

ACCOUNTS = "/raftogram.v1.Accounts/"
HOLDS = 100
NAMES = 1000  # people, and channels, of a hold
SENDS = 2000
IDLE_SECONDS = 9  # three passes of the job `retention`
SETTLED_SECONDS = 4
RECORD_PASS_SECONDS = 40  # ten passes, of which one looks for records
YEAR_MS = 365 * 86400 * 1000
KINDS = ("publicMaxAgeMs", "privateMaxAgeMs", "directMaxAgeMs")


class Company(Protocol):
    service: Service
    tokens: dict[str, str]

    def call_as(self, token: str, method: str, request: Result, service: str = MESSENGER) -> Result: ...
    def cpu_seconds(self) -> float: ...


def administer(company: Company, method: str, request: Result, service: str = ACCOUNTS) -> Result:
    return company.call_as(company.tokens["admin"], method, request, service)


def metric(company: Company, name: str) -> float:
    with contextlib.closing(company.service.client(company.tokens["admin"])) as client:
        return client.metric(name)


def settle(company: Company) -> None:
    """Waits until the leader's jobs propose nothing more."""
    before, now = -1.0, metric(company, "applied_index")
    while before != now:
        time.sleep(SETTLED_SECONDS)
        before, now = now, metric(company, "applied_index")


def send(company: Company, count: int = SENDS) -> list[float]:
    """One at a time. Returns the seconds of each."""
    times: list[float] = []
    with contextlib.closing(company.service.client(company.tokens[READER])) as client:
        for _ in range(count):
            begin = time.perf_counter()
            client.call("SendMessage", {"channelId": "random", "text": "benchmark"})
            times.append(time.perf_counter() - begin)
    return times


def p99_ms(times: list[float]) -> float:
    return statistics.quantiles(times, n=100)[-1] * 1000


def costs(company: Company) -> Result:
    settle(company)
    before = company.cpu_seconds()
    time.sleep(IDLE_SECONDS)
    after_idle = company.cpu_seconds()
    times = send(company)
    return {"idle": (after_idle - before) * 1000 / IDLE_SECONDS, "p99": p99_ms(times),
            "cpu": (company.cpu_seconds() - after_idle) * 1e6 / SENDS}


def set_policy(company: Company, age_ms: int) -> None:
    administer(company, "SetRetentionPolicy", {**dict.fromkeys(KINDS, age_ms), "delayMs": 1})


def holds(company: Company) -> Result:
    """Without any, and with all holds at their limits and a policy that has nothing to delete."""
    quiet = costs(company)
    people = [user["userId"] for user in administer(company, "ListUsers", {"limit": NAMES - 1})["users"]]
    rows = administer(company, "ListChannels", {"limit": NAMES}, MESSENGER)["channels"]
    covered = {"userIds": [READER, *people], "channelIds": [row["channelId"] for row in rows]}
    for number in range(HOLDS):
        administer(company, "SetHold", {"holdId": f"case-{number}", **covered})
    set_policy(company, 50 * YEAR_MS)
    held = costs(company)
    set_policy(company, 0)
    for number in range(HOLDS):
        administer(company, "ReleaseHold", {"holdId": f"case-{number}"})
    return {"quiet": quiet, "busy": held}


def used_mb(company: Company) -> float:
    return (metric(company, "store_bytes") - metric(company, "store_free_bytes")) / 1e6


def expiry(company: Company) -> Result:
    """While a policy deletes the older half. Only the sends count beside which the leader trims, or the store
    shrinks. It pauses before it removes the messages' records."""
    quiet = {**costs(company), "used": used_mb(company)}
    index, used = metric(company, "applied_index"), quiet["used"]
    set_policy(company, 3 * YEAR_MS)  # the company has grown
    busy: list[float] = []
    end = time.monotonic() + RECORD_PASS_SECONDS
    while time.monotonic() < end:
        times = send(company)
        former_index, former_used = index, used
        index, used = metric(company, "applied_index"), used_mb(company)
        if index > former_index + SENDS or used < former_used:
            busy += times
            end = time.monotonic() + RECORD_PASS_SECONDS
        else:
            time.sleep(1)  # so that the sends themselves do not fill the store
    return {"quiet": quiet, "busy": {"p99": p99_ms(busy), "used": used}}


def line(row: str, text: str, key: str, goal: float | None) -> Comparison:
    return Comparison(row, text, lambda run: (run["quiet"][key], run["busy"][key]), goal)


LINES = [
    line("holds", "a send with 100 holds and a policy, to none: CPU us", "cpu", 1.05),
    line("holds", "an idle node, CPU ms a second", "idle", 1.05),
    line("expiry", "a send while half of the history expires, to before: p99, ms", "p99", 2),
    line("expiry", "the store's pages in use, MB", "used", None),
]
