/* Queries of private channels. */
#include "chat/channels/conversation_queries.h"

#include "base/errors.h"
#include "chat/chat_internal.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#include <stdlib.h>
#include <string.h>

#define LISTED_AT_ONCE 100

bool chat_has_conversations(const struct chat *chat)
{
    return atomic_load(&chat->has_conversations);
}

static void restrict_to(const struct channel_member *member, struct channel_info *channel)
{
    channel->is_member = true;
    channel->is_direct = member->is_direct != 0;
    channel->floor = member->floor;
    if (member->floor > channel->first_sequence) {
        /* The member may have joined since the channel was read. */
        bool is_known = member->floor <= channel->last_sequence;
        channel->first_sequence = member->floor;
        channel->last_sequence = is_known ? channel->last_sequence : member->floor - 1;
        channel->stored_bytes = is_known ? channel->total_bytes - member->bytes_before : 0;
    }
}

/* The channel is read first: the subject was then still a member after its last message. */
int chat_find_kept_private(struct chat *chat, struct bytes id, const uint8_t *subject,
                           struct channel_info *out)
{
    struct private_id memory;
    if (!conversation_may_be_private(id)) {
        return ERR_NOT_FOUND;
    }
    int rc = chat_find_kept_channel(chat, conversation_mark_id(id, &memory), out);
    if (rc != 0 || subject == NULL) {
        return rc;
    }
    struct channel_member member;
    rc = CHAT_FIND(chat, NULL, &member, member_record, channel_info_life(out), subject);
    if (rc == 0) {
        restrict_to(&member, out);
        memcpy(out->member, subject, sizeof(out->member));
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int chat_find_private(struct chat *chat, struct bytes id, const uint8_t *subject,
                      struct channel_info *out)
{
    const int rc = chat_find_kept_private(chat, id, subject, out);
    return rc == 0 && out->is_trashed ? ERR_NOT_FOUND : rc;
}

int chat_find_direct(struct chat *chat, struct bytes people)
{
    return chat_get_record(chat, conversation_key_of_direct(people), NULL);
}

int chat_find_membership(struct chat *chat, const uint8_t subject[ACCOUNT_KEY_BYTES],
                         struct bytes id)
{
    return chat_get_record(chat, conversation_key_of_membership(subject, id), NULL);
}

int chat_find_past_member(struct chat *chat, const uint8_t subject[ACCOUNT_KEY_BYTES])
{
    return chat_get_record(chat, RECORD_KEY(past_member_record, subject), NULL);
}

uint64_t chat_removal_index(const struct chat *chat)
{
    return atomic_load(&chat->removal_index);
}

uint64_t chat_private_index(struct chat *chat)
{
    const uint64_t applied = chat_applied(chat);
    const uint64_t index = atomic_load(&chat->private_index);
    return index < applied ? index : applied;
}

/* After a read: what it has found is from before the member's LEFT. */
static int confirm_member(struct chat *chat, const struct channel_info *channel, int rc)
{
    return rc == 0 && channel->is_member
               ? chat_find_membership(chat, channel->member,
                                      bytes_of_text(channel_plain_id(channel)))
               : rc;
}

int chat_find_conversation(struct chat *chat, const struct channel_info *channel, struct buf *out)
{
    buf_reset(out);
    int rc = chat_has_conversations(chat)
                 ? chat_get_record(chat,
                                   RECORD_KEY(conversation_record, channel_info_life(channel)), out)
                 : 0;
    return rc == ERR_NOT_FOUND && !channel_is_private(channel) ? 0
                                                               : confirm_member(chat, channel, rc);
}

int chat_find_member(struct chat *chat, const struct channel_info *channel, struct bytes key,
                     struct buf *memory, struct channel_member *out)
{
    if (key.size != ACCOUNT_KEY_BYTES) {
        return ERR_NOT_FOUND;
    }
    return CHAT_FIND(chat, memory, out, member_record, channel_info_life(channel), key.data);
}

/* ---- lists ---- */

static int add_membership(void *context, struct bytes key, struct bytes value)
{
    (void)value;
    if (key.size < PRIVATE_ID_BYTES) {
        return ERR_CORRUPT;
    }
    account_list_add(context, (struct bytes){(const char *)key.data + key.size - PRIVATE_ID_BYTES,
                                             PRIVATE_ID_BYTES});
    return 0;
}

static struct bytes mark(struct bytes id, char memory[COMMAND_ID_BYTES_MAX])
{
    size_t size = id.size <= PRIVATE_ID_BYTES ? id.size : PRIVATE_ID_BYTES + 1;
    memory[0] = PRIVATE_MARK[0];
    if (size > 0) {
        memcpy(memory + 1, id.data, size);
    }
    return (struct bytes){memory, size + 1};
}

static int list_all(struct chat *chat, struct bytes after, struct bytes prefix, size_t limit,
                    struct buf *out)
{
    char texts[2][COMMAND_ID_BYTES_MAX];
    struct channel_info *found = malloc(LISTED_AT_ONCE * sizeof(*found));
    int rc = found == NULL ? ERR_NOMEM : 0;
    prefix = mark(prefix, texts[0]);
    after = mark(after, texts[1]);
    for (bool has_more = true; rc == 0 && has_more && limit > 0;) {
        size_t count = 0;
        rc =
            chat_list_channels(chat, after, prefix, limit < LISTED_AT_ONCE ? limit : LISTED_AT_ONCE,
                               found, &count, &has_more);
        for (size_t i = 0; i < count; i++, limit--) {
            struct bytes id = bytes_of_text(channel_plain_id(&found[i]));
            account_list_add(out, id);
            after = mark(id, texts[1]);
        }
    }
    free(found);
    return rc;
}

int chat_list_private(struct chat *chat, const uint8_t *subject, struct bytes after,
                      struct bytes prefix, size_t limit, struct buf *out)
{
    int rc;
    if (subject == NULL) {
        rc = list_all(chat, after, prefix, limit, out);
    } else {
        const struct record_key from = conversation_key_of_membership(subject, after);
        const struct record_key start = conversation_key_of_membership(subject, prefix);
        rc = chat_walk_records(chat, &from, start, limit, add_membership, out);
    }
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}

struct member_walk {
    size_t key_offset;
    chat_member_fn each;
    void *context;
};

static int visit_member(void *context, struct bytes key, struct bytes value)
{
    const struct member_walk *walk = context;
    struct channel_member member;
    if (key.size != walk->key_offset + ACCOUNT_KEY_BYTES ||
        RECORD_DECODE(member_record, value, &member) != 0) {
        return ERR_CORRUPT;
    }
    return walk->each(walk->context, (const uint8_t *)key.data + walk->key_offset, &member);
}

int chat_walk_members(struct chat *chat, const struct channel_info *channel, chat_member_fn each,
                      void *context)
{
    const struct record_key start = RECORD_PREFIX(member_record, channel_info_life(channel));
    struct member_walk walk = {start.size, each, context};
    int rc = chat_walk_records(chat, NULL, start, CONVERSATION_MEMBERS_MAX, visit_member, &walk);
    return confirm_member(chat, channel, rc);
}
