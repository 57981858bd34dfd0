"""The section `decade`: a company's ten years of history, at two sizes. It names each cost that grows with them, and
compares search with Tantivy and PostgreSQL."""

import argparse
import concurrent.futures
import contextlib
import json
import pathlib
import resource
import secrets
import subprocess
import time
import zipfile
from collections.abc import Callable

import clusters
import decade_calls
import decade_erasure
import decade_evidence
import decade_exports
import decade_peers
import decade_retention
import deployed
import goals
import peers
import search
from clusters import Failure
from connection_clients import Result
from decade_calls import ADMIN_CHANNELS, CALLS, Caller, Growth
from decade_peers import READER
from goals import Comparison, alternating
from plain_clients import MESSENGER, running

ROWS = ("move", "size", "calls", "backup", "verify", "peers", "export", "search", "rewrites", "holds", "erasure",
        "expiry")
MESSAGES = 5_000_000
QUICK_MESSAGES = 20_000
DIRECTS = 20_000
QUICK_DIRECTS = 1000
FEW_PART = 10  # the small history has this many times fewer messages and direct conversations
SIZES = ("few", "many")
COMPACTED_MESSAGES_MIN = 50_000  # a node compacts its store after an import of so many
COMPACTION_SECONDS = 900
MORE_MESSAGES = 200  # before a backup
ACCOUNTS = "/raftogram.v1.Accounts/"
CLUSTER = "/raftogram.v1.Cluster/"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "decade", ROWS)
    group.add_argument("--decade-messages", type=int, metavar="N", help=f"to compare with a tenth of it ({MESSAGES})")
    group.add_argument("--decade-text", type=pathlib.Path, metavar="FILE", help="prose to cut the messages from")


def children_cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def write_export(path: pathlib.Path, *arguments: str) -> int:
    """Returns the bytes of the messages' text."""
    command = [peers.find_tool("node"), str(peers.ROOT / "bench/decade_export.mjs"), *arguments]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as generator, zipfile.ZipFile(path, "w") as archive:
        for line in generator.stdout or []:
            name, contents = line.split(b"\t", 1)
            if name == b"counts.json":
                return int(json.loads(contents)["textBytes"])
            archive.writestr(name.decode(), contents)
    raise Failure("decade_export.mjs ended early")


