"""A stand-in for one node, for what tests/clients cannot reach: cancellation, signals, threads and limits."""

import concurrent.futures
import queue
import subprocess
import threading

import grpc
import pytest
from google.protobuf import any_pb2
from google.rpc import error_details_pb2, status_pb2

import raftogram
from raftogram.v1 import accounts_pb2_grpc, cluster_pb2, cluster_pb2_grpc, messaging_pb2_grpc
from raftogram.v1 import messaging_pb2 as pb

PATIENCE_S = 20


def reject(context, code, reason, **metadata):
    status = status_pb2.Status(details=[any_pb2.Any()])
    status.details[0].Pack(error_details_pb2.ErrorInfo(domain="raftogram", reason=reason, metadata=metadata))
    context.set_trailing_metadata([("grpc-status-details-bin", status.SerializeToString())])
    context.abort(code, reason)


class Node(messaging_pb2_grpc.MessengerServicer, cluster_pb2_grpc.ClusterServicer, accounts_pb2_grpc.AccountsServicer):
    """Has one channel. While `may_store` or `may_discover` is clear, those calls get no response."""

    def __init__(self):
        self.payloads = []
        self.mark = 0
        self.may_store = threading.Event()
        self.may_store.set()
        self.may_discover = threading.Event()
        self.may_discover.set()
        self.may_mark = threading.Event()
        self.may_mark.set()
        self.marks_rejected = queue.Queue()
        self.arrivals = queue.Queue()
        self.streams_ended = queue.Queue()
        self._ids = {}
        self._changed = threading.Condition()

    def await_send(self):
        return self.arrivals.get(timeout=PATIENCE_S)

    def Discover(self, request, context):
        self.may_discover.wait()
        return cluster_pb2.DiscoverResponse(node_id="a", leader_id="a", cluster_id="c", has_quorum=True)

    def GetUsers(self, request, context):
        reject(context, grpc.StatusCode.FAILED_PRECONDITION, "ACCOUNTS_DISABLED")

    def SearchMessages(self, request, context):
        self.arrivals.put(request)
        return pb.SearchMessagesResponse()

    def SendMessage(self, request, context):
        return self.SendMessages(pb.SendMessagesRequest(messages=[request]), context).results[0]

    def SendMessages(self, request, context):
        self.arrivals.put(request)
        self.may_store.wait()
        if request.messages[0].channel_id == "missing":
            reject(context, grpc.StatusCode.NOT_FOUND, "CHANNEL_NOT_FOUND", item="0")
        with self._changed:
            for message in request.messages:
                if message.client_message_id not in self._ids:
                    self.payloads.append(message.payload)
                    self._ids[message.client_message_id] = len(self.payloads)
            self._changed.notify_all()
        return pb.SendMessagesResponse(results=[{"sequence": self._ids[m.client_message_id]} for m in request.messages])

    def MarkRead(self, request, context):
        if not self.may_mark.is_set():
            self.marks_rejected.put(request)
            context.abort(grpc.StatusCode.FAILED_PRECONDITION, "no room")
        self.mark = max(self.mark, request.sequence)
        return pb.MarkReadResponse(sequence=self.mark)

    def Subscribe(self, request, context):
        context.add_callback(lambda: self.streams_ended.put(request))
        last = len(self.payloads)
        context.send_initial_metadata([("raftogram-cluster-id", "c"), ("raftogram-last-sequence", str(last))])
        cursor = last if request.live_only else request.after_sequence
        while context.is_active():
            new = [{"sequence": n, "payload": payload} for n, payload in enumerate(self.payloads[cursor:], cursor + 1)]
            yield pb.SubscribeChunk(messages=new)
            cursor += len(new)
            with self._changed:
                self._changed.wait(0.05)

    def UploadFile(self, requests, context):
        if next(requests).name == "refused":
            context.abort(grpc.StatusCode.INVALID_ARGUMENT, "refused")
        for _ in requests:
            pass
        return pb.File()


@pytest.fixture(scope="session")
def certificate(tmp_path_factory):
    """The file has a self-signed certificate for localhost, and its key."""
    path = tmp_path_factory.mktemp("tls") / "localhost.pem"
    command = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=localhost -keyout -"
    path.write_bytes(subprocess.run(command.split(), capture_output=True, check=True).stdout)
    return path


@pytest.fixture
def node(certificate):
    node = Node()
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(16))
    messaging_pb2_grpc.add_MessengerServicer_to_server(node, server)
    cluster_pb2_grpc.add_ClusterServicer_to_server(node, server)
    accounts_pb2_grpc.add_AccountsServicer_to_server(node, server)
    node.address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
    credentials = grpc.ssl_server_credentials([(certificate.read_bytes(), certificate.read_bytes())])
    node.tls_address = f"localhost:{server.add_secure_port('localhost:0', credentials)}"
    server.start()
    yield node
    node.may_store.set()
    node.may_discover.set()
    server.stop(0).wait()


@pytest.fixture
def client(node):
    client = raftogram.Client(node.address, timeout=PATIENCE_S)
    yield client
    client.close(0)
