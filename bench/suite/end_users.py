"""The section `end_users`: staff beside many end users, an agent's inbox, read receipts, and the hook for all rooms."""

import argparse
import asyncio
import contextlib
import functools
import json
import operator
import pathlib
import secrets
import statistics
import time
from collections.abc import Callable, Iterable, Iterator, Sequence

import clusters
import goals
import nginx_server
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison
from plain_clients import MESSENGER, Client, Service, running
from webhook_clients import logging_receiver

ROWS = ("staff", "inbox", "sends", "hook")
ACCOUNTS = "/raftogram.v1.Accounts/"
HOOKS = "/raftogram.v1.Hooks/"
LARGE = 100_000
QUICK_LARGE = 2000
SMALL_DIVISOR = 100
INBOX_DIVISOR = 20
STAFF_ROOMS = 10
CONNECTIONS = 192  # of the set-up, whose calls share commits; below limits.per_client.calls
BATCH = 500
CALLS = 200  # of each kind, in a round
QUICK_CALLS = 20
CALLS_SECONDS = 1.0  # slower calls are repeated less often
HOOK_RATE = 2000
HOOK_BATCH = 20
HOOK_SECONDS = 5
HOOK_LEAD_SECONDS = 0.1  # for the connections to open
ROLES = """\
    admin: {channels: {"*": [read, send, create, send_as, moderate, manage]}, cluster: [status, users],
            conversations: [create, manage]}
    member: {channels: {"*": [read, send, create]}, conversations: [create]}
    backend: {conversations: [create, access]}
"""
WATCH = "WatchChannels"
# By name: the caller, the method and the request. The admin has the permissions that `raftogramctl init` gives.
STAFF_CALLS: dict[str, tuple[str, str, Result]] = {
    "ListChannels": ("agent", "ListChannels", {}),
    "ListChannels with a query": ("agent", "ListChannels", {"kinds": ["PUBLIC", "PRIVATE"], "query": "team"}),
    "ListUnread": ("agent", "ListUnread", {}),
    "ListInbox": ("agent", "ListInbox", {}),
    "ListConversations": ("agent", "ListConversations", {}),
    "SearchMessages": ("agent", "SearchMessages", {"query": "order"}),
    "ListUsers": ("agent", "ListUsers", {}),
    WATCH: ("agent", WATCH, {"joinedOnly": True}),
    "an admin's ListChannels": ("admin", "ListChannels", {"limit": 10}),
    "an admin's ListChannels with a query": ("admin", "ListChannels",
                                             {"kinds": ["PUBLIC", "PRIVATE"], "query": "team"}),
    "an admin's ListChannels of DIRECT": ("admin", "ListChannels", {"kinds": ["DIRECT"]}),
    "an admin's ListUnread": ("admin", "ListUnread", {}),
    "an admin's ListUsers": ("admin", "ListUsers", {}),
    "an admin's GetActivity": ("admin", "GetActivity", {}),
}
INBOX_PAGES: dict[str, Result] = {
    "first page": {},
    "unreadOnly, 1 room in 100": {"unreadOnly": True},
    "metadata, 1 room in 100": {"metadata": {"group": "0"}},
}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "end_users", ROWS)
    group.add_argument("--end_users-large", type=int, metavar="N",
                       help=f"end users, each with a room ({LARGE}). The small size and the hook's rooms are "
                            f"1/{SMALL_DIVISOR} of it, and the inbox 1/{INBOX_DIVISOR}")


def path_of(method: str) -> str:
    return (ACCOUNTS if method in ("SetEndUser", "ListUsers", "GetActivity") else MESSENGER) + method


async def call_in_parallel(address: str, token: str, method: str, requests: Sequence[Result],
                           due: Sequence[float]) -> list[Result]:
    """http.client would take longer than the cluster does. `due` may have a wall time for each request."""
    responses: list[Result] = [{}] * len(requests)
    pending = iter(enumerate(requests))
    head = (f"POST {path_of(method)} HTTP/1.1\r\nhost: {address}\r\nauthorization: Bearer {token}\r\n"
            "content-type: application/json\r\ncontent-length: %d\r\n\r\n").encode()

    async def work() -> None:
        reader, writer = await asyncio.open_connection(*address.split(":"))
        with contextlib.closing(writer):
            for place, request in pending:
                if due:
                    await asyncio.sleep(due[place] - time.time())
                body = json.dumps(request).encode()
                writer.write(head % len(body) + body)
                headers = (await reader.readuntil(b"\r\n\r\n")).lower()
                response = await reader.readexactly(int(headers.split(b"content-length:")[1].split()[0]))
                if not headers.startswith(b"http/1.1 200"):
                    raise Failure(f"{method}: {response[:300].decode(errors='replace')}")
                responses[place] = json.loads(response)

    try:
        await asyncio.gather(*(work() for _ in range(min(CONNECTIONS, len(requests)))))
    except asyncio.IncompleteReadError as error:
        raise Failure(f"{method}: the node closed a connection") from error
    return responses


