"""The current text of messages."""

from raftogram._calls import MESSENGER, call
from raftogram._cluster import Cluster
from raftogram._messages import Kind, Message
from raftogram.v1 import messaging_pb2 as pb


def stands(message: Message) -> bool:
    return message.kind is Kind.MESSAGE and not message.is_deleted


async def apply_edits(cluster: Cluster, messages: list[Message], timeout: float | None) -> None:
    """Gives the messages of one page the content of their latest edits."""
    targets = {message.sequence: message for message in messages if stands(message) and message.interaction is None}
    if not targets:
        return
    request = pb.ReadRelatedRequest(channel_id=messages[0].channel_id, target_sequences=list(targets))
    while True:
        page = await call(cluster, MESSENGER + "ReadRelated", request, pb.ReadRelatedResponse, timeout)
        for related in page.messages:
            if related.kind == pb.EDIT:
                _apply(targets[related.target_sequence], related)
        if not page.has_more:
            return
        request.page_token = page.next_page_token


def _apply(message: Message, edit: pb.StoredMessage) -> None:
    editor_id = edit.sender_id or edit.author_id
    message.payload, message.buttons = edit.payload, tuple(edit.buttons)
    message.layout, message.is_streaming = edit.layout, False
    message.link_previews = tuple(edit.link_previews)
    message.mentioned = edit.mentioned if edit.HasField("mentioned") else None
    message.metadata = dict(edit.metadata) or message.metadata
    message.editor_id = editor_id if editor_id != message.author_id or message.is_from_hook else ""
    if edit.is_deleted:  # The message was deleted after its page was read.
        message.is_deleted, message.files, message.metadata = True, (), {}
