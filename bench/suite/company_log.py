"""What the people of the section `company` have seen (bench/people), and what follows from it."""

import collections
import dataclasses
import math
from typing import Any

from connection_clients import Result

EVERYONE = "everyone"
PLANNED = "the connection was closed"  # as a person who reconnects does it
SEARCHES_MIN = 20  # of random words, so that one has a hit


def empty() -> Any:
    return dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Log:
    """Times are those of time.monotonic(), which all processes share."""

    sends: list[tuple[str, int, str, float, float]] = empty()  # channel, sequence, text, due, acknowledged
    deliveries: list[tuple[str, int, str, float]] = empty()  # channel, sequence, text, read
    timings: list[tuple[str, float, float]] = empty()  # what, due, done
    visits: list[Result] = empty()  # a channel, the last sequence that had arrived, and when the person left
    badges: list[float] = empty()  # when each person's sidebar had the message to everyone
    searches: list[tuple[int, bool]] = empty()  # hits, and whether it was partial
    retries: list[tuple[str, float]] = empty()  # the cause, and when
    failures: list[str] = empty()

    def check(self, people: int, killed_at: float) -> list[str]:
        """The people have checked that each visit's sequences have no gap or repeat."""
        failures = self.failures + [f"before the kill: {cause}" for cause, at in self.retries
                                    if at < killed_at and cause != PLANNED]
        if len(self.searches) >= SEARCHES_MIN and not any(hits for hits, _ in self.searches):
            failures.append("no search has found anything")
        sent = {(channel, sequence): (text, done) for channel, sequence, text, _, done in self.sends}
        if len(sent) != len(self.sends):
            failures.append("two sends got the same sequence")
        if len(self.badges) != people - 1:
            failures.append(f"the message to everyone reached {len(self.badges):,} sidebars of {people - 1:,}")
        failures += [f"{channel}: {sequence} is not what was acknowledged" for channel, sequence, text, _ in
                     self.deliveries if sent.get((channel, sequence), [None])[0] != text]
        return failures + [f"{visit} missed a message" for visit in self.visits
                           if sent.get((visit["channel"], visit["last"] + 1), ("", math.inf))[1] < visit["left_at"]]

    def latencies(self, begin: float, end: float) -> Result:
        """Of what was due between these times, in ms. Reactions and messages with a photo count as sends."""
        due_at = {(channel, sequence): due for channel, sequence, _, due, _ in self.sends}
        announced = next((due for (channel, _), due in due_at.items() if channel == EVERYONE), 0)
        found = collections.defaultdict(list)
        for what, due, done in [*self.timings, *(("ack", due, done) for *_, due, done in self.sends),
                                *(("badge", announced, done) for done in self.badges),
                                *(("delivery", due_at.get((channel, sequence), 0), done)
                                  for channel, sequence, _, done in self.deliveries)]:
            if begin <= due < end:
                found[what].append((done - due) * 1000)
        result: Result = {}
        for what, values in found.items():
            values.sort()
            result |= {f"{what}Count": len(values), f"{what}P50": values[len(values) // 2],
                       f"{what}P99": values[math.ceil(len(values) * 0.99) - 1], f"{what}Max": values[-1]}
        return result