def read_listing(client: Client, request: Result) -> None:
    """Opens WatchChannels over Connect, and closes it when the list is complete."""
    body = json.dumps(request).encode()
    client.request(MESSENGER + WATCH, b"\0" + len(body).to_bytes(4) + body, "application/connect+json")
    with contextlib.closing(client), client.response() as response:
        while True:
            frame = response.read(5)
            if len(frame) < 5 or frame[0] != 0:
                raise Failure(f"{WATCH} ended: {response.read(300).decode(errors='replace')}")
            if json.loads(response.read(int.from_bytes(frame[1:]))).get("isComplete"):
                return


class Shop:
    """A cluster with an admin, an agent and a back end."""

    def __init__(self, service: Service, setup_code: str) -> None:
        self.service = service
        self.tokens = {"admin": service.register_admin(setup_code)[0]}
        with contextlib.closing(service.client(self.tokens["admin"])) as admin:
            for user_id, role in {"agent": "member", "backend": "backend"}.items():
                admin.call("CreateBot", {"userId": user_id, "roles": [role]}, ACCOUNTS)
                self.tokens[user_id] = admin.call("CreateToken", {"userId": user_id}, ACCOUNTS)["token"]

    def client(self, who: str) -> contextlib.closing[Client]:
        return contextlib.closing(self.service.client(self.tokens[who]))

    def call_all(self, who: str, method: str, requests: Iterable[Result], due: Sequence[float] = ()) -> list[Result]:
        address = self.service.cluster.http_address(self.service.leader)
        return asyncio.run(call_in_parallel(address, self.tokens[who], method, list(requests), due))

    def add_rooms(self, count: int, staff: Sequence[str] = (), shares_reads: bool = False) -> list[str]:
        """Each has a new end user, and one message."""
        prefix = secrets.token_hex(4)
        users = self.call_all("backend", "SetEndUser", ({"subject": f"{prefix}-{number}", "displayName": "Customer"}
                                                        for number in range(count)))
        created = self.call_all("backend", "CreatePrivateChannel", (
            {"name": f"Order {number}", "memberIds": [each["user"]["userId"], *staff], "sharesReads": shares_reads,
             "metadata": {"group": str(number % 100)}} for number, each in enumerate(users)))
        rooms = [each["channel"]["channelId"] for each in created]
        with self.client("backend") as backend:
            for first in range(0, count, BATCH):
                backend.call("SendMessages", {"messages": [{"channelId": room, "text": "Where is my order?"}
                                                           for room in rooms[first:first + BATCH]]})
        return rooms

    def settle(self) -> None:
        """Until the store and the search index have everything."""
        self.service.await_flush(self.tokens["admin"])

        def is_idle() -> bool:
            before = sum(self.service.cluster.cpu_seconds())
            time.sleep(0.25)
            return sum(self.service.cluster.cpu_seconds()) - before < 0.025

        clusters.await_condition("idle nodes", is_idle, 120)

    def cpu_ms(self, count: int, call: Callable[[], object]) -> float:
        """The leader's CPU time for each of up to `count` calls."""
        cluster, leader = self.service.cluster, self.service.leader
        before, deadline = cluster.cpu_seconds()[leader], time.monotonic() + CALLS_SECONDS
        done = 0
        while done < count and time.monotonic() < deadline:
            call()
            done += 1
        return float(cluster.cpu_seconds()[leader] - before) * 1000 / done

    def read_ms(self, count: int, who: str, method: str, request: Result) -> float:
        with self.client(who) as client:
            if method == WATCH:
                return self.cpu_ms(count, lambda: read_listing(client, request))
            return self.cpu_ms(count, lambda: client.call(method, request, path_of(method).removesuffix(method)))