class Company:
    """One node as `init` configures it, with an export imported."""

    def __init__(self, section: Section, name: str, messages: int, stack: contextlib.ExitStack) -> None:
        self.messages, self.ctl_program = messages, section.build / "raftogramctl"
        self.export = section.folder / f"{name}.zip"
        small = ["--channels", "60", "--people", "50"] if section.arguments.quick else []
        directs = (QUICK_DIRECTS if small else DIRECTS) // (FEW_PART if name == "few" else 1)
        prose = ["--text", str(section.arguments.decade_text)] if section.arguments.decade_text else []
        self.text_bytes = write_export(self.export, str(messages), "--directs", str(directs), *small, *prose)
        self.cluster = deployed.Initialized(section.folder, section.daemon, name, 1)
        self.service = stack.enter_context(running(self.cluster, section.arguments.keep))
        session, _ = self.service.register_admin((self.cluster.work_dir(0) / "setup-code").read_text().strip())
        self.tokens = {"admin": self.call_as(session, "CreateToken", {"name": "bench"}, ACCOUNTS)["token"]}
        self.token_file = self.cluster.folder / "token"
        self.token_file.touch(0o600)
        self.token_file.write_text(self.tokens["admin"])
        self.move = self.import_export()
        self.tokens["session"] = self.call_as("", "Login", {"userId": "bench", "password": self.service.password},
                                              ACCOUNTS)["token"]
        self.join(READER, {"userId": READER})
        channels = self.call_as(self.tokens[READER], "ListChannels", {"prefix": "team-", "limit": 100})["channels"]
        open_ids = [channel["channelId"] for channel in channels if not channel.get("isArchived")]
        self.join("guest", {"isGuest": True, "channelIds": open_ids[:2]})
        self.call_as(self.tokens["session"], "CreateBot", {"userId": "bot", "roles": ["member"]}, ACCOUNTS)
        self.tokens["bot"] = self.call_as(self.tokens["session"], "CreateToken", {"userId": "bot", "name": "bench"},
                                          ACCOUNTS)["token"]

    def call_as(self, token: str, method: str, request: Result, service: str = MESSENGER) -> Result:
        with contextlib.closing(self.service.client(token)) as client:
            client.connection.timeout = None
            return client.call(method, request, service)

    def join(self, user_id: str, invite: Result) -> None:
        code = self.call_as(self.tokens["session"], "CreateInvite", invite, ACCOUNTS)["code"]
        request = {"code": code, "userId": user_id, "password": secrets.token_urlsafe()}
        self.tokens[user_id] = self.call_as("", "Register", request, ACCOUNTS)["token"]

    def cpu_seconds(self) -> float:
        """Also of the threads that have ended."""
        return time.clock_gettime(~self.cluster.processes[0].pid << 3 | 2)  # as clock_getcpuclockid() makes it

    def cost_of(self, action: Callable[[], object]) -> Result:
        def written(counter: str) -> int:
            counts = pathlib.Path(f"/proc/{self.cluster.processes[0].pid}/io").read_text().split()
            return int(counts[counts.index(f"{counter}:") + 1])

        before = (self.cpu_seconds(), children_cpu_seconds(), written("wchar"), written("write_bytes"))
        begin = time.monotonic()
        action()
        return {"seconds": time.monotonic() - begin, "node": self.cpu_seconds() - before[0],
                "ctl": children_cpu_seconds() - before[1],
                "written": written("wchar") - before[2], "dirtied": written("write_bytes") - before[3]}

    def ctl_command(self, *words: str | pathlib.Path) -> list[str | pathlib.Path]:
        return [self.ctl_program, *words, "-addr", self.cluster.address(0), "-ca", self.cluster.ca_file,
                "-token-file", self.token_file]

    def ctl(self, *words: str | pathlib.Path) -> str:
        ended = subprocess.run(self.ctl_command(*words), capture_output=True, text=True, check=False)
        if ended.returncode != 0:
            raise Failure(ended.stderr.strip())
        return ended.stdout

    def import_export(self) -> Result:
        def move() -> None:
            first_inode = store.stat().st_ino
            command.update(self.cost_of(lambda: self.ctl("import", "slack", self.export, "-yes")))
            search.await_index(self.service, self.tokens["admin"])
            self.service.await_flush(self.tokens["admin"])
            if self.messages >= COMPACTED_MESSAGES_MIN:
                clusters.await_condition("the compaction", lambda: store.stat().st_ino != first_inode,
                                         COMPACTION_SECONDS)

        store = self.cluster.work_dir(0) / "data/store/data.mdb"
        command: Result = {}
        memory = disk = 0
        with concurrent.futures.ThreadPoolExecutor() as pool:
            moving = pool.submit(self.cost_of, move)
            while concurrent.futures.wait([moving], 1).not_done:
                memory, disk = max(memory, self.anonymous_bytes()), max(disk, self.bytes_in("data"))
        cost = moving.result()
        return {**cost, "cpu": cost["node"] + cost["ctl"], "amplification": cost["written"] / self.text_bytes,
                "memory": memory, "disk": disk, "command": command}

    def anonymous_bytes(self) -> int:
        status = pathlib.Path(f"/proc/{self.cluster.processes[0].pid}/status").read_text()
        return int(status.split("RssAnon:")[1].split()[0]) << 10

    def bytes_in(self, folder: str) -> int:
        return int(clusters.folder_bytes(self.cluster.work_dir(0) / folder))

    def sizes(self) -> Result:
        backup = self.cost_of(lambda: self.ctl("backup", "now", "-timeout", "1h"))
        store, index = self.bytes_in("data/store"), self.bytes_in("data/search")
        return {"text": self.text_bytes, "store": store, "perMessage": store / self.messages, "index": index,
                "log": self.bytes_in("data") - store - index, "memory": self.anonymous_bytes(),
                "backups": self.bytes_in("backups"), "backup": backup["node"]}

    def backup_cost(self) -> Result:
        for first in range(0, MORE_MESSAGES, 10):
            messages = [{"channelId": "general", "text": f"news {first + number}"} for number in range(10)]
            self.call_as(self.tokens[READER], "SendMessages", {"messages": messages})
        self.service.await_flush(self.tokens["admin"])
        return self.cost_of(lambda: self.ctl("backup", "now", "-timeout", "1h"))

    def verify_cost(self) -> Result:
        path = self.cluster.folder / "saved.backup"
        self.ctl("backup", "save", path)
        cost = self.cost_of(lambda: peers.run([self.ctl_program, "backup", "verify", path], self.cluster.folder))
        path.unlink()
        return {"us": cost["ctl"] * 1e6 / self.messages}


