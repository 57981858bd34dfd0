"""The searches of the section `decade`, and their comparison with Tantivy and PostgreSQL."""

import functools
import importlib
import io
import json
import pathlib
import random
import re
import statistics
import sys
import time
import zipfile
from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple

import goals
import peers
import postgres
from clusters import HOST, Failure
from connection_clients import Result
from goals import Comparison
from plain_clients import Client

REQUIREMENTS = ["tantivy==0.27.0", "psycopg2-binary==2.9.13"]
PAGE = 20
READER = "vera"
REPEATS = 10  # of a call in a round
DRAWN_PHRASES = 20
FIVE_YEARS_AGO = int(time.time()) - 5 * 365 * 86400


class Query(NamedTuple):
    words: str  # all must occur; one that ends with * is a prefix
    is_phrase: bool = False
    author: str = ""
    channel: str = ""
    before_seconds: int = 0

    def request(self) -> Result:
        return {"query": f'"{self.words}"' if self.is_phrase else self.words, "limit": PAGE, "authorId": self.author,
                "channelId": self.channel, "beforeUnixMs": self.before_seconds * 1000}


# The invented words have the ranks 100,000, 1,000 and 100 in decade_export.mjs.
QUERIES = {
    "a rare word": Query("falapuk"),
    "a middling word": Query("pazik"),
    "the": Query("the"),
    "two common words": Query("customer release"),
    **{f'"{words}"': Query(words, is_phrase=True) for words in ("customer release", "thanks for the", "what is it")},
    "dep*": Query("dep*"),
    "a word and an author": Query("vadek", author="paul"),
    "a word in one channel": Query("vadek", channel="random"),
    "a common word, five years back": Query("customer", before_seconds=FIVE_YEARS_AGO),
}
DRAWN = "phrases drawn from the messages"


class Message(NamedTuple):
    seconds: int
    scope: str  # `public`, or the conversation
    channel: str
    author: str
    words: str


class History:
    """The export's messages in the order of time, and the scopes that READER may read."""

    def __init__(self, export: pathlib.Path) -> None:
        with zipfile.ZipFile(export) as archive:
            names = {user["id"]: user["name"] for user in json.loads(archive.read("users.json"))}
            private = {room.get("name", room["id"]): room["members"] for kind in ("groups", "dms", "mpims")
                       for room in json.loads(archive.read(f"{kind}.json"))}
            self.scopes = ["public", *(room for room, members in private.items() if READER in map(names.get, members))]
            self.messages = sorted(message for path in archive.namelist() if "/" in path
                                   for message in self.read(archive, path, names, path.split("/")[0] in private))

    @staticmethod
    def read(archive: zipfile.ZipFile, path: str, names: dict[str, str], is_private: bool) -> Iterator[Message]:
        channel = sys.intern(path.split("/")[0])
        for message in json.loads(archive.read(path)):
            text = re.sub(r"<@(\w+)>", lambda mention: names[mention[1]], message["text"])
            yield Message(int(float(message["ts"])), channel if is_private else "public", channel,
                          names[message["user"]], " ".join(re.findall(r"\w+", text.lower())))


def install(build: pathlib.Path, say: Callable[[str], None]) -> None:
    folder = build / "peers" / "-".join(REQUIREMENTS)
    if not folder.exists():
        say(f"installing {' and '.join(REQUIREMENTS)}")
        peers.run([peers.ROOT / "build-tools/python/bin/pip", "install", "--target", folder, *REQUIREMENTS], build)
    sys.path.append(str(folder))


class Tantivy:
    """Runs in this process."""

    def __init__(self, history: History, folder: pathlib.Path) -> None:
        self.library = importlib.import_module("tantivy")
        builder = self.library.SchemaBuilder()
        builder.add_text_field("words")
        for name in ("scope", "channel", "author"):
            builder.add_text_field(name, tokenizer_name="raw", index_option="basic")
        builder.add_unsigned_field("seconds", indexed=True, fast=True)
        self.schema = builder.build()
        folder.mkdir()
        index = self.library.Index(self.schema, str(folder))
        writer = index.writer(heap_size=1 << 30, num_threads=1)
        for message in history.messages:
            writer.add_document(self.library.Document.from_dict(message._asdict(), self.schema))
        writer.commit()
        writer.wait_merging_threads()
        index.reload()
        self.searcher, self.scopes = index.searcher(), history.scopes

    def cpu_seconds(self) -> float:
        return time.process_time()

    def prepare(self, query: Query) -> Callable[[], list[int]]:
        """The function returns the times of the hits."""
        make, schema = self.library.Query, self.schema
        parts = [make.phrase_query(schema, "words", query.words.split())] if query.is_phrase else [
            make.regex_query(schema, "words", f"{word[:-1]}.*") if word.endswith("*")
            else make.term_query(schema, "words", word) for word in query.words.split()]
        parts.append(make.term_query(schema, "channel", query.channel) if query.channel
                     else make.term_set_query(schema, "scope", self.scopes))
        if query.author:
            parts.append(make.term_query(schema, "author", query.author))
        if query.before_seconds:
            parts.append(make.range_query(schema, "seconds", self.library.FieldType.Unsigned, 0,
                                          query.before_seconds - 1))
        whole = make.boolean_query([(self.library.Occur.Must, part) for part in parts])
        return lambda: [seconds for seconds, _ in
                        self.searcher.search(whole, PAGE, count=False, order_by_field="seconds").hits]


