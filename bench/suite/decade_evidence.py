"""The rows `search` and `rewrites` of the section `decade`: what a new hold's search, and edits that erase earlier
texts, cost those who chat."""

import contextlib
import time

from connection_clients import Result
from decade_peers import READER
from decade_retention import KINDS, SENDS, YEAR_MS, Company, administer, p99_ms, send, settle
from goals import Amount, Comparison, Line

HOLD = {"holdId": "search"}
SENDS_PER_EDIT = 20
TURNS = 10


def seconds_of(company: Company, method: str, request: Result) -> float:
    begin = time.monotonic()
    administer(company, method, request)
    return time.monotonic() - begin


def search(company: Company) -> Result:
    """The hold names a bot that is in no conversation, so the search must read every message. The time includes
    up to one batch of sends after its end, which do not count."""
    settle(company)
    quiet = send(company)
    busy: list[float] = []
    begin = time.monotonic()
    administer(company, "SetHold", {**HOLD, "userIds": ["bot"]})
    while True:
        times = send(company)
        seconds = time.monotonic() - begin
        if administer(company, "GetHold", HOLD).get("isComplete"):
            break
        busy += times
    administer(company, "ReleaseHold", HOLD)
    settle(company)
    return {"seconds": seconds, "quiet": p99_ms(quiet + send(company)), "busy": p99_ms(busy or times),
            "preview": seconds_of(company, "PreviewRetentionPolicy", dict.fromkeys(KINDS, 3 * YEAR_MS))}


def chat_cpu_seconds(company: Company, erases_earlier: bool) -> float:
    before = company.cpu_seconds()
    with contextlib.closing(company.service.client(company.tokens[READER])) as client:
        for number in range(SENDS):
            sequence = client.call("SendMessage", {"channelId": "random", "text": "benchmark"})["sequence"]
            if number % SENDS_PER_EDIT == 0:
                client.call("SendMessage", {"channelId": "random", "text": "corrected", "kind": "EDIT",
                                            "targetSequence": sequence, "erasesEarlier": erases_earlier})
    return company.cpu_seconds() - before


def rewrites(company: Company) -> Result:
    """The two kinds of edits take turns."""
    settle(company)
    totals = {"plain": 0.0, "erasing": 0.0}
    for _ in range(TURNS):
        for kind in totals:
            totals[kind] += chat_cpu_seconds(company, kind == "erasing") * 1e6 / SENDS / TURNS
    return totals


LINES: list[Line] = [
    Amount("search", "a new hold finds its conversations, s", "seconds", 60),
    Comparison("search", "a send meanwhile, to before and after: p99, ms", lambda run: (run["quiet"], run["busy"]), 2),
    Amount("search", "the preview of a policy that deletes half of the history, s", "preview"),
    Comparison("rewrites", f"a send if one in {SENDS_PER_EDIT} is rewritten, to edited: CPU us",
               lambda run: (run["plain"], run["erasing"]), 1.05),
]