class Section(goals.Section):
    companies: dict[str, Company]

    def rounds(self, measure: Callable[[Company], Result]) -> list[Result]:
        return [{size: measure(self.companies[size]) for size in alternating(SIZES, number)}
                for number in range(self.arguments.rounds)]

    def calls(self) -> list[Result]:
        """The sizes take turns at each row, since the speed of a shared machine drifts."""
        runs: list[Result] = [{size: {} for size in SIZES} for _ in range(self.arguments.rounds)]
        for company in self.companies.values():
            search.await_index(company.service, company.tokens["admin"])
        values = {size: decade_calls.find_values(company) for size, company in self.companies.items()}
        for user_id, table in CALLS.items():
            for name, steps in table.items():
                with contextlib.ExitStack() as stack:
                    callers = {size: Caller(self.companies[size], user_id, values[size], stack) for size in SIZES}
                    for number, run in enumerate(runs):
                        for size in alternating(SIZES, number):
                            run[size][name] = callers[size].measure(steps)
        return runs

    def backups(self) -> list[Result]:
        for company in self.companies.values():
            company.backup_cost()  # the first one stores everything
        return self.rounds(Company.backup_cost)

    def compare_searches(self, say: Callable[[str], None]) -> list[Result]:
        company = self.companies["many"]
        with contextlib.closing(company.service.client(company.tokens[READER])) as client:
            return decade_peers.compare(self, company.export, client, company.cpu_seconds, say)

    def run(self, say: Callable[[str], None]) -> Result:
        many = self.arguments.decade_messages or (QUICK_MESSAGES if self.arguments.quick else MESSAGES)
        rows: dict[str, Callable[[], list[Result]]] = {
            "move": lambda: [{size: company.move for size, company in self.companies.items()}],
            "peers": lambda: self.compare_searches(say),  # before anything is sent
            "export": lambda: [decade_exports.measure(self.companies["many"], self.folder / "exported")],
            "size": lambda: [{size: company.sizes() for size, company in self.companies.items()}],
            "calls": self.calls,
            "backup": self.backups,
            "verify": lambda: [{size: company.verify_cost() for size, company in self.companies.items()}],
            "search": lambda: [decade_evidence.search(self.companies["many"]) for _ in range(self.arguments.rounds)],
            "rewrites": lambda: [decade_evidence.rewrites(self.companies["many"])
                                 for _ in range(self.arguments.rounds)],
            "holds": lambda: [decade_retention.holds(self.companies["many"]) for _ in range(self.arguments.rounds)],
            "erasure": lambda: [decade_erasure.measure(self.companies["many"])],
            "expiry": lambda: [decade_retention.expiry(self.companies["many"])],  # last, since it deletes
        }
        with contextlib.ExitStack() as stack:
            say(f"decade: importing {many // FEW_PART:,} and {many:,} messages")
            self.companies = {size: Company(self, size, count, stack)
                              for size, count in zip(SIZES, (many // FEW_PART, many), strict=True)}
            chosen = {row: measure for row, measure in rows.items() if row in self.arguments.decade_rows}
            return {**goals.run_rows("decade", chosen, say), "messages": many}


def growth(row: str, text: str, key: str, goal: float | None, unit: int = 1) -> Comparison:
    return Comparison(row, text, lambda run: (run["few"][key] / unit, run["many"][key] / unit), goal)


def title(document: Result) -> str:
    return f"Ten years of history: {document['messages']:,} messages, compared to a tenth"


LINES: list[goals.Line] = [
    growth("move", "the import, CPU s", "cpu", None),
    growth("move", "of which raftogramctl", "ctl", None),
    growth("move", "the node's most anonymous memory, MB", "memory", None, 10**6),
    growth("move", "its largest data_dir, MB", "disk", None, 10**6),
    growth("move", "bytes written for a byte of text", "amplification", None),
    growth("move", "MB written", "written", None, 10**6),
    growth("move", "MB of page cache dirtied, in whole folios", "dirtied", None, 10**6),
    *(growth("size", f"{text}, MB", key, None, 10**6) for key, text in {
        "text": "the messages' text", "store": "the store", "index": "the search index",
        "log": "the log, and the rest of the data_dir", "backups": "the first backup",
        "memory": "anonymous memory after it"}.items()),
    growth("size", "the store, bytes for each message", "perMessage", None),
    Comparison("size", "the same in the smaller history, to 350", lambda run: (350, run["few"]["perMessage"]), 1, 0),
    growth("size", "the first backup, CPU s", "backup", None),
    *(Growth(name) for table in CALLS.values() for name in table),
    *(Growth(ADMIN_CHANNELS).of(key, 1.3, 0) for key in ("calls", "bytes")),
    growth("backup", f"after {MORE_MESSAGES} messages, CPU s", "node", 2),
    growth("backup", f"after {MORE_MESSAGES} messages, MB written", "written", 2, 10**6),
    growth("verify", "of a file, CPU us for each message", "us", 1.3),
    *decade_peers.LINES,
    *decade_erasure.LINES,
    *decade_evidence.LINES,
    *decade_exports.LINES,
    *decade_retention.LINES,
]
REPORT = goals.Report("decade", title, LINES)