class Postgres:
    def __init__(self, history: History, server: postgres.Server) -> None:
        connection = importlib.import_module("psycopg2").connect(host=HOST, port=server.ports[0][0], user="postgres")
        connection.autocommit = True
        self.cursor: Any = connection.cursor()
        self.scopes = history.scopes
        self.cursor.execute("""
            SET max_parallel_workers_per_gather = 0; SET maintenance_work_mem = '1GB'; SET work_mem = '64MB';
            CREATE UNLOGGED TABLE messages (seconds bigint, scope text, channel text, author text, body text,
                words tsvector GENERATED ALWAYS AS (to_tsvector('simple', body)) STORED)""")
        lines = "".join("\t".join(map(str, message)) + "\n" for message in history.messages)
        self.cursor.copy_expert("COPY messages FROM STDIN", io.StringIO(lines))
        for columns in ("USING gin (words)", "(seconds)", "(channel, seconds)", "(author, seconds)"):
            self.cursor.execute(f"CREATE INDEX ON messages {columns}")
        self.cursor.execute("VACUUM ANALYZE messages")
        self.cursor.execute("SELECT pg_backend_pid()")
        self.schedstat = pathlib.Path(f"/proc/{self.cursor.fetchone()[0]}/schedstat")

    def cpu_seconds(self) -> float:
        return int(self.schedstat.read_text().split()[0]) / 1e9

    def select(self, query: Query, order: str) -> list[int]:
        words = (" <-> " if query.is_phrase else " & ").join(query.words.replace("*", ":*").split())
        filters = {"words @@ to_tsquery('simple', %s)": words, "author = %s": query.author,
                   "seconds < %s": query.before_seconds,
                   **({"channel = %s": query.channel} if query.channel else {"scope = ANY(%s)": self.scopes})}
        used = {text: value for text, value in filters.items() if value}
        where = " AND ".join(used)
        self.cursor.execute(f"SELECT seconds FROM messages WHERE {where} ORDER BY {order} DESC LIMIT {PAGE}",
                            list(used.values()))
        return [seconds for (seconds,) in self.cursor.fetchall()]

    def prepare(self, query: Query) -> Callable[[], list[int]]:
        """Takes the faster of the planner's choice, and of sorting what the index of words finds."""
        def cost(form: Callable[[], list[int]]) -> float:
            form()
            before = self.cpu_seconds()
            form()
            return self.cpu_seconds() - before

        return min((functools.partial(self.select, query, order) for order in ("seconds", "seconds + 0")), key=cost)


def cpu_ms(clock: Callable[[], float], *actions: Callable[[], object]) -> float:
    """The mean of the actions, which are warm."""
    before = clock()
    for _ in range(REPEATS):
        for action in actions:
            action()
    return (clock() - before) * 1000 / REPEATS / len(actions)


def hit_times(client: Client, query: Query) -> list[int]:
    page = client.call("SearchMessages", query.request())
    if page.get("isPartial"):
        raise Failure(f"the search for {query.words} is partial")
    return [int(hit["message"]["timestampUnixMs"]) // 1000 for hit in page.get("hits", [])]


def compare(section: goals.Section, export: pathlib.Path, client: Client, own_clock: Callable[[], float],
            say: Callable[[str], None]) -> list[Result]:
    """`client` is READER's, at a node that has imported the export."""
    install(section.build, say)
    history = History(export)
    draw = random.Random()
    texts = [message.words.split() for message in draw.sample(history.messages, 10 * DRAWN_PHRASES)]
    drawn = [Query(" ".join(words[-4:draw.choice((-2, -1))]), True) for words in texts if len(words) > 6]
    kinds = {**{name: [query] for name, query in QUERIES.items()}, DRAWN: drawn[:DRAWN_PHRASES]}
    programs = postgres.install(section.build, say)
    with postgres.running(postgres.Server, section.folder, section.build, programs) as server:
        tantivy = Tantivy(history, section.folder / "tantivy")
        database = Postgres(history, server)
        clocks = {"own": own_clock, "Tantivy": tantivy.cpu_seconds, "PostgreSQL": database.cpu_seconds}
        runs: dict[str, list[Mapping[str, Callable[[], list[int]]]]] = {
            name: [{"Tantivy": tantivy.prepare(query), "PostgreSQL": database.prepare(query),
                    "own": functools.partial(hit_times, client, query)} for query in queries]
            for name, queries in kinds.items()}
        for name, queries in kinds.items():
            for query, run in zip(queries, runs[name], strict=True):
                hits = {system: find() for system, find in run.items()}
                if not hits["own"] == hits["Tantivy"] == hits["PostgreSQL"]:
                    raise Failure(f"the hits for {query} differ: {hits}")
        return [{name: {system: cpu_ms(clock, *(run[system] for run in runs[name]))
                        for system, clock in clocks.items()} for name in kinds}
                for _ in range(section.arguments.rounds)]


def against_peers(text: str, names: list[str], goal: float) -> Comparison:
    def means(run: Result) -> tuple[float, float]:
        peer = [min(run[name]["Tantivy"], run[name]["PostgreSQL"]) for name in names]
        return statistics.geometric_mean(peer), statistics.geometric_mean(run[name]["own"] for name in names)

    return Comparison("peers", f"{text}, CPU ms, to the faster peer", means, goal)


KINDS = [*QUERIES, DRAWN]
LINES = [*(against_peers(name, [name], 1.5) for name in KINDS), against_peers("their geometric mean", KINDS, 0.5)]
