"""The section `slack`: chat.postMessage compared to Connect, and what idle Socket Mode sockets cost."""

import argparse
import base64
import contextlib
import json
import resource
import secrets
import selectors
import socket
import time
import urllib.parse
from collections.abc import Callable

import clusters
import goals
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison
from plain_clients import MESSENGER, Client, Service, running
from webhook_clients import post_rate

ROWS = ("sends", "sockets", "bots")
ACCOUNTS = "/raftogram.v1.Accounts/"
API = "/slack/api/"
CHANNEL = "programs"
SEND_TURNS = 4  # of each case in a round
IN_FLIGHT = 64
SOCKETS = 1000
SOCKETS_PER_BOT = 10  # in the row `sockets`; in `bots`, each has one
IDLE_SECONDS = 30  # of a round: several pings and renewals of the leases
QUICK_IDLE_SECONDS = 3
HELLO_SECONDS = 30
CLOSE, PING, PONG = 0x8, 0x9, 0xA


def add_arguments(parser: argparse.ArgumentParser) -> None:
    goals.add_group(parser, "slack", ROWS)


def call_slack(client: Client, method: str, arguments: Result) -> Result:
    client.request(API + method, json.dumps(arguments).encode())
    response = dict(json.load(client.response()))
    if not response["ok"]:
        raise Failure(f"{method}: {response}")
    return response


class Socket:
    """A Socket Mode client that only answers pings."""

    def __init__(self, url: str) -> None:
        parts = urllib.parse.urlsplit(url)
        self.socket = socket.create_connection((parts.hostname, parts.port), HELLO_SECONDS)
        self.socket.sendall(f"GET {parts.path}?{parts.query} HTTP/1.1\r\nhost: {parts.netloc}\r\n"
                            "connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\n"
                            f"sec-websocket-key: {base64.b64encode(secrets.token_bytes(16)).decode()}\r\n\r\n".encode())
        self.input = b""
        self.has_hello = False
        while b"\r\n\r\n" not in self.input:
            self.receive()
        head, self.input = self.input.split(b"\r\n\r\n", 1)
        if head.split()[1] != b"101":
            raise Failure(f"a socket was refused: {head.splitlines()[0].decode()}")
        self.read_frames()

    def close(self) -> None:
        self.socket.close()

    def receive(self) -> None:
        data = self.socket.recv(4096)
        if not data:
            raise Failure("the node has closed a socket")
        self.input += data

    def read_frames(self) -> None:
        """No frame of an idle socket has 64 KiB."""
        while len(self.input) >= 2:
            opcode, size, start = self.input[0] & 0xF, self.input[1], 2
            if size == 126:
                size, start = int.from_bytes(self.input[2:4]), 4
            if len(self.input) < start + size:
                return
            payload, self.input = self.input[start:start + size], self.input[start + size:]
            if opcode == PING:
                self.socket.sendall(bytes([0x80 | PONG, 0x80 | size, 0, 0, 0, 0]) + payload)
            elif opcode == CLOSE or json.loads(payload)["type"] != "hello":
                raise Failure(f"an idle socket has received {payload[:200]!r}")
            else:
                self.has_hello = True


def answer_pings(selector: selectors.BaseSelector, seconds: float) -> None:
    end = time.monotonic() + seconds
    while True:
        for key, _ in selector.select(end - time.monotonic()):
            key.data.receive()
            key.data.read_frames()
        if time.monotonic() >= end:
            return


