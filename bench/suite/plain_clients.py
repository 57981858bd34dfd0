"""What several sections share: a blocking HTTP client, and clusters that end with their block."""

import contextlib
import http.client
import json
import pathlib
import secrets
import ssl
import subprocess
import time
from collections.abc import Iterator

import clusters
from clusters import Failure
from connection_clients import Result

CALL_SECONDS = 120
POLL_SECONDS = 0.1
MESSENGER = "/raftogram.v1.Messenger/"


class Client:
    """One connection. A request and its response are separate steps, so one thread can keep several busy."""

    def __init__(self, address: str, token: str = "", tls: ssl.SSLContext | None = None) -> None:
        self.connection = (http.client.HTTPSConnection(address, timeout=CALL_SECONDS, context=tls) if tls
                           else http.client.HTTPConnection(address, timeout=CALL_SECONDS))
        self.headers = {"authorization": f"Bearer {token}"} if token else {}
        self.path = ""

    def close(self) -> None:
        self.connection.close()

    def request(self, path: str, body: bytes | None = None, content_type: str = "application/json") -> None:
        self.path = path
        headers = self.headers if body is None else {**self.headers, "content-type": content_type}
        self.connection.request("GET" if body is None else "POST", path, body, headers)

    def response(self) -> http.client.HTTPResponse:
        try:
            response = self.connection.getresponse()
        except http.client.HTTPException as error:
            raise Failure(f"{self.path}: no response ({error!r})") from error
        if response.status != 200:
            raise Failure(f"{self.path}: {response.status} {response.read(300).decode(errors='replace')}")
        return response

    def call(self, method: str, request: Result, service: str = MESSENGER) -> Result:
        self.request(service + method, json.dumps(request).encode())
        return dict(json.load(self.response()))

    def check_stored(self, channel: str, count: int) -> None:
        newest = self.call("ReadHistory", {"channelId": channel, "beforeSequence": str(2**63), "limit": 1})
        stored = sum(int(message["sequence"]) for message in newest.get("messages", []))
        if stored != count:
            raise Failure(f"{channel}: {stored:,} messages are stored, and {count:,} were sent")

    def metric(self, name: str) -> float:
        self.request("/metrics")
        for line in self.response().read().decode().splitlines():
            if line.startswith(f"raftogram_{name} "):
                return float(line.split()[1])
        raise Failure(f"the node has no metric raftogram_{name}")


class Service:
    """A running cluster."""

    def __init__(self, cluster: clusters.Raftogram) -> None:
        self.cluster = cluster
        self.leader = 0
        self.password = secrets.token_urlsafe()  # of register_admin()

    def start(self) -> None:
        self.cluster.start()
        self.cluster.await_whole(120)
        self.leader = self.cluster.await_leader()

    def restart(self, node: int) -> None:
        """Starts a node that was killed."""
        self.cluster.await_end(node)
        self.cluster.start_node(node)
        self.cluster.await_whole(120)
        self.leader = self.cluster.await_leader()

    def client(self, token: str = "", node: int | None = None) -> Client:
        return Client(self.cluster.http_address(self.leader if node is None else node), token, self.cluster.tls)

    def register_admin(self, setup_code: str) -> tuple[str, str]:
        """Registers the first account. Returns its session token, and a private channel of it."""
        with contextlib.closing(self.client()) as client:
            request = {"code": setup_code, "userId": "bench", "password": self.password}
            token = client.call("Register", request, "/raftogram.v1.Accounts/")["token"]
        with contextlib.closing(self.client(token)) as client:
            return token, client.call("CreatePrivateChannel", {"name": "Private"})["channel"]["channelId"]

    @contextlib.contextmanager
    def clients(self, token: str = "") -> Iterator[list[Client]]:
        """One for each node."""
        with contextlib.ExitStack() as stack:
            yield [stack.enter_context(contextlib.closing(self.client(token, node)))
                   for node in range(len(self.cluster.processes))]

    def metrics(self, name: str, token: str = "") -> list[float]:
        """Of each node."""
        with self.clients(token) as clients:
            return [client.metric(name) for client in clients]

    def await_flush(self, token: str = "") -> None:
        """So that the stores' writes do not fall into the next measurement. It keeps its connections, since their
        handshakes would count as CPU time of the last one."""
        with self.clients(token) as clients:
            applied = max(client.metric("applied_index") for client in clients)
            deadline = time.monotonic() + 60
            while min(client.metric("durable_applied_index") for client in clients) < applied:
                if time.monotonic() > deadline:
                    raise Failure("the stores were not flushed within 60 s")
                time.sleep(POLL_SECONDS)

    def send(self, rate: int, seconds: float, *flags: object) -> Result:
        """Returns the latencies in us of scheduled sends by raftogram-bench, which must all succeed."""
        program = pathlib.Path(self.cluster.daemon).with_name("raftogram-bench")
        words = ["send", "-to", self.cluster.address(self.leader), "-rate", rate, "-seconds", seconds, "-warmup", 0.3]
        ended = subprocess.run([program, *map(str, [*words, *flags])], capture_output=True, text=True, check=False)
        if ended.returncode != 0:
            raise Failure(ended.stderr.strip())
        result = json.loads(ended.stdout)
        if result["outcomes"]["ok"] != sum(result["outcomes"].values()):
            raise Failure(f"sends failed: {result.get('firstError', result['outcomes'])}")
        return dict(result["latencyUs"])


@contextlib.contextmanager
def running(cluster: clusters.Raftogram, keeps_data: bool) -> Iterator[Service]:
    service = Service(cluster)
    try:
        service.start()
        yield service
    finally:
        (cluster.stop if keeps_data else cluster.remove)()
