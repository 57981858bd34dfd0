"""The section `mail`: a mention of everyone to thousands who are away, what it costs others, and the leader's loss."""

import argparse
import asyncio
import concurrent.futures
import contextlib
import itertools
import re
import secrets
import signal
import threading
import time
from collections.abc import Callable, Iterator

import clusters
import foreign
import goals
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison
from plain_clients import POLL_SECONDS, Service, running

ROWS = ("sends", "failover")
ACCOUNTS = "/raftogram.v1.Accounts/"
CHANNEL = "town"
PEOPLE = 5000
QUICK_PEOPLE = 500
REGISTRARS = 6  # threads; each registration costs a password hash
DELAY_SECONDS = 1
SLICE_SECONDS = 1
PATIENCE_SECONDS = 60  # without a mail


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = goals.add_group(parser, "mail", ROWS)
    group.add_argument("--mail-people", type=int, metavar="N", help=f"who are away ({PEOPLE})")


class Relay:
    """An SMTP server that does as little as it can, since it shares the cores."""

    def __init__(self) -> None:
        self.mails: list[tuple[bytes, bytes]] = []  # the recipient and Message-ID of those about missed messages
        self.loop = asyncio.new_event_loop()
        self.is_alive = asyncio.Event()
        self.is_alive.set()
        self.stalled = 0
        self.server = self.loop.run_until_complete(asyncio.start_server(self.serve, "127.0.0.1", 0, limit=1 << 20))
        self.port = self.server.sockets[0].getsockname()[1]
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    def close(self) -> None:
        self.loop.call_soon_threadsafe(self.server.close)

    def set_alive(self, is_alive: bool) -> None:
        self.stalled = 0
        self.loop.call_soon_threadsafe(self.is_alive.set if is_alive else self.is_alive.clear)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        recipient = b""
        with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.IncompleteReadError):
            writer.write(b"220 bench\r\n")
            while line := await reader.readline():
                self.stalled += not self.is_alive.is_set()
                await self.is_alive.wait()
                if line.startswith(b"RCPT"):
                    recipient = line
                elif line.startswith(b"DATA"):
                    writer.write(b"354 go on\r\n")
                    mail = await reader.readuntil(b"\r\n.\r\n")
                    if b"List-Unsubscribe:" in mail:
                        self.mails.append((recipient, re.findall(rb"Message-ID:\s*(\S+)", mail)[0]))
                writer.write(b"221 bye\r\n" if line.startswith(b"QUIT") else b"250 ok\r\n")

    def reached(self) -> int:
        return len({recipient for recipient, _ in self.mails[:]})

    def await_count(self, count: Callable[[], int], wanted: int) -> None:
        last, deadline = -1, 0.0
        while (now := count()) < wanted:
            if now != last:
                last, deadline = now, time.monotonic() + PATIENCE_SECONDS
            elif time.monotonic() > deadline:
                raise Failure(f"the relay has had {now:,} of {wanted:,} mails")
            time.sleep(POLL_SECONDS)


class Team:
    """People in one channel, whose addresses their mailed invites have proven."""

    def __init__(self, service: Service, relay: Relay, setup_code: str, people: int) -> None:
        self.service, self.relay, self.people = service, relay, people
        password = secrets.token_urlsafe()
        with contextlib.closing(service.client()) as client:
            request = {"code": setup_code, "userId": "admin", "password": password}
            self.admin = str(client.call("Register", request, ACCOUNTS)["token"])
        for channel_id in (foreign.CHANNEL, CHANNEL):
            self.call("CreateChannel", {"channelId": channel_id})

        def register(first: int) -> None:
            node = first % len(service.cluster.processes)
            with contextlib.closing(service.client(self.admin)) as admin, \
                    contextlib.closing(service.client(node=node)) as stranger:
                for number in range(first, people, REGISTRARS):
                    invite = {"roles": ["member"], "channelIds": [CHANNEL], "email": f"u{number}@example.com",
                              "isMailed": True}
                    code = admin.call("CreateInvite", invite, ACCOUNTS)["code"]
                    stranger.call("Register", {"code": code, "userId": f"u{number}", "password": password}, ACCOUNTS)

        with concurrent.futures.ThreadPoolExecutor(REGISTRARS) as pool:
            list(pool.map(register, range(REGISTRARS)))

    def call(self, method: str, request: Result) -> None:
        with contextlib.closing(self.service.client(self.admin)) as client:
            client.call(method, request)

    def mention(self) -> float:
        """Returns the time of the send. Only mails from now on count. Each mention has a new author, because an
        author's share allows one such announcement a day."""
        with contextlib.closing(self.service.client(self.admin)) as admin, \
                contextlib.closing(self.service.client()) as stranger:
            code = admin.call("CreateInvite", {"roles": ["admin"]}, ACCOUNTS)["code"]
            request = {"code": code, "userId": f"author{secrets.token_hex(4)}", "password": secrets.token_urlsafe()}
            token = stranger.call("Register", request, ACCOUNTS)["token"]
        self.relay.mails.clear()
        with contextlib.closing(self.service.client(token)) as author:
            began = time.monotonic()
            author.call("SendMessage", {"channelId": CHANNEL, "text": "@channel lunch is here"})
        return began

    def await_everyone(self) -> None:
        self.relay.await_count(self.relay.reached, self.people)


