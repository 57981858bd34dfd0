"""The section `company`: everything at once, on three nodes as `init` configures them."""

import argparse
import asyncio
import collections
import concurrent.futures
import contextlib
import json
import math
import pathlib
import random
import resource
import signal
import subprocess
import time
from collections.abc import Callable

import goals
import peers
import private_clients
import search
from backups import BACKUP_MS_MAX, CLUSTER
from clusters import NODES, Failure
from company_log import EVERYONE, Log
from connection_clients import Result
from deployed import Initialized
from goals import SETTLE_SECONDS, Comparison
from plain_clients import Service, running
from private_channels import user_id
from private_clients import for_each
from zipf_text import ZipfText

PEOPLE = 10_000
QUICK_PEOPLE = 200
# How many channels of a kind each person is in, their members, and the kind's share of a person's visits.
CHANNELS = {"department": (1, 250, 0.1), "project": (6, 50, 0.3), "team": (1, 10, 0.4), "pair": (2, 2, 0.2)}
EVERY_SECONDS = {"send": 300, "react": 600, "switch": 120, "poll": 30, "search": 1800, "photo": 7200, "reconnect": 1800}
PHASE_SECONDS = {"steady": 60, "backup": 30, "kill": 30}
STORED = 10  # messages of each person before the run
PHOTO_BYTES = 1_000_000
FLAT = 1.3

Phases = dict[str, tuple[float, float]]  # from and to, in seconds from the beginning


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("the section company")
    group.add_argument("--company-people", type=int, metavar="N", help=f"to compare with a tenth of them ({PEOPLE})")


async def populate(service: Service, token: str, people: int) -> list[Result]:
    """Returns the people of the plan. API tokens spare the password hashes."""
    cluster, chance = service.cluster, random.Random(1)
    plans: list[Result] = [{"id": user_id(person), "public": [], "attention": {}} for person in range(people)]
    address = cluster.http_address(service.leader)
    admin = await private_clients.connect(address, token, cluster.tls)

    async def hire(person: int) -> None:
        await admin.call("CreateBot", {"userId": user_id(person), "roles": ["member"]})
        plans[person]["token"] = (await admin.call("CreateToken", {"userId": user_id(person)}))["token"]

    async def create(group: tuple[str, list[int], float]) -> None:
        channel, members, share = group
        if channel.startswith(("team", "pair")):
            request = {"name": channel, "memberIds": [*map(user_id, members)]}
            channel = (await admin.call("CreatePrivateChannel", request))["channel"]["channelId"]
            await admin.call("RemoveChannelMember", {"channelId": channel, "userId": "bench"})
        else:
            await admin.call("CreateChannel", {"channelId": channel})
            for person in members:
                plans[person]["public"].append(channel)
        for person in members:
            plans[person]["attention"][channel] = share

    groups = [(EVERYONE, list(range(people)), 0.0)]
    for kind, (count, size, share) in CHANNELS.items():
        for number in range(count):
            order = chance.sample(range(people), people)
            groups += [(f"{kind}{number}-{at}", order[at:at + size], share / count) for at in range(0, people, size)]
    await for_each(range(people), hire)
    await for_each(groups, create)
    admin.transport.abort()
    return plans


def schedule(people: int, phases: Phases) -> list[Result]:
    chance = random.Random(2)
    events = [(chance.uniform(begin, end), chance.randrange(people), action)
              for begin, end in phases.values() for action, every in EVERY_SECONDS.items()
              for _ in range(round(people * (end - begin) / every))]
    events.append((phases["backup"][0] + 0.1, 0, "announce"))
    return [{"at": at, "person": person, "action": action} for at, person, action in sorted(events)]


