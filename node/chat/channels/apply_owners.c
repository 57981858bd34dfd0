/* The succession in private channels. */
#include "chat/channels/apply_owners.h"

#include "base/errors.h"
#include "chat/hooks/apply_hooks.h"
#include "chat/hooks/apply_periods.h"
#include "chat/trash/apply_trashed.h"

struct bytes owners_find_next(struct record_access *records, uint64_t life, struct bytes oldest,
                              bool must_be_enabled)
{
    struct bytes next = oldest;
    for (size_t i = 0; i < CONVERSATION_MEMBERS_MAX && next.size > 0; i++) {
        struct channel_member member;
        if (!records_get_member(records, life, next.data, &member)) {
            records_fail(records, ERR_CORRUPT);
            break;
        }
        if ((!must_be_enabled || records_get_standing(records, member.subject).is_disabled == 0) &&
            records_may_own(records, member.subject)) {
            return next;
        }
        next = member.newer;
    }
    return (struct bytes){0};
}

struct bytes owners_find_successor(struct record_access *records, uint64_t life,
                                   struct bytes oldest)
{
    const struct bytes enabled = owners_find_next(records, life, oldest, true);
    return enabled.size > 0 ? enabled : owners_find_next(records, life, oldest, false);
}

void owners_replace_guest(const struct attended *at, struct bytes user_id)
{
    struct record_access *records = at->records;
    if (records_may_own(records, user_id)) {
        return;
    }
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, key);
    struct conversation conversation = records_get_conversation(records, at->life);
    if (!bytes_equal(conversation.owner, (struct bytes){key, sizeof(key)})) {
        return;
    }
    conversation.owner = owners_find_successor(records, at->life, conversation.oldest);
    records_end_period(records, at->life, at->stored_id);
    joins_put_conversation(at, &conversation);
    records_note_new_owner(records, at->life);
    struct trashed trashed;
    if (RECORDS_FIND(records, &trashed, trashed_record, at->life) && trashed.keeper.size > 0) {
        records_put_trashed(records, at->life, &trashed, false);
        trashed.keeper = conversation.owner;
        records_put_trashed(records, at->life, &trashed, true);
    }
}