class Section(goals.Section):
    @contextlib.contextmanager
    def team(self, people: int) -> Iterator[Team]:
        code_file = self.folder / "setup_code"
        code_file.touch(mode=0o600)
        code_file.write_text(secrets.token_urlsafe())
        with contextlib.closing(Relay()) as relay:
            cluster = clusters.Raftogram(self.folder, self.daemon, "mail", settings=(
                f"mail: {{url: 'smtp://127.0.0.1:{relay.port}', from: chat@example.com, delay: {DELAY_SECONDS}s}}\n"
                "http: {public_url: 'https://chat.example.com/'}\n"
                f"auth:\n  mode: required\n  accounts: {{enabled: true, setup_code_file: {code_file}}}\n"
                '  roles:\n    member: {channels: {"*": [read, send]}}\n'
                '    admin: {channels: {"*": [read, send, create, manage]}, cluster: [users]}\n'))
            with running(cluster, self.arguments.keep) as service:
                yield Team(service, relay, code_file.read_text(), people)

    def sends(self, team: Team) -> list[Result]:
        relay = team.relay

        def p99_ms() -> float:
            result = foreign.load(team.service.cluster.address(team.service.leader), "write", "raftogram", 1,
                                  SLICE_SECONDS, self.arguments.size, token=team.admin)
            return float(result["latencyUs"]["p99"]) / 1000

        def quiet() -> Result:
            time.sleep(goals.SETTLE_SECONDS)
            return {"quiet": p99_ms()}

        def busy() -> Result:
            """One mention serves both cases: the relay hangs at first, and then takes the mails."""
            relay.set_alive(False)
            try:
                team.mention()
                relay.await_count(lambda: relay.stalled, 1)
                dead = p99_ms()
            finally:
                relay.set_alive(True)
            began = time.monotonic()
            mailing, meanwhile = p99_ms(), len(relay.mails)
            team.await_everyone()
            return {"dead": dead, "mailing": mailing, "meanwhile": meanwhile, "seconds": time.monotonic() - began}

        return [dict(itertools.chain(*(case().items() for case in goals.alternating((quiet, busy), number))))
                for number in range(self.arguments.rounds)]

    def failover(self, team: Team) -> list[Result]:
        service, relay = team.service, team.relay
        began = team.mention()
        relay.await_count(relay.reached, (team.people + 1) // 2)
        service.cluster.signal_node(service.leader, signal.SIGKILL)
        with contextlib.suppress(Failure):
            team.await_everyone()
        seconds = time.monotonic() - began
        service.restart(service.leader)
        time.sleep(goals.SETTLE_SECONDS)  # for the last repeats
        return [{"missed": team.people - relay.reached(), "repeated": len(relay.mails) - relay.reached(),
                 "renamed": len(set(relay.mails)) - relay.reached(), "seconds": seconds}]

    def run(self, say: Callable[[str], None]) -> Result:
        people = max(1, self.arguments.mail_people or (QUICK_PEOPLE if self.arguments.quick else PEOPLE))
        if foreign.program() is None:
            say("mail: needs h2load (nghttp2-client); left out")
            return {"people": people, **goals.run_rows("mail", {}, say)}
        with self.team(people) as team:
            rows: dict[str, Callable[[], list[Result]]] = {
                "sends": lambda: self.sends(team), "failover": lambda: self.failover(team)}
            chosen = {row: rows[row] for row in ROWS if row in self.arguments.mail_rows}
            return {"people": people, **goals.run_rows("mail", chosen, say)}


def title(document: Result) -> str:
    return (f"`@channel` reaches {document['people']:,} people who are away, with a delay of {DELAY_SECONDS} s. "
            "`sends` compares another channel's sends meanwhile to those without mail")


REPORT = goals.Report("mail", title, [
    Comparison("sends", "while mailing, p99 ms", lambda run: (run["quiet"], run["mailing"]), 1.5),
    Comparison("sends", "with a relay that hangs, p99 ms", lambda run: (run["quiet"], run["dead"]), 1.5),
    Amount("sends", "mails during that measurement", "meanwhile", digits=0),
    Amount("sends", "from the relay's return to the last mail, s", "seconds"),
    Amount("failover", "people without a mail after kill -9", "missed", 0, 0, relation="at most"),
    Amount("failover", "mails repeated", "repeated", digits=0),
    Amount("failover", "of those, with another Message-ID", "renamed", 0, 0, relation="at most"),
    Amount("failover", "from the send to the last mail, s", "seconds"),
])
