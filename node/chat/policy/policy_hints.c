/* The hints about channels with a policy. */
#include "chat/policy/policy_hints.h"

#include "base/table_hash.h"
#include "chat/channels/conversation_queries.h"
#include "chat/chat_internal.h"
#include "chat/policy/policy.h"

#define WORD_BITS 32

static size_t bit_of(struct bytes id)
{
    return table_hash(id.data, id.size) % (POLICY_HINT_WORDS * WORD_BITS);
}

/* A command for a private channel has its claims in `reach`. */
void chat_note_policy(struct chat *chat, struct bytes id)
{
    if (!conversation_is_marked(id)) {
        const size_t bit = bit_of(id);
        atomic_fetch_or(&chat->policy_hints.words[bit / WORD_BITS], 1u << bit % WORD_BITS);
        atomic_store(&chat->policy_hints.has_any, true);
    }
}

bool chat_may_have_policy(const struct chat *chat, struct bytes id)
{
    if (!atomic_load(&chat->policy_hints.has_any)) {
        return false;
    }
    const size_t bit = bit_of(id);
    return (atomic_load(&chat->policy_hints.words[bit / WORD_BITS]) >> bit % WORD_BITS & 1) != 0;
}

int chat_find_closed(struct chat *chat, const struct channel_info *channel, bool *out)
{
    struct buf value = {0};
    struct conversation conversation = {0};
    int rc = chat_find_conversation(chat, channel, &value);
    rc = rc == 0 ? RECORD_DECODE(conversation_record, buf_bytes(&value), &conversation) : rc;
    *out = (conversation.flags & CONVERSATION_IS_ARCHIVED) != 0 ||
           (conversation.rules & RULE_POSTING) != 0;
    if (conversation.rules != 0) {
        chat_note_policy(chat, bytes_of_text(channel->id));
    }
    buf_finish(&value);
    return rc;
}
