"""Messages as the caller sees them, and the rule for mentions."""

import dataclasses
import datetime
import enum
import json
import re
from typing import Any

from raftogram.v1 import messaging_pb2 as pb

Json = dict[str, Any] | str  # an object, or its JSON text


def json_of(value: Json) -> str:
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def by_name[E: enum.IntEnum](members: type[E], name: str) -> E:
    if name.isdigit():
        return members(int(name))
    if name.upper() not in members.__members__:
        raise ValueError(f"{name!r} is not a {members.__name__}: use one of {', '.join(members.__members__)}")
    return members[name.upper()]


class Kind(enum.IntEnum):
    MESSAGE = 0
    EDIT = 1
    DELETE = 2
    REACTION = 3
    JOINED = 4
    LEFT = 5

    @classmethod
    def _missing_(cls, value: object) -> Kind | None:
        """Finds a kind by its name too. One from a later release must not end a subscription."""
        if isinstance(value, str):
            return by_name(cls, value)
        if not isinstance(value, int):
            return None
        kind = int.__new__(cls, value)
        kind._name_, kind._value_ = f"KIND_{value}", value
        return kind


class Reason(enum.IntEnum):
    """Why a message is in an inbox. UNSPECIFIED also stands for a reason from a later release."""

    UNSPECIFIED = 0
    MENTION = 1
    EVERYONE = 2
    REPLY = 3

    @classmethod
    def _missing_(cls, value: object) -> Reason:
        return by_name(cls, value) if isinstance(value, str) else cls.UNSPECIFIED


@dataclasses.dataclass(slots=True)
class Message:
    channel_id: str
    sequence: int
    author_id: str
    payload: bytes
    client_message_id: str
    timestamp_unix_ms: int
    kind: Kind
    target_sequence: int
    is_deleted: bool
    is_from_hook: bool
    files: tuple[pb.File, ...]
    sender_id: str = ""  # who has written it in the name of the account `author_id`, if someone else has
    mentioned: pb.Mentioned | None = None  # None unless its sender was logged in to a cluster with accounts
    thread_sequence: int = 0  # the root of its thread; 0 outside threads, and in the root itself
    is_thread_only: bool = False
    # History from another system, which a bot must not act on.
    is_imported: bool = dataclasses.field(default=False, kw_only=True)
    # Who has written `payload`, if that is the current text and the author has not.
    editor_id: str = dataclasses.field(default="", kw_only=True)
    # Of a bot's message or edit. Where `payload` is the current text, those of the latest edit.
    buttons: tuple[pb.Button, ...] = dataclasses.field(default=(), kw_only=True)
    # None unless it is a command or a press.
    interaction: pb.Interaction | None = dataclasses.field(default=None, kw_only=True)
    # Of a bot's private answer: the channel in which to show it.
    about_channel_id: str = dataclasses.field(default="", kw_only=True)
    about_thread_sequence: int = dataclasses.field(default=0, kw_only=True)
    # JSON with Slack's blocks. Where `payload` is the current text, that of the latest edit.
    layout: str = dataclasses.field(default="", kw_only=True)
    # Its text grows until its first edit.
    is_streaming: bool = dataclasses.field(default=False, kw_only=True)
    # This edit has the final text of a streamed answer, and does not count as editing it.
    is_stream_end: bool = dataclasses.field(default=False, kw_only=True)
    # It has the content of an edit with `erases_earlier`.
    is_rewritten: bool = dataclasses.field(default=False, kw_only=True)
    # The application's own data. Where `payload` is the current text, that of the latest edit that has any.
    metadata: dict[str, str] = dataclasses.field(default_factory=dict, kw_only=True)
    # Where `payload` is the current text, those of the latest edit.
    link_previews: tuple[pb.LinkPreview, ...] = dataclasses.field(default=(), kw_only=True)

    @property
    def text(self) -> str:
        """The payload as UTF-8, with U+FFFD in place of invalid bytes."""
        return self.payload.decode(errors="replace")

    @property
    def time(self) -> datetime.datetime:
        return datetime.datetime.fromtimestamp(self.timestamp_unix_ms / 1000, datetime.UTC)


@dataclasses.dataclass(slots=True)
class InboxItem(Message):
    """`payload` is the current text."""

    reason: Reason = Reason.UNSPECIFIED
    is_direct: bool = False


@dataclasses.dataclass(slots=True)
class SearchHit:
    """`text` is the current text, and `message` is the original, without its payload if it was edited."""

    message: Message
    text: str
    editor_id: str = ""  # who has written `text`, if not the author


@dataclasses.dataclass(slots=True)
class SearchPage:
    """If `is_partial` is true, hits may be missing."""

    hits: list[SearchHit]
    is_partial: bool


def to_message(channel_id: str, stored: pb.StoredMessage) -> Message:
    return Message(
        channel_id,
        stored.sequence,
        stored.author_id,
        stored.payload,
        stored.client_message_id,
        stored.timestamp_unix_ms,
        Kind(stored.kind),
        stored.target_sequence,
        stored.is_deleted,
        stored.is_from_hook,
        tuple(stored.files),
        stored.sender_id,
        stored.mentioned if stored.HasField("mentioned") else None,
        stored.thread_sequence,
        stored.is_thread_only,
        is_imported=stored.is_imported,
        buttons=tuple(stored.buttons),
        interaction=stored.interaction if stored.HasField("interaction") else None,
        about_channel_id=stored.about_channel_id,
        about_thread_sequence=stored.about_thread_sequence,
        layout=stored.layout,
        is_streaming=stored.is_streaming,
        is_stream_end=stored.is_stream_end,
        is_rewritten=stored.is_rewritten,
        metadata=dict(stored.metadata),
        link_previews=tuple(stored.link_previews),
    )


def fields_of(message: Message) -> dict[str, Any]:
    return {field.name: getattr(message, field.name) for field in dataclasses.fields(Message)}


def to_inbox_item(listed: pb.InboxItem) -> InboxItem:
    item = InboxItem(**fields_of(to_message(listed.channel_id, listed.message)))
    item.payload = item.payload or listed.text.encode()  # An edited message comes without its payload.
    item.reason, item.editor_id = Reason(listed.reason), listed.editor_id
    return item


# What a name may not touch: anything but these signs, which are those of node/chat/messages/mentions.c.
_WORD = (
    r"[^\x00-/:-@\[-^`{-\xbf\xd7\xf7\u2000-\u206f\u20a0-\u2bff\u3000-\u3004\u3008-\u3020\ufe10-\ufe6f"
    r"\uff01-\uff0f\uff1a-\uff20\uff3b-\uff40\uff5b-\uff65\ufff0-\uffff\U0001f000-\U0001faff]"
)


def mentions(message: Message, name: str, has_account: bool) -> bool:
    if message.kind is not Kind.MESSAGE or message.is_deleted or message.is_imported or message.author_id == name:
        return False
    if message.interaction is not None:
        return False
    if message.mentioned is not None and has_account:
        return name in message.mentioned.user_ids
    pattern = rf"(?<!{_WORD})(?<!/)@{re.escape(name)}(?!-?{_WORD})"
    return re.search(pattern, message.text, re.ASCII | re.IGNORECASE) is not None
