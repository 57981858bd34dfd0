"""The section `mcp`: send_message compared to Connect, and what waiting calls cost."""

import argparse
import contextlib
import json
import resource
import time
from collections.abc import Callable

import clusters
import goals
from clusters import Failure
from connection_clients import Result
from goals import Amount, Comparison
from plain_clients import MESSENGER, Client, Service, running
from webhook_clients import post_rate

ROWS = ("sends", "waiting")
VERSION = "2026-07-28"
CHANNEL = "agents"
SEND_TURNS = 4  # of each case in a round
IN_FLIGHT = 64
WAITING = 5000
WAIT_MS = 50000
QUICK_WAIT_MS = 15000

Case = tuple[str, str, bytes, dict[str, str]]  # name, path, body, headers


def add_arguments(parser: argparse.ArgumentParser) -> None:
    goals.add_group(parser, "mcp", ROWS)


def headers_of(tool: str) -> dict[str, str]:
    return {"mcp-protocol-version": VERSION, "mcp-method": "tools/call", "mcp-name": tool}


def body_of(tool: str, arguments: Result) -> bytes:
    meta = {"io.modelcontextprotocol/protocolVersion": VERSION, "io.modelcontextprotocol/clientCapabilities": {}}
    params = {"name": tool, "arguments": arguments, "_meta": meta}
    return json.dumps({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params}).encode()


class Section(goals.Section):
    @property
    def wait_ms(self) -> int:
        return QUICK_WAIT_MS if self.arguments.quick else WAIT_MS

    def sends(self, service: Service, client: Client) -> list[Result]:
        message = {"channelId": CHANNEL, "authorId": "agent", "text": "x" * self.arguments.size}
        cases: tuple[Case, Case] = (("connect", f"{MESSENGER}SendMessage", json.dumps(message).encode(), {}),
                                    ("mcp", "/mcp", body_of("send_message", message), headers_of("send_message")))

        def load(path: str, body: bytes, headers: dict[str, str]) -> float:
            file = self.folder / "body.json"
            file.write_bytes(body)
            before = int(client.call("SendMessage", message)["sequence"])
            url = f"http://{service.cluster.http_address(service.leader)}{path}"
            rate = post_rate(url, file, IN_FLIGHT, self.arguments.seconds, headers)
            # A tool error has status 200 too.
            stored = int(client.call("SendMessage", message)["sequence"]) - before - 1
            if stored < round(rate * self.arguments.seconds):
                raise Failure(f"only {stored} messages were stored, at {rate:.0f} responses a second")
            service.await_flush()
            return rate

        def one_round() -> Result:
            """The speed of a shared machine drifts by more than the goal allows."""
            rates = {name: 0.0 for name, *_ in cases}
            for number in range(SEND_TURNS):
                for name, path, body, headers in goals.alternating(cases, number):
                    rates[name] += load(path, body, headers) / SEND_TURNS
            return rates

        return [one_round() for _ in range(self.arguments.rounds)]

    def waiting(self, service: Service, client: Client) -> list[Result]:
        """Each round is one whole wait, so it includes the end and the renewal of every call."""
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        body = body_of("wait_for_messages", {"channelId": CHANNEL, "timeoutMs": self.wait_ms})
        rounds: list[Result] = []
        with contextlib.ExitStack() as stack:
            agents = [stack.enter_context(contextlib.closing(service.client())) for _ in range(WAITING)]
            for agent in agents:
                agent.headers = headers_of("wait_for_messages")
                agent.connection.connect()
            for agent in agents:
                agent.request("/mcp", body)
            clusters.await_condition("the waiting calls", lambda: client.metric("mcp_waiting_calls") == WAITING)
            for _ in range(self.arguments.rounds):
                begin, before = time.monotonic(), service.cluster.cpu_seconds()[service.leader]
                for agent in agents:
                    result = json.load(agent.response())["result"]
                    if result["isError"]:
                        raise Failure(f"wait_for_messages: {result['structuredContent']}")
                    agent.request("/mcp", body)
                used = service.cluster.cpu_seconds()[service.leader] - before
                rounds.append({"percent": 100 * used / (time.monotonic() - begin)})
        return rounds

    def run(self, say: Callable[[str], None]) -> Result:
        cluster = clusters.Raftogram(self.folder, self.daemon, "mcp", settings="mcp: {enabled: true}\n")
        with running(cluster, self.arguments.keep) as service, contextlib.closing(service.client()) as client:
            client.call("CreateChannel", {"channelId": CHANNEL})
            rows: dict[str, Callable[[], list[Result]]] = {
                "sends": lambda: self.sends(service, client), "waiting": lambda: self.waiting(service, client)}
            chosen = {row: rows[row] for row in ROWS if row in self.arguments.mcp_rows}
            return {"wait_ms": self.wait_ms, **goals.run_rows("mcp", chosen, say)}


def title(document: Result) -> str:
    return (f"`sends` compares send_message to SendMessage over Connect, with {IN_FLIGHT} in flight. In `waiting`, "
            f"{WAITING:,} calls wait on the leader, and each is renewed after {document['wait_ms'] // 1000} s")


REPORT = goals.Report("mcp", title, [
    Comparison("sends", "a second", lambda run: (run["connect"], run["mcp"]), 0.8, 0, relation="at least"),
    Amount("waiting", "the node's CPU time, % of a core", "percent", 5),
])
