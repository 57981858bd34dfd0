/* Appends the period that ends now to the channel's list. */
#include "chat/hooks/apply_periods.h"

#include "base/errors.h"
#include "chat/channels/apply_access.h"
#include "chat/end_users/end_user.h"
#include "chat/hooks/global_hook.h"

#include <string.h>

static bool has_global_hooks(struct record_access *records)
{
    return atomic_load(&records->chat->has_hooks) &&
           records_get(records, RECORD_KEY(hook_list_record, GLOBAL_HOOKS_LIFE)).size > 0;
}

/* Makes one period of the two oldest, which goes only to the hooks that get both. */
static void merge_oldest(struct bytes *past, struct buf *out)
{
    struct period first;
    struct period second;
    if (periods_next(past, &first) && periods_next(past, &second)) {
        second.has_end_users &= first.has_end_users;
        if (memcmp(first.owner, second.owner, ACCOUNT_KEY_BYTES) != 0) {
            memset(second.owner, 0, ACCOUNT_KEY_BYTES);
        }
        periods_add(out, &second);
    }
}

void records_end_period(struct record_access *records, uint64_t life, struct bytes stored_id)
{
    if (!has_global_hooks(records)) {
        return;
    }
    struct overlay_channel *channel = NULL;
    const int rc = apply_find_kept_channel(records->chat, stored_id, &channel);
    if (rc != 0 || apply_life_of(channel) != life) {
        records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc); /* it is being created */
        return;
    }
    const uint64_t last_sequence = channel->state.last_sequence;
    struct bytes past = records_get(records, RECORD_KEY(past_periods_record, life));
    struct period newest = {};
    for (struct bytes rest = past; periods_next(&rest, &newest);) {
    }
    if (newest.last_sequence >= last_sequence) {
        return; /* the period has no messages */
    }
    struct end_user_channel end_users;
    RECORDS_GET(records, &end_users, end_user_channel_record, life);
    const struct period ended = period_of(
        last_sequence, records_get_conversation(records, life).owner, end_users.count > 0);
    struct buf list = {};
    if (past.size == PAST_PERIODS_MAX * PERIOD_BYTES) {
        merge_oldest(&past, &list);
    }
    buf_append(&list, past.data, past.size);
    periods_add(&list, &ended);
    records_put_buf(records, RECORD_KEY(past_periods_record, life), &list);
}

void records_end_period_of_owner(struct record_access *records, uint64_t life,
                                 struct bytes stored_id, const struct conversation *next)
{
    if (!has_global_hooks(records)) {
        return;
    }
    const struct conversation stored = records_get_conversation(records, life);
    /* A channel that is being made private still has its public id. */
    const bool is_moving = next->former_id.size > 0 && stored.former_id.size == 0;
    if (!bytes_equal(stored.owner, next->owner)) {
        records_end_period(records, life, is_moving ? next->former_id : stored_id);
    }
}
