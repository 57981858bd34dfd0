"""Unary calls with failover: which methods may be repeated, and which may take long."""

import functools

from google.protobuf import descriptor_pb2, descriptor_pool
from google.protobuf.message import Message as Proto
from grpc import StatusCode

from raftogram._cluster import Cluster, Link
from raftogram._errors import Error, InvalidArgumentError
from raftogram._retry import Retry
from raftogram.phalanx import kv_pb2
from raftogram.v1 import accounts_pb2, hooks_pb2
from raftogram.v1 import messaging_pb2 as pb

ACCOUNTS = "/raftogram.v1.Accounts/"
APPS = "/raftogram.v1.Apps/"
HOOKS = "/raftogram.v1.Hooks/"
MESSENGER = "/raftogram.v1.Messenger/"

# These respond within milliseconds on a healthy node. Any other method may take longer than SILENCE_S.
_QUICK = {
    *(MESSENGER + name for name in ("AddChannelMembers", "MarkRead", "OpenDirect", "SetTopic")),
    *(MESSENGER + name for name in ("CreateChannel", "ListChannelMembers", "ListChannels", "ReadHistory")),
    *(MESSENGER + name for name in ("CreatePrivateChannel", "RemoveChannelMember", "SendMessage", "SendMessages")),
    *(MESSENGER + name for name in ("ArchiveChannel", "JoinChannel", "LeaveChannel", "ListInbox", "ReadThread")),
    *(MESSENGER + name for name in ("PressButton", "RunCommand", "SetChannelMetadata")),
    *(APPS + name for name in ("AppendStream", "ReadInteraction", "SetView", "StopStream")),
    *(ACCOUNTS + name for name in ("GetEndUser", "GetUsers", "SetEndUser")),
    "/phalanx.KV/Propose",
    "/phalanx.KV/Read",
    "/raftogram.v1.Cluster/Discover",
    "/raftogram.v1.Cluster/ListKeys",
}


@functools.cache
def _idempotency_level(path: str) -> int:
    method = descriptor_pool.Default().FindMethodByName(path[1:].replace("/", "."))
    return int(method.GetOptions().idempotency_level)


def _is_idempotent(path: str, request: Proto) -> bool:
    if isinstance(request, pb.CreateChannelRequest):
        return bool(request.channel_id)
    if hasattr(request, "client_message_id"):  # A message or an interaction.
        return bool(request.client_message_id)
    if isinstance(request, pb.ScheduleMessageRequest):
        return bool(request.message.client_message_id)
    if isinstance(request, pb.SendMessagesRequest):
        return all(message.client_message_id for message in request.messages)
    if isinstance(request, accounts_pb2.LoginRequest):
        return not request.second_factor  # A code works only once.
    if hasattr(request, "request_id"):
        return bool(request.request_id)
    if isinstance(request, hooks_pb2.PostToHookRequest):
        return bool(request.idempotency_key)
    return _idempotency_level(path) == descriptor_pb2.MethodOptions.IDEMPOTENT


def _kv_error(text: str) -> Error:
    """The key-value service reports failures in its response, with the status OK."""
    if text.startswith("outcome unknown"):
        return Error(text, StatusCode.ABORTED, "COMMIT_UNKNOWN")
    if text == "not leader":
        return Error(text, StatusCode.FAILED_PRECONDITION, "NOT_LEADER")
    if text.startswith("leader lost quorum"):
        return Error(text, StatusCode.UNAVAILABLE, "NO_QUORUM")
    if text.startswith(("bad command", "key must")):
        return InvalidArgumentError(text, StatusCode.INVALID_ARGUMENT, "INVALID_FIELD")
    return Error(text, StatusCode.UNKNOWN)


async def call[P: Proto](
    cluster: Cluster, path: str, request: Proto, response: type[P], timeout: float | None, cluster_id: str | None = None
) -> P:
    """Without `timeout`, it keeps trying. `cluster_id` is that of `Link.unary`, for quick methods."""

    async def attempt(link: Link) -> P:
        if path in _QUICK:
            result = await link.unary(path, request, response, cluster_id)
        else:
            result = await link.while_alive(link.start("unary_unary", path, response, request))
        if isinstance(result, kv_pb2.ProposeResponse | kv_pb2.ReadResponse) and result.error:
            raise _kv_error(result.error)
        return result

    is_write = _idempotency_level(path) != descriptor_pb2.MethodOptions.NO_SIDE_EFFECTS
    return await Retry(cluster).run(attempt, timeout, is_write=is_write, is_idempotent=_is_idempotent(path, request))
