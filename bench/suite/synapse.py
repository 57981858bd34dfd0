"""The optional section `synapse`: what a team feels, beside Matrix's server Synapse. After the installation, this file
runs as a program in a network namespace that has only loopback."""

import argparse
import asyncio
import collections
import itertools
import json
import pathlib
import secrets
import statistics
import sys
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable

import clusters
import figures
import goals
import peers
import plain_clients
import postgres
import report
import synapse_servers
from clusters import Failure
from connection_clients import Result
from synapse_clients import PAGE_HITS, PAGE_MESSAGES, Raftogram, Synapse
from zipf_text import ZipfText

READERS = 50
CHANNELS = 10
CALLS = 30
DELIVERIES = 7
PAUSE_SECONDS = 0.4  # before a delivery, so that every reader waits again
IN_FLIGHT = (10, 64)
RATE_SECONDS = 3
STEP_SECONDS_MAX = 120
SYSTEMS = ("raftogram", "synapse")
SETTINGS = """search: {enabled: true}
auth:
  mode: required
  accounts: {enabled: true, setup_code_file: setup-code}
  roles:
    admin: {channels: {"*": [read, send, create]}, cluster: [status, users], conversations: [create, manage]}
    member: {channels: {"*": [read, send]}}
"""
# The text and the unit of each result.
LINES = {"send": ("sending a message", "ms"),
         "delivery": (f"until the last of {READERS} readers has it", "ms"),
         "open": ("opening a channel", "ms"),
         "search": ("a search", "ms"),
         "rate": ("best rate of sends", "a second"),
         "memory": ("memory", "MiB"),
         "memoryAfter": ("memory after sending at the best rate", "MiB"),
         "client": ("the client's CPU time at the best rate", "% of a core")}
README_LINES = list(LINES)[:6]

Team = Raftogram | Synapse


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("the section synapse, which runs only if --only names it")
    group.add_argument("--synapse-messages", type=int, default=1500, help="of the history; at least 500")


def pss_mib(pid: int) -> float:
    """With its children. PSS counts the memory that PostgreSQL's processes share only once."""
    try:
        own = int(pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text().split("Pss:")[1].split()[0]) / 1024
        children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    except OSError:
        if pathlib.Path(f"/proc/{pid}").exists():
            raise
        return 0
    return own + sum(pss_mib(int(child)) for child in children)


def memory_mib(team: Team) -> float:
    return sum(pss_mib(process.pid) for process in team.cluster.processes)


async def median_ms(calls: Iterable[Awaitable[list[Result] | None]], expected: int = 0) -> float:
    times = []
    for call in calls:
        begin = time.perf_counter()
        found = len(await call or [])
        times.append(time.perf_counter() - begin)
        if found != expected:
            raise Failure(f"a page has {found} messages instead of {expected}; raise --synapse-messages")
    return statistics.median(times) * 1000


async def delivery_ms(team: Team) -> float:
    async def arrival(reader: AsyncGenerator[str], text: str) -> float:
        while await anext(reader) != text:
            pass
        return time.perf_counter()

    readers = [team.follow(token, team.channels[0]) for token in team.tokens[1:]]
    await asyncio.gather(*map(anext, readers))
    times = []
    for _ in range(1 + DELIVERIES):
        text = secrets.token_hex()
        arrivals = asyncio.gather(*(arrival(reader, text) for reader in readers))
        await asyncio.sleep(PAUSE_SECONDS)
        begin = time.perf_counter()
        await team.send(team.tokens[0], team.channels[0], text)
        times.append(max(await arrivals) - begin)
    await asyncio.gather(*(reader.aclose() for reader in readers))
    return statistics.median(times[1:]) * 1000  # the first warms up


async def send_all(team: Team, texts: Iterable[str], in_flight: int) -> Result:
    """People and channels take turns. The time runs until all can be found."""
    sends = zip(itertools.cycle(team.tokens), itertools.cycle(team.channels), texts)

    async def send() -> int:
        sent = 0
        for each in sends:
            await team.send(*each)
            sent += 1
        return sent

    begin, cpu = time.perf_counter(), time.process_time()
    count = sum(await asyncio.gather(*(send() for _ in range(in_flight))))
    team.await_index()
    seconds = time.perf_counter() - begin
    return {"rate": count / seconds, "client": 100 * (time.process_time() - cpu) / seconds}


async def latencies(team: Team, texts: list[str]) -> Result:
    words = collections.Counter(word for text in texts for word in set(text.split()) if len(word) > 2)
    turns = list(zip(team.tokens[:CALLS], itertools.cycle(team.channels)))
    return {"send": await median_ms(team.send(*turn, text) for turn, text in zip(turns, texts, strict=False)),
            "open": await median_ms((team.latest(*turn) for turn in turns), PAGE_MESSAGES),
            "search": await median_ms((team.find(token, word) for token, (word, _)
                                       in zip(team.tokens, words.most_common(CALLS), strict=False)), PAGE_HITS),
            "delivery": await delivery_ms(team), "memory": memory_mib(team)}