class Section(goals.Section):
    admin_token = ""

    def add_bot(self, service: Service, name: str) -> str:
        """Returns its token."""
        with contextlib.closing(service.client(self.admin_token)) as admin:
            admin.call("CreateBot", {"userId": name, "roles": ["bot"]}, ACCOUNTS)
            token = str(admin.call("CreateToken", {"userId": name, "name": "bench"}, ACCOUNTS)["token"])
        with contextlib.closing(service.client(token)) as bot:
            bot.call("JoinChannel", {"channelId": CHANNEL})
        return token

    def sends(self, service: Service) -> list[Result]:
        token = self.add_bot(service, "sender")
        text = "x" * self.arguments.size
        message = {"channelId": CHANNEL, "text": text}
        with contextlib.closing(service.client(f"xoxb-{token}")) as program:
            channel = call_slack(program, "chat.postMessage", {"channel": f"#{CHANNEL}", "text": text})["channel"]
        cases = (("connect", f"{MESSENGER}SendMessage", message, token),
                 ("slack", f"{API}chat.postMessage", {"channel": channel, "text": text}, f"xoxb-{token}"))

        def load(path: str, body: Result, secret: str) -> float:
            file = self.folder / "body.json"
            file.write_text(json.dumps(body))
            url = f"http://{service.cluster.http_address(service.leader)}{path}"
            with contextlib.closing(service.client(token)) as client:
                before = int(client.call("SendMessage", message)["sequence"])
                rate = post_rate(url, file, IN_FLIGHT, self.arguments.seconds, {"authorization": f"Bearer {secret}"})
                # Slack's errors have status 200 too.
                stored = int(client.call("SendMessage", message)["sequence"]) - before - 1
            if stored < round(rate * self.arguments.seconds):
                raise Failure(f"only {stored} messages were stored, at {rate:.0f} responses a second")
            service.await_flush(self.admin_token)
            return rate

        def one_round() -> Result:
            rates = {name: 0.0 for name, *_ in cases}
            for number in range(SEND_TURNS):
                for name, path, body, secret in goals.alternating(cases, number):
                    rates[name] += load(path, body, secret) / SEND_TURNS
            return rates

        return [one_round() for _ in range(self.arguments.rounds)]

    def idle(self, service: Service, per_bot: int) -> list[Result]:
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        tokens = [self.add_bot(service, f"bot{per_bot}-{number}") for number in range(SOCKETS // per_bot)]
        rounds: list[Result] = []
        with contextlib.ExitStack() as stack:
            selector = stack.enter_context(selectors.DefaultSelector())
            for token in tokens * per_bot:
                with contextlib.closing(service.client(f"xapp-{token}")) as program:
                    url = call_slack(program, "apps.connections.open", {})["url"]
                opened = stack.enter_context(contextlib.closing(Socket(url)))
                selector.register(opened.socket, selectors.EVENT_READ, opened)
                answer_pings(selector, 0)
            answer_pings(selector, goals.SETTLE_SECONDS)
            if not all(key.data.has_hello for key in selector.get_map().values()):
                raise Failure("a socket has received no hello")
            for _ in range(self.arguments.rounds):
                begin, before = time.monotonic(), service.cluster.cpu_seconds()[service.leader]
                answer_pings(selector, QUICK_IDLE_SECONDS if self.arguments.quick else IDLE_SECONDS)
                used = service.cluster.cpu_seconds()[service.leader] - before
                rounds.append({"percent": 100 * used / (time.monotonic() - begin)})
        return rounds

    def run(self, say: Callable[[str], None]) -> Result:
        code = secrets.token_urlsafe()
        (self.folder / "setup_code").touch(mode=0o600)
        (self.folder / "setup_code").write_text(code)
        cluster = clusters.Raftogram(self.folder, self.daemon, "slack", settings=(
            "slack: {enabled: true}\nlimits: {per_client: {connections: 0}}\n"
            f"auth:\n  mode: required\n  accounts: {{enabled: true, setup_code_file: {self.folder}/setup_code}}\n"
            '  roles:\n    admin: {channels: {"*": [read, send, create]}, cluster: [status, users]}\n'
            '    bot: {channels: {"*": [read, send]}}\n'))
        with running(cluster, self.arguments.keep) as service:
            with contextlib.closing(service.client()) as client:
                admin = {"code": code, "userId": "ann", "password": secrets.token_urlsafe()}
                self.admin_token = client.call("Register", admin, ACCOUNTS)["token"]
            with contextlib.closing(service.client(self.admin_token)) as client:
                client.call("CreateChannel", {"channelId": CHANNEL})
            rows: dict[str, Callable[[], list[Result]]] = {
                "sends": lambda: self.sends(service),
                "sockets": lambda: self.idle(service, SOCKETS_PER_BOT),
                "bots": lambda: self.idle(service, 1)}
            return goals.run_rows("slack", {row: rows[row] for row in ROWS if row in self.arguments.slack_rows}, say)


def title(_document: Result) -> str:
    return (f"`sends` compares chat.postMessage to SendMessage over Connect, with {IN_FLIGHT} in flight. In `sockets`, "
            f"{SOCKETS // SOCKETS_PER_BOT} bots keep {SOCKETS_PER_BOT} idle sockets each. In `bots`, "
            f"{SOCKETS:,} bots keep one each")


REPORT = goals.Report("slack", title, [
    Comparison("sends", "a second", lambda run: (run["connect"], run["slack"]), 0.5, 0, relation="at least"),
    Amount("sockets", "the node's CPU time, % of a core", "percent", 2),
    Amount("bots", "the node's CPU time, % of a core", "percent", 2),
])
