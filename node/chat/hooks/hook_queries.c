/* Queries about webhooks. */
#include "chat/hooks/hook_queries.h"

#include "base/errors.h"
#include "chat/channels/conversation.h"
#include "chat/chat_internal.h"
#include "chat/end_users/end_user.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#include <string.h>

bool chat_has_hooks(const struct chat *chat)
{
    return atomic_load(&chat->has_hooks);
}

uint64_t chat_hooks_index(const struct chat *chat)
{
    return atomic_load(&chat->hooks_index);
}

static int get_record(struct chat *chat, struct record_key key, struct buf *out)
{
    return chat_has_hooks(chat) ? chat_get_record(chat, key, out) : ERR_NOT_FOUND;
}

int chat_find_hook(struct chat *chat, const uint8_t id[HOOK_ID_BYTES], struct buf *memory,
                   struct hook *out)
{
    return chat_has_hooks(chat) ? CHAT_FIND(chat, memory, out, hook_record, id) : ERR_NOT_FOUND;
}

int chat_find_hook_id(struct chat *chat, const uint8_t hash[HOOK_SECRET_BYTES],
                      uint8_t out[HOOK_ID_BYTES])
{
    SCOPED(buf) value = {};
    int rc = get_record(chat, RECORD_KEY(hook_secret_record, hash), &value);
    rc = rc == 0 && value.size != HOOK_ID_BYTES ? ERR_CORRUPT : rc;
    if (rc == 0) {
        memcpy(out, value.data, HOOK_ID_BYTES);
    }
    return rc;
}

int chat_find_hook_position(struct chat *chat, const uint8_t id[HOOK_ID_BYTES], struct buf *memory,
                            struct hook_position *out)
{
    return chat_has_hooks(chat) ? CHAT_FIND(chat, memory, out, hook_position_record, id)
                                : ERR_NOT_FOUND;
}

int chat_list_hooks(struct chat *chat, const struct channel_info *channel, struct buf *out)
{
    int rc = get_record(chat, RECORD_KEY(hook_list_record, channel_info_life(channel)), out);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int chat_list_global_hooks(struct chat *chat, struct buf *out)
{
    int rc = get_record(chat, RECORD_KEY(hook_list_record, GLOBAL_HOOKS_LIFE), out);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* The past is read last, so that it includes a period which has ended between the reads. */
int chat_find_period(struct chat *chat, const struct channel_info *channel, uint64_t sequence,
                     struct period *out)
{
    const uint64_t life = channel_info_life(channel);
    SCOPED(buf) memory = {}, list = {};
    struct conversation conversation;
    struct end_user_channel end_users = {};
    int rc = CHAT_READ(chat, &memory, &conversation, conversation_record, life);
    if (rc == 0 && (conversation.flags & CONVERSATION_HAS_END_USERS) != 0) {
        rc = CHAT_READ(chat, NULL, &end_users, end_user_channel_record, life);
    }
    if (rc == 0) {
        rc = chat_read_record(chat, RECORD_KEY(past_periods_record, life), &list);
    }
    if (rc != 0) {
        return rc;
    }
    for (struct bytes past = buf_bytes(&list); periods_next(&past, out);) {
        if (out->last_sequence >= sequence) {
            return 0;
        }
    }
    *out = period_of(channel->last_sequence, conversation.owner, end_users.count > 0);
    return 0;
}

static int add_id(void *context, struct bytes key, struct bytes value)
{
    (void)value;
    if (key.size < HOOK_ID_BYTES) {
        return ERR_CORRUPT;
    }
    buf_append(context, (const uint8_t *)key.data + key.size - HOOK_ID_BYTES, HOOK_ID_BYTES);
    return buf_failed(context) ? ERR_NOMEM : 0;
}

int chat_list_outgoing_hooks(struct chat *chat, struct buf *out)
{
    const struct record_key prefix = RECORD_PREFIX(hook_position_record);
    return chat_walk_records(chat, NULL, prefix, HOOKS_OUTGOING_MAX, add_id, out);
}
