"""The library's exceptions, and what a gRPC status says about retrying (docs/reference/errors.md)."""

import copyreg
import re
from collections.abc import Mapping
from typing import Any

import grpc
from google.protobuf.message import DecodeError
from google.rpc import error_details_pb2, status_pb2  # type: ignore[import-not-found, import-untyped, unused-ignore]
from grpc import StatusCode


class Error(Exception):
    """A call has failed.

    `code` is the gRPC status, and `reason` is the server's reason, or empty. If `outcome_unknown` is true, the write
    may have been stored, or may still be.
    """

    def __init__(
        self,
        message: str,
        code: StatusCode,
        reason: str = "",
        *,
        outcome_unknown: bool = False,
        metadata: Mapping[str, str] | None = None,
    ) -> None:
        super().__init__(message)
        self.message = message
        self.code = code
        self.reason = reason
        self.outcome_unknown = outcome_unknown
        self.metadata = dict(metadata or {})

    @property
    def moved_to(self) -> str:
        """With the reason CHANNEL_MOVED, the id that the channel got when it was made private. Otherwise empty."""
        return self.metadata.get("channel_id", "") if self.reason == "CHANNEL_MOVED" else ""

    def __str__(self) -> str:
        suffix = " (the outcome is unknown)" if self.outcome_unknown else ""
        return f"{self.reason or self.code.name}: {self.message}{suffix}"

    def __reduce__(self) -> tuple[Any, ...]:
        # Lets copy and pickle bypass the constructors, whose parameters are not `args`.
        return copyreg.__newobj__, (type(self), *self.args), self.__dict__  # type: ignore[attr-defined]


class InvalidArgumentError(Error):
    """The request is malformed or too large."""


class NotFoundError(Error):
    """The channel, message or file does not exist, or the caller may not know of it."""


class PermissionDeniedError(Error):
    """The caller lacks a permission."""


class UnauthenticatedError(Error):
    """There is no token, or it was rejected even after a renewal."""


class DeadlineExceededError(Error):
    """No attempt succeeded in time. The last failure is the `__cause__`, and gives it its reason and metadata."""

    def __init__(self, cause: Error | None, *, outcome_unknown: bool = False) -> None:
        message = f"timed out; the last failure was {cause}" if cause else "timed out without a response"
        reason, metadata = (cause.reason, cause.metadata) if cause else ("", None)
        code = StatusCode.DEADLINE_EXCEEDED
        super().__init__(message, code, reason, outcome_unknown=outcome_unknown, metadata=metadata)
        self.__cause__ = cause


class ClosedError(Error):
    """The client was closed."""

    def __init__(self, message: str = "the client is closed") -> None:
        super().__init__(message, StatusCode.CANCELLED, "CLOSED")


class CursorTrimmedError(Error):
    """The next message was removed. To continue after the gap, resume after `first_sequence - 1`."""

    def __init__(self, channel_id: str, first_sequence: int, last_sequence: int) -> None:
        message = f"the next message of {channel_id!r} was removed: the channel begins at {first_sequence}"
        super().__init__(message, StatusCode.OUT_OF_RANGE, "CURSOR_TRIMMED")
        self.channel_id = channel_id
        self.first_sequence = first_sequence
        self.last_sequence = last_sequence


class ClusterChangedError(Error):
    """The cluster was wiped or restored, so earlier cursors are not valid."""

    def __init__(self) -> None:
        message = "the cursor is from another cluster, or from before a restore"
        super().__init__(message, StatusCode.FAILED_PRECONDITION, "CLUSTER_CHANGED")


class AccessLostError(Error):
    """The channel was deleted or has a new id, or the caller may no longer read it."""

    def __init__(self, channel_id: str, cause: Error) -> None:
        super().__init__(cause.message, cause.code, cause.reason, metadata=cause.metadata)
        self.channel_id = channel_id


# What gRPC reports of a port that speaks only HTTP/1.1.
_WRONG_PORT = re.compile("NO_APPLICATION_PROTOCOL|missing selected ALPN|http1\\.x server|Expected SETTINGS frame")
_TYPES = {
    StatusCode.INVALID_ARGUMENT: InvalidArgumentError,
    StatusCode.NOT_FOUND: NotFoundError,
    StatusCode.PERMISSION_DENIED: PermissionDeniedError,
    StatusCode.UNAUTHENTICATED: UnauthenticatedError,
}
_TRANSIENT_REASONS = {
    "ACCOUNT_CHANGED",
    "COMMIT_UNKNOWN",
    "CORRUPT",
    "NOT_LEADER",
    "OVERLOADED",
    "UPLOAD_LOST",
    "UPLOAD_STALLED",
}
# gRPC and proxies report a broken connection or stream with any of these.
_TRANSPORT_CODES = {
    StatusCode.ABORTED,
    StatusCode.CANCELLED,
    StatusCode.DEADLINE_EXCEEDED,
    StatusCode.INTERNAL,
    StatusCode.RESOURCE_EXHAUSTED,
    StatusCode.UNAVAILABLE,
    StatusCode.UNKNOWN,
}


def from_status(status: grpc.aio.AioRpcError) -> Error:
    info = error_details_pb2.ErrorInfo()
    for key, value in status.trailing_metadata() or ():
        if key == "grpc-status-details-bin":
            try:
                for detail in status_pb2.Status.FromString(value).details:
                    detail.Unpack(info)
            except DecodeError:
                info.Clear()
    if info.domain != "raftogram":
        info.Clear()
    if info.reason == "CLUSTER_CHANGED":
        return ClusterChangedError()
    code, message = status.code(), status.details() or ""
    if code is StatusCode.FAILED_PRECONDITION and message == "this port speaks TLS":
        return Error(f"{message}: pass tls=True or tls=TLS(ca_file)", code, "TLS_REQUIRED")
    if not info.reason and _WRONG_PORT.search(message):
        message += "; is this a node's gRPC port?"
    return _TYPES.get(code, Error)(message, code, info.reason, metadata=info.metadata)


def of_reader(error: Error, channel_id: str, *, was_open: bool) -> Error:
    """Gives an error of a channel's reader its own type, if it has one."""
    if error.reason == "CURSOR_TRIMMED" and "first_sequence" in error.metadata:
        first, last = error.metadata["first_sequence"], error.metadata["last_sequence"]
        return CursorTrimmedError(channel_id, int(first), int(last))
    is_refusal = error.reason in ("FORBIDDEN", "CHANNEL_NOT_FOUND") or error.code is StatusCode.UNAUTHENTICATED
    if error.reason in ("REMOVED_FROM_CHANNEL", "CHANNEL_DELETED", "CHANNEL_MOVED") or (was_open and is_refusal):
        return AccessLostError(channel_id, error)
    return error


def is_transport_failure(error: Error) -> bool:
    return not error.reason and error.code in _TRANSPORT_CODES


def is_transient(error: Error) -> bool:
    if error.reason == "MAIL_FAILED":  # a repeat could send the mail twice
        return False
    return error.code is StatusCode.UNAVAILABLE or error.reason in _TRANSIENT_REASONS or is_transport_failure(error)


def may_be_stored(error: Error) -> bool:
    """Whether the attempt that ended with this error may have been stored."""
    return error.reason in ("", "COMMIT_UNKNOWN", "CLOSED")
