/* Queries of end users. */
#include "chat/end_users/end_user_queries.h"

#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/channels/conversation.h"
#include "chat/records/record_queries.h"

int chat_find_end_user(struct chat *chat, const uint8_t subject[ACCOUNT_KEY_BYTES],
                       struct buf *memory, struct account *out)
{
    SCOPED(buf) id = {};
    const int rc = chat_get_record(chat, RECORD_KEY(end_user_subject_record, subject), &id);
    return rc == 0 ? chat_find_account(chat, buf_bytes(&id), memory, out) : rc;
}

bool chat_has_end_users(struct chat *chat)
{
    const struct record_key prefix = RECORD_PREFIX(end_user_record);
    return chat_next_record(chat, &prefix, &(struct record_key){0}, NULL) == 0;
}

static int add_id(void *context, struct bytes key, struct bytes value)
{
    struct key_parts parts;
    (void)value;
    if (!record_key_parse(&end_user_record, key, &parts)) {
        return ERR_CORRUPT;
    }
    account_list_add(context, parts.person);
    return buf_failed(context) ? ERR_NOMEM : 0;
}

int chat_list_end_users(struct chat *chat, struct bytes after, size_t limit, struct buf *out)
{
    const struct record_key from = RECORD_KEY(end_user_record, after);
    return chat_walk_records(chat, &from, RECORD_PREFIX(end_user_record), limit, add_id, out);
}

/* The two take turns: each looks for the other's last channel, and else moves on to their own next
 * one. */
int chat_find_shared_channel(struct chat *chat, struct bytes first_id, struct bytes second_id,
                             size_t *budget)
{
    uint8_t subjects[2][ACCOUNT_KEY_BYTES];
    account_subject_key(first_id, subjects[0]);
    account_subject_key(second_id, subjects[1]);
    struct record_key key = {0};
    for (size_t turn = 0; *budget > 0; turn = 1 - turn) {
        --*budget;
        const struct record_key prefix = RECORD_PREFIX(membership_record, subjects[turn]);
        int rc = chat_next_record(chat, &prefix, &key, NULL);
        if (rc != 0) {
            return rc;
        }
        const struct bytes id = {key.data + prefix.size, key.size - prefix.size};
        const struct record_key other = conversation_key_of_membership(subjects[1 - turn], id);
        rc = chat_get_record(chat, other, NULL);
        if (rc != ERR_NOT_FOUND) {
            return rc;
        }
        key = other;
    }
    return ERR_FULL;
}