async def best_rate(team: Team, texts: list[str]) -> Result:
    def until(end: float) -> Iterable[str]:
        return itertools.takewhile(lambda _: time.monotonic() < end, itertools.cycle(texts))

    found = [await send_all(team, until(time.monotonic() + RATE_SECONDS), count) for count in IN_FLIGHT]
    return {**max(found, key=lambda each: each["rate"]), "memoryAfter": memory_mib(team)}


async def compare(teams: tuple[Team, Team], options: Result) -> list[Result]:
    texts = [text.decode() for text in ZipfText().messages(options["messages"])]
    for team in teams:
        await team.populate(1 + options["readers"], CHANNELS)
        await send_all(team, texts, max(IN_FLIGHT))
        team.settle()
    rounds: list[Result] = [{name: {} for name in SYSTEMS} for _ in range(options["rounds"])]
    for step in (latencies, best_rate):  # the rates come last, since they make the histories differ
        for number, results in enumerate(rounds):
            for team in goals.alternating(teams, number):
                team.close()  # the server may have closed idle connections
                results[team.cluster.name] |= await asyncio.wait_for(step(team, texts), STEP_SECONDS_MAX)
                team.settle()
    return rounds


def run_isolated(folder: pathlib.Path, daemon: str, options: Result) -> list[Result]:
    peers.start_loopback(folder)
    cluster, code = clusters.Raftogram(folder, daemon, nodes=1, settings=SETTINGS), secrets.token_hex()
    (cluster.folder / "setup-code").touch(0o600)
    (cluster.folder / "setup-code").write_text(code)
    with plain_clients.running(cluster, True) as service:
        ours = Raftogram(service, code)
        build = pathlib.Path(daemon).parent
        with postgres.running(synapse_servers.Servers, folder, build, options["postgres"]) as servers:
            return asyncio.run(compare((ours, Synapse(servers)), options))


class Section(goals.Section):
    def run(self, say: Callable[[str], None]) -> Result:
        is_quick = self.arguments.quick
        options = {"version": synapse_servers.VERSION, "postgres": synapse_servers.install(self.build, say),
                   "rounds": self.arguments.rounds, "readers": 3 if is_quick else READERS,
                   "messages": 500 if is_quick else self.arguments.synapse_messages}

        def measure() -> list[Result]:
            return peers.run_in_loopback(__file__, self.folder, self.daemon, json.dumps(options))

        return {**options, **goals.run_rows("synapse", {"team": measure}, say)}


def comparison(key: str) -> goals.Comparison:
    return goals.Comparison("team", ", ".join(LINES[key]),
                            lambda run: (run["synapse"][key], run["raftogram"][key]), None)


REPORT = goals.Report("synapse", "{readers} readers and {messages:,} messages; the baseline is Synapse".format_map,
                      [comparison(key) for key in LINES])


def write(session: Result, root: pathlib.Path, say: Callable[[str], None]) -> None:
    document = session["synapse"]
    if document["failures"] or document["readers"] != READERS:
        say("README.md keeps its table: the section synapse has failed, or ran with --quick")
        return
    rounds = document["rows"]["team"]

    def rounded(name: str, key: str) -> str:
        return f"{float(format(figures.middle(rounds, name, key), '.2g')):,g} {LINES[key][1]}"

    def spread(name: str, key: str) -> str:
        found = figures.values(rounds, name, key)
        return str(report.spread(found, 2 if min(found) < 10 else 0))

    head = ["", "raftogram", "Synapse {version} with PostgreSQL {postgres}".format_map(document)]
    about = (f"Each server is one node with logins, search and {document['messages']:,} messages, and shares "
             f"{session['machine']['cores']} cores with the client.")
    figures.replace_section(root / "README.md", "synapse", "\n".join([
        figures.wrapped(f"Response times on loopback without TLS, beside the Matrix server Synapse. {about}"),
        figures.table(head, [[LINES[key][0], *(rounded(name, key) for name in SYSTEMS)] for key in README_LINES])]))
    figures.replace_section(root / figures.PAGE, "synapse", "\n".join([
        figures.wrapped(f"{about} Cells have the median (range) of the rounds."),
        figures.table(head, [[", ".join(LINES[key]), *(spread(name, key) for name in SYSTEMS)] for key in LINES])]))
    figures.record_run(root, "synapse", session)


if __name__ == "__main__":
    print(json.dumps(run_isolated(pathlib.Path(sys.argv[1]), sys.argv[2], json.loads(sys.argv[3]))))