class People:
    """The process of bench/people."""

    def __init__(self, build: pathlib.Path) -> None:
        program = build / "peers" / "people"
        peers.run([peers.find_tool("go"), "build", "-buildvcs=false", "-o", program], peers.ROOT / "bench/people")
        self.process = subprocess.Popen([program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                        start_new_session=True)  # for the same share of the CPU as a node

    def tell(self, value: object) -> None:
        print(json.dumps(value), file=self.process.stdin, flush=True)

    def release(self) -> float:
        now = time.monotonic()
        self.tell(now)
        return now

    def await_step(self) -> str:
        assert self.process.stdout is not None
        line = self.process.stdout.readline()
        if not line:
            raise Failure("the clients' process has failed")
        return line

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def usage(service: Service, clients: list[int], until: float) -> Result:
    """CPU time in % of a core from now on, with that of threads that end, and memory at the end."""
    def cpu_seconds(pids: list[int]) -> list[float]:
        return [time.clock_gettime(~pid << 3 | 2) for pid in pids]  # as clock_getcpuclockid()

    nodes = [process.pid for process in service.cluster.processes if process.poll() is None]
    begin, before = time.monotonic(), cpu_seconds(nodes + clients)
    time.sleep(max(0, until - time.monotonic()))
    cpu = [100 * (new - old) / (time.monotonic() - begin)
           for old, new in zip(before, cpu_seconds(nodes + clients), strict=True)]
    # Unlike smaps, this file does not stop the node.
    statuses = [pathlib.Path(f"/proc/{pid}/status").read_text() for pid in nodes]
    anonymous, peak = ([int(each.split(key)[1].split()[0]) / 1024 for each in statuses]
                       for key in ("RssAnon:", "VmHWM:"))
    return {"cpu": sum(cpu[:len(nodes)]), "nodeCpu": max(cpu[:len(nodes)]), "clientCpu": sum(cpu[len(nodes):]),
            "memory": sum(anonymous), "peakRss": max(peak)}


class Section(goals.Section):
    failures: list[str]

    def day(self, people: int, text: ZipfText, say: Callable[[str], None]) -> Result:
        phases: Phases = {}
        end = 0.0
        for name, seconds in PHASE_SECONDS.items():
            phases[name] = (end, end := end + seconds / (10 if self.arguments.quick else 1))
        cluster = Initialized(self.folder, self.daemon, str(people))
        with running(cluster, self.arguments.keep) as service, contextlib.ExitStack() as stack:
            token, _ = service.register_admin((cluster.work_dir(0) / "setup-code").read_text().strip())
            service.await_flush(token)
            result: Result = {"people": people, "empty": usage(service, [], time.monotonic() + SETTLE_SECONDS)}
            team = stack.enter_context(contextlib.closing(People(self.build)))
            clients = [team.process.pid]
            team.tell({"addresses": cluster.http_addresses().split(","), "ca": cluster.ca_file.read_text(),
                        "everyone": EVERYONE, "stored": STORED, "photoBytes": PHOTO_BYTES,
                        "texts": [each.decode() for each in text.messages(people * STORED)],
                        "searchWords": [text.word(range(20, 2000)) for _ in range(people)],
                        "people": asyncio.run(populate(service, token, people)), "events": schedule(people, phases)})
            team.await_step()
            say(f"company: {people:,} people have joined their channels")
            search.await_index(service, token, people * STORED)
            team.release()
            team.await_step()
            service.await_flush(token)

            def back_up() -> float:
                """On a follower, where it may outlast the kill. Returns its seconds."""
                started = time.monotonic()
                with contextlib.closing(service.client(token, (cluster.await_leader() + 1) % NODES)) as client:
                    client.headers["connect-timeout-ms"] = str(BACKUP_MS_MAX)
                    client.call("TakeBackup", {}, CLUSTER)
                return time.monotonic() - started

            say(f"company: {people:,} people are online")
            begin = team.release()
            result["steady"] = usage(service, clients, begin + phases["steady"][1])
            backup = stack.enter_context(concurrent.futures.ThreadPoolExecutor(1)).submit(back_up)
            result["backup"] = usage(service, clients, begin + phases["backup"][1])
            time.sleep(0.5)  # so that the calls in flight at the kill belong to its phase
            leader = cluster.await_leader()
            killed_at = time.monotonic()
            cluster.signal_node(leader, signal.SIGKILL)
            cluster.await_end(leader)
            result["kill"] = usage(service, clients, begin + phases["kill"][1])
            team.await_step()
            team.release()
            log = Log(**json.loads(team.await_step()))
            result["backup"]["seconds"] = backup.result()
        self.failures += [f"company: {people:,} people: {each}" for each in log.check(people, killed_at)[:10]]
        for name, (first, last) in phases.items():
            result[name] |= log.latencies(begin + first, begin + last)
        return {**result, "retries": collections.Counter(cause for cause, _ in log.retries),
                "partialSearches": sum(is_partial for _, is_partial in log.searches)}

    def run(self, say: Callable[[str], None]) -> Result:
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        people = max(QUICK_PEOPLE, self.arguments.company_people or (0 if self.arguments.quick else PEOPLE))
        text = ZipfText()
        self.failures = []
        document = goals.run_rows("company", {"day": lambda: [
            {"whole": self.day(people, text, say), "tenth": self.day(people // 10, text, say)}]}, say)
        return {**document, "people": people, "failures": document["failures"] + self.failures}


def line(phase: str, text: str, key: str) -> Comparison:
    """A tiny company may have no such event in a phase."""
    return Comparison("day", f"{phase}: {text}", lambda run: (
        run["tenth"][phase].get(key, math.nan), run["whole"][phase].get(key, math.nan)), None, 1)


def per_person(text: str, key: str, scale: int, is_net: bool) -> Comparison:
    def cost(day: Result) -> float:
        return float(scale * (day["steady"][key] - is_net * day["empty"][key]) / day["people"])

    return Comparison("day", f"per person{', net of empty' * is_net}: {text}",
                      lambda run: (cost(run["tenth"]), cost(run["whole"])), FLAT, 1)


USAGE = {"cpu": "all nodes, % of a core", "memory": "their anonymous memory, MiB"}
EACH_PHASE = {"ackCount": "sends", "ackP50": "a send, p50 ms", "ackP99": "a send, p99 ms",
              "deliveryP99": "a delivery, p99 ms", **USAGE, "peakRss": "a node's highest RSS so far, MiB",
              "clientCpu": "the clients, % of a core", "lagP99": "the clients' lag, p99 ms"}
REPORT = goals.Report("company", lambda document: f"{document['people']:,} people, compared to a tenth of them", [
    *(line("empty", text, key) for key, text in USAGE.items()),
    *(line(phase, text, key) for phase in PHASE_SECONDS for key, text in EACH_PHASE.items()),
    line("backup", "its duration, s", "seconds"),
    line("backup", "a message to everyone, until the last sidebar has it, ms", "badgeMax"),
    line("kill", "a send of those who stay connected, p99 ms", "connectedAckP99"),
    line("kill", "the longest time offline, ms", "offlineMax"),
    *(per_person("CPU time, us a second", "cpu", 10_000, is_net) for is_net in (False, True)),
    *(per_person("memory, KiB", "memory", 1024, is_net) for is_net in (False, True)),
])