class Section(goals.Section):
    def __init__(self, arguments: argparse.Namespace, folder: pathlib.Path, daemon: str) -> None:
        super().__init__(arguments, folder, daemon)
        self.large: int = arguments.end_users_large or (QUICK_LARGE if arguments.quick else LARGE)
        self.small = max(1, self.large // SMALL_DIVISOR)
        self.inbox_rooms = max(1, self.large // INBOX_DIVISOR)
        self.calls = QUICK_CALLS if arguments.quick else CALLS

    @contextlib.contextmanager
    def shop(self, name: str, nodes: int, settings: str = "") -> Iterator[Shop]:
        code_file = self.folder / "setup_code"
        code_file.touch(mode=0o600)
        code_file.write_text(secrets.token_urlsafe())
        cluster = clusters.Raftogram(self.folder, self.daemon, name, nodes, (
            f"auth:\n  mode: required\n  accounts: {{enabled: true, setup_code_file: {code_file}}}\n"
            f"  roles:\n{ROLES}limits: {{per_client: {{connections: {4 * CONNECTIONS}}}}}\n{settings}"))
        with running(cluster, self.arguments.keep) as service:
            yield Shop(service, code_file.read_text())

    def interleave(self, pairs: dict[str, tuple[Callable[[], float], Callable[[], float]]]) -> list[Result]:
        """Each round has the means of each pair's baseline and other case, in the order A B B A or B A A B."""
        rounds: list[Result] = [{name: [0.0, 0.0] for name in pairs} for _ in range(self.arguments.rounds)]
        for number, result in enumerate(rounds):
            first, second = goals.alternating((0, 1), number)
            for name, pair in pairs.items():
                for side in (first, second, second, first):
                    result[name][side] += pair[side]() / 2
        return rounds

    def staff(self) -> list[Result]:
        """One node for each size, which is three times as quick to fill."""
        search = "search: {enabled: true}\n"
        with self.shop("small", 1, search) as small, self.shop("large", 1, search) as large:
            for shop, count in ((small, self.small), (large, self.large)):
                shop.add_rooms(STAFF_ROOMS, ["agent", "bench"])
                shop.call_all("agent", "CreatePrivateChannel",
                              ({"name": f"Team {number}", "memberIds": ["bench"]} for number in range(STAFF_ROOMS)))
                shop.add_rooms(count)
                shop.settle()
                for call in STAFF_CALLS.values():
                    shop.read_ms(1, *call)
            return self.interleave({name: (functools.partial(small.read_ms, self.calls, *call),
                                           functools.partial(large.read_ms, self.calls, *call))
                                    for name, call in STAFF_CALLS.items()})

    def inbox(self) -> list[Result]:
        with self.shop("inbox", 1) as shop:
            rooms = shop.add_rooms(self.inbox_rooms, ["agent"])
            with shop.client("backend") as backend:
                last = backend.call("ListChannels", {"prefix": rooms[0]})["channels"][0]["lastSequence"]
            shop.call_all("agent", "MarkRead", ({"channelId": room, "sequence": last}
                                                for number, room in enumerate(rooms) if number % 100 != 0))
            shop.settle()
            cold = shop.read_ms(1, "agent", "ListConversations", {})
            return [{"cold": cold, **{name: shop.read_ms(self.calls, "agent", "ListConversations", request)
                                      for name, request in INBOX_PAGES.items()}}
                    for _ in range(self.arguments.rounds)]

    def sends(self) -> list[Result]:
        """The second cluster has an inbox that was listed, and as many rooms with read receipts."""
        text = "x" * self.arguments.size
        with self.shop("plain", 1) as plain, self.shop("desk", 1) as desk:
            room = desk.add_rooms(self.inbox_rooms, ["agent"], shares_reads=True)[0]
            ordinary = {shop: shop.call_all("backend", "CreatePrivateChannel", [{"memberIds": ["bench"]}])[0]
                        ["channel"]["channelId"] for shop in (plain, desk)}
            desk.settle()

            def write_us(shop: Shop, channel: str, is_marked: bool = False) -> float:
                desk.read_ms(1, "agent", "ListConversations", {})
                with shop.client("backend") as client:
                    message = {"channelId": channel, "text": text}
                    if not is_marked:
                        return shop.cpu_ms(self.calls, lambda: client.call("SendMessage", message)) * 1000
                    sent = iter(client.call("SendMessages", {"messages": [message] * self.calls})["results"])
                    return shop.cpu_ms(self.calls, lambda: client.call(
                        "MarkRead", {"channelId": channel, "sequence": next(sent)["sequence"]})) * 1000

            return self.interleave({
                "room": (lambda: write_us(desk, ordinary[desk]), lambda: write_us(desk, room)),
                "send": (lambda: write_us(plain, ordinary[plain]), lambda: write_us(desk, ordinary[desk])),
                "mark": (lambda: write_us(plain, ordinary[plain], True), lambda: write_us(desk, ordinary[desk], True)),
            })

    def send_on_schedule(self, shop: Shop, rooms: list[str]) -> list[float]:
        """Returns the time at which each message was due. Consecutive ones go to different rooms.

        A batch does not wait for the one before it, or the latency of a commit would limit the rate.
        """
        count = HOOK_RATE * (1 if self.arguments.quick else HOOK_SECONDS)
        firsts = range(0, count, HOOK_BATCH)
        batches = [{"messages": [{"channelId": rooms[number % len(rooms)], "text": "x" * self.arguments.size}
                                 for number in range(first, first + HOOK_BATCH)]} for first in firsts]
        begin = time.time() + HOOK_LEAD_SECONDS
        due = [begin + first / HOOK_RATE for first in firsts]
        shop.call_all("backend", "SendMessages", batches, due)
        return [moment for moment in due for _ in range(HOOK_BATCH)]

    def hook(self) -> list[Result]:
        """The lag is the time from the nth message to the nth delivery."""
        nginx = nginx_server.find()
        if nginx is None:
            raise Failure("it needs nginx, which ./do setup installs")
        rounds: list[Result] = []
        with (logging_receiver(nginx, self.folder) as receiver,
              self.shop("hook", clusters.NODES, f'webhooks: {{allowed_hosts: ["{receiver.address}"]}}\n') as shop):
            rooms = shop.add_rooms(self.small)
            shop.settle()
            with shop.client("backend") as backend:
                backend.call("CreateOutgoingHook", {"allConversations": True, "name": "bench",
                                                    "url": f"http://{receiver.address}/"}, HOOKS)
            delivered = 0
            for _ in range(self.arguments.rounds):
                due = self.send_on_schedule(shop, rooms)
                arrivals = sorted(receiver.await_deliveries(delivered + len(due))[delivered:])
                delivered += len(due)
                lags = [(arrival - moment) * 1000 for moment, arrival in zip(due, arrivals, strict=True)]
                rounds.append({"rate": len(due) / (arrivals[-1] - due[0]), "p50": statistics.median(lags),
                               "worst": max(lags)})
        return rounds

    def run(self, say: Callable[[str], None]) -> Result:
        rows = {"staff": self.staff, "inbox": self.inbox, "sends": self.sends, "hook": self.hook}
        chosen = {row: rows[row] for row in ROWS if row in self.arguments.end_users_rows}
        return {"large": self.large, "small": self.small, "inboxRooms": self.inbox_rooms,
                **goals.run_rows("end_users", chosen, say)}


def title(document: Result) -> str:
    return (f"Staff beside {document['small']:,} and {document['large']:,} end users and rooms; an inbox of "
            f"{document['inboxRooms']:,} rooms; {HOOK_RATE:,} messages a second in {document['small']:,} rooms")


REPORT = goals.Report("end_users", title, [
    *(Comparison("staff", f"{name}, CPU ms", operator.itemgetter(name), 1.3, 3) for name in STAFF_CALLS),
    Amount("inbox", "first page, CPU ms", "first page", 10),
    Amount("inbox", "the same with an empty cache, CPU ms", "cold", is_once=True),
    *(Amount("inbox", f"{name}, CPU ms", name) for name in list(INBOX_PAGES)[1:]),
    Comparison("sends", "a send to a room of the inbox, CPU us", operator.itemgetter("room"), 1.1, 0),
    Comparison("sends", "a send beside rooms with receipts, CPU us", operator.itemgetter("send"), 1.1, 0),
    Comparison("sends", "MarkRead beside rooms with receipts, CPU us", operator.itemgetter("mark"), 1.1, 0),
    Amount("hook", "deliveries a second", "rate", digits=0),
    Amount("hook", "lag, p50 ms", "p50", digits=0),
    Amount("hook", "lag, worst ms", "worst", 1000, 0),
])
