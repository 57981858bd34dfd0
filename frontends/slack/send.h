/* Sends what a call's arguments hold (content.h) as a message, a private answer or an edit, or
 * deletes a message. For the chat methods, a response_url and an acknowledgement's payload. */
#ifndef RAFTOGRAM_SLACK_SEND_H
#define RAFTOGRAM_SLACK_SEND_H

#include "slack/call.h"

/* The ids are ours, and must last until `next`. */
struct slack_send {
    Raftogram__V1__MessageKind kind; /* MESSAGE, EDIT or DELETE */
    const char *channel_id;
    uint64_t target_sequence; /* of an edit, a deletion or a reply in a thread; 0: none */
    /* An edit keeps what it omits, or fails with MESSAGE_CHANGED. It needs a read of its channel
     * before each attempt. */
    bool retains;
    bool is_broadcast; /* the reply also appears in the channel */
    /* Not NULL: the message goes to the direct channel with this user, and is about channel_id. A
     * target_sequence is then a thread's root. */
    const char *only_for;
    bool is_private; /* a private answer whose channel_id is that direct channel */
    char **file_ids; /* uploads to attach; with any, the message needs no text */
    size_t file_count;
    const char *client_message_id; /* NULL: a random one */
    int64_t send_unix_ms; /* not 0: it is scheduled, and `next` finds a ScheduleMessageResponse */
    bool may_fail; /* as with slack_try(); content that is refused ends the call in any case */
};

/* `next` finds a SendMessageResponse in call->exchange.response. The content is converted once, so
 * `next` may send it elsewhere after a failure. Its warnings go into the call's result. */
void slack_send(struct slack_call *call, const struct slack_send *send, slack_step *next);
/* After it has succeeded: the channel that has the message. */
const char *slack_sent_channel_id(struct slack_call *call);
/* Likewise: a view of the text, blocks, attachments and metadata as they are stored. NULL: only the
 * converted text and the buttons are. */
json_t *slack_sent_members(struct slack_call *call);

#define SLACK_ACK_ID_PREFIX "ack-" /* before the id of a direct channel */
#define SLACK_PRIVATE_MARK 'p'     /* ends the client message id of a private answer */
#define SLACK_MESSAGE_ID_BYTES (sizeof("slack-") + 32)
/* The exchange repeats a send after a change of leader, which is safe only with such an id. */
void slack_new_message_id(char out[SLACK_MESSAGE_ID_BYTES]);
/* True also for one about the direct channel that has it, which is stored as an ordinary message.
 */
bool slack_is_private_answer(const Raftogram__V1__StoredMessage *message);
/* True if the message's id shows that it was posted here, with no attachments in its text. */
bool slack_lacks_attachments(const Raftogram__V1__StoredMessage *message);
/* True if it shows that there are some. */
bool slack_has_flat_attachments(const Raftogram__V1__StoredMessage *message);

#endif
