"""Client for raftogram. Use `Client` in threads, and `AsyncClient` with asyncio."""

from raftogram._app import AsyncApp, AsyncInvocation
from raftogram._async_client import AsyncClient
from raftogram._client import App, Client, Consumer, Delivery, Invocation, Subscription
from raftogram._consumer import AsyncConsumer, AsyncDelivery
from raftogram._errors import (
    AccessLostError,
    ClosedError,
    ClusterChangedError,
    CursorTrimmedError,
    DeadlineExceededError,
    Error,
    InvalidArgumentError,
    NotFoundError,
    PermissionDeniedError,
    UnauthenticatedError,
)
from raftogram._feed import AsyncFeed
from raftogram._messages import Kind, Message, Reason, SearchHit, SearchPage
from raftogram._presence import Presence, PresenceChange
from raftogram._subscription import AsyncSubscription
from raftogram._tls import TLS
from raftogram.v1.accounts_pb2 import User
from raftogram.v1.apps_pb2 import View
from raftogram.v1.messaging_pb2 import (
    Button,
    Channel,
    ChannelMember,
    Conversation,
    File,
    Interaction,
    LinkPreview,
    Mentioned,
    ReadMark,
    Retention,
    Signal,
)

__all__ = [
    "TLS",
    "AccessLostError",
    "App",
    "AsyncApp",
    "AsyncClient",
    "AsyncConsumer",
    "AsyncDelivery",
    "AsyncFeed",
    "AsyncInvocation",
    "AsyncSubscription",
    "Button",
    "Channel",
    "ChannelMember",
    "Client",
    "ClosedError",
    "ClusterChangedError",
    "Consumer",
    "Conversation",
    "CursorTrimmedError",
    "DeadlineExceededError",
    "Delivery",
    "Error",
    "File",
    "Interaction",
    "InvalidArgumentError",
    "Invocation",
    "Kind",
    "LinkPreview",
    "Mentioned",
    "Message",
    "NotFoundError",
    "PermissionDeniedError",
    "Presence",
    "PresenceChange",
    "ReadMark",
    "Reason",
    "Retention",
    "SearchHit",
    "SearchPage",
    "Signal",
    "Subscription",
    "UnauthenticatedError",
    "User",
    "View",
]
