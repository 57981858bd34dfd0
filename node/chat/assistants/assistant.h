/* What a bot shows around a thread: its status, a title and suggested prompts. */
#ifndef RAFTOGRAM_CHAT_ASSISTANTS_ASSISTANT_H
#define RAFTOGRAM_CHAT_ASSISTANTS_ASSISTANT_H

#include "chat/command.h"
#include "chat/hub_topics.h"

#define ASSISTANT_FORMAT 12
#define ASSISTANT_ANSWER_FORMAT 13 /* from which an answer removes the prompts of its thread */
/* Of the client id of StartAssistantThread's message. */
#define ASSISTANT_NEW_CHAT_PREFIX "new-chat:"
#define ASSISTANT_LINE_BYTES_MAX 800 /* of a title or a status; longer ones are cut */
#define ASSISTANT_LOADING_MAX 10
#define ASSISTANT_STATUS_BYTES_MAX \
    ((size_t)(ASSISTANT_LOADING_MAX + 1) * (ASSISTANT_LINE_BYTES_MAX + 1))
#define ASSISTANT_PROMPTS_MAX 4
#define ASSISTANT_PROMPTS_BYTES_MAX (16u << 10)
#define ASSISTANT_STATUS_MS (UINT64_C(2) * 60 * 1000)

/* The lists are as in account.h. */
struct assistant_thread {
    struct bytes bot_id;
    struct bytes status; /* the status, then its loading messages */
    uint64_t status_ms;
    struct bytes title;
    struct bytes prompts; /* their heading, then the title and the message of each */
};
RECORD_TYPE(assistant_thread_record, struct assistant_thread, uint64_t life, uint64_t root);
/* The same outside the threads of a person's direct channel, without `bot_id`. Both types have one
 * encoding. */
RECORD_TYPE(assistant_channel_record, struct assistant_thread, uint64_t life,
            const uint8_t *person);

static inline uint64_t assistants_topic(uint64_t life)
{
    return hub_topic_of(RECORD_PREFIX(assistant_channel_record, life));
}

static inline bool assistants_is_new_chat(struct bytes client_message_id)
{
    return bytes_has_prefix(client_message_id, bytes_of_text(ASSISTANT_NEW_CHAT_PREFIX));
}

/* Returns the other member of a direct channel of two, or else nothing. */
struct bytes assistant_partner_of(const struct conversation *conversation, struct bytes member);

/* The numbers are stored. */
enum assistant_part {
    ASSISTANT_STATUS = 1 << 0,
    ASSISTANT_TITLE = 1 << 1,
    ASSISTANT_PROMPTS = 1 << 2,
    ASSISTANT_START = 1 << 3, /* a person begins a thread */
};

/* The value of a COMMAND_ASSISTANT. */
struct assistant_change {
    uint64_t parts;
    struct bytes user_id; /* the subject of the guard */
    struct bytes channel_id;
    uint64_t claims;
    uint64_t root;
    struct bytes client_message_id; /* of a START */
    struct assistant_thread thread; /* its status, title and prompts */
};
void assistant_change_encode(const struct assistant_change *change, struct buf *out);
/* The bytes are views of `value`. Errors: ERR_CORRUPT. */
[[nodiscard]] int assistant_change_decode(struct bytes value, struct assistant_change *out);

#endif
