/* Moves channels into the trash and out of it. Each operation prepares its records first and
 * changes the channel last, so that an error leaves nothing behind. */
#include "chat/trash/apply_trash.h"
#include "chat/admin_events/admin_event.h"
#include "chat/slack/members.h"

#include "base/errors.h"
#include "chat/attention/apply_shared.h"
#include "chat/channels/apply_channels.h"
#include "chat/channels/apply_writers.h"
#include "chat/groups/apply_group_grants.h"
#include "chat/holds/apply_coverage.h"
#include "chat/hooks/apply_hooks.h"
#include "chat/messages/apply_message.h"
#include "chat/trash/apply_trashed.h"

/* ---- the operations of managers ---- */

static bool is_full(struct record_access *records, const uint8_t keeper[ACCOUNT_KEY_BYTES])
{
    const struct record_key own = RECORD_PREFIX(trash_index_record, keeper);
    struct record_key key = {0};
    size_t count = 0;
    while (count < TRASH_OWN_MAX && records_next(records, own, &key, NULL)) {
        count++;
    }
    return count == TRASH_OWN_MAX;
}

static void end_default(struct record_access *records, const struct overlay_channel *channel,
                        struct conversation conversation)
{
    struct bytes before = records_get(records, RECORD_KEY(default_channels_record));
    struct buf list = {0};
    for (struct bytes id; account_list_next(&before, &id);) {
        if (!bytes_equal(id, channel_id(channel))) {
            account_list_add(&list, id);
        }
    }
    records_put_buf(records, RECORD_KEY(default_channels_record), &list);
    conversation.flags &= ~(uint64_t)CONVERSATION_IS_DEFAULT;
    RECORDS_PUT(records, &conversation, conversation_record, apply_life_of(channel));
}

static void move(struct record_access *records, struct overlay_channel *channel, bool is_trashed)
{
    records_note_new_owner(records, apply_life_of(channel)); /* hooks pause or resume alike */
    slack_note_channel_in(records, channel,
                          is_trashed ? SLACK_CHANGE_DELETED : SLACK_CHANGE_NEW_CHANNEL);
    if (records->rc == 0) {
        records_fail(records, apply_set_trashed(records->chat, channel, is_trashed));
    }
}

void trash_put_channel(struct record_access *records, const struct command *command,
                       struct overlay_channel *channel, struct bytes user_id, struct bytes keeper)
{
    const int64_t now_ms = apply_time_in(channel, command);
    const struct trashed trashed = {
        .stored_id = channel_id(channel),
        .trashed_by = user_id,
        .trashed_ms = now_ms > 0 ? (uint64_t)now_ms : 0,
        .keeper = keeper,
    };
    records_put_trashed(records, apply_life_of(channel), &trashed, true);
    move(records, channel, true);
}

static enum command_outcome put(struct record_access *records, const struct command *command,
                                const struct trash_change *change,
                                const struct channel_access *access)
{
    struct overlay_channel *channel = access->channel;
    const struct conversation conversation =
        records_get_conversation(records, apply_life_of(channel));
    const bool is_by_role = channel_access_is_by_role(access);
    const enum command_outcome outcome = apply_check_sole_writer(records, access);
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    if (!is_by_role && is_full(records, access->sender)) {
        return COMMAND_TRASH_FULL;
    }
    if ((conversation.flags & CONVERSATION_IS_DEFAULT) != 0 &&
        records->chat->applier.working.command_format < COMMAND_SAFE_FORMAT) {
        end_default(records, channel, conversation);
    }
    const bool needs_manage = is_by_role && !access->facts.is_private;
    trash_put_channel(records, command, channel, change->user_id,
                      needs_manage ? (struct bytes){0} : conversation.owner);
    return COMMAND_OK;
}

/* A channel that is not in the trash stays as it is, so that a repeated call succeeds. */
static enum command_outcome restore(struct record_access *records, const struct command *command,
                                    const struct channel_access *access, struct command_result *out)
{
    struct overlay_channel *channel = access->channel;
    const struct attended at = attended_of(records, channel);
    attend_answer(&at, access, out);
    if (channel->state.is_trashed) {
        (void)records_take_trashed(records, channel);
        grants_admit_waiters(records, at.life, at.stored_id);
        move(records, channel, false);
        items_tell_channel(records, channel_id(channel), NEWS_INBOX);
    } else {
        apply_withdraw_admin_event(records->chat, command);
    }
    return COMMAND_OK;
}

static enum command_outcome manage(struct record_access *records, const struct command *command,
                                   const struct trash_change *change, struct command_result *out)
{
    const bool is_put = change->operation == TRASH_PUT;
    struct channel_access access;
    enum command_outcome outcome = records_find_access(
        records, command->guard.subject, change->channel_id, claims_unpack(change->claims),
        is_put ? CHANNEL_TRASH : CHANNEL_RESTORE, &access);
    if (outcome == COMMAND_OK) {
        access.channel->pins++;
        outcome = is_put ? put(records, command, change, &access)
                         : restore(records, command, &access, out);
        access.channel->pins--;
    }
    return outcome;
}

/* ---- the leader's job ---- */

/* The channel may have been restored since the job looked, or even trashed again. */
static enum command_outcome expire(struct record_access *records, const struct command *command,
                                   const struct trash_change *change)
{
    struct overlay_channel *channel = NULL;
    const int rc = apply_find_kept_channel(records->chat, change->channel_id, &channel);
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    if (rc != 0 || !channel->state.is_trashed) {
        return COMMAND_CHANNEL_NOT_FOUND;
    }
    struct trashed trashed;
    channel->pins++;
    const bool is_due = RECORDS_FIND(records, &trashed, trashed_record, apply_life_of(channel)) &&
                        trash_is_due(&trashed, change->keep_ms, command->timestamp_ms) &&
                        !records_is_covered(records, apply_life_of(channel));
    if (is_due) {
        records_fail(records, apply_remove_channel(records->chat, channel));
    }
    channel->pins--;
    return is_due ? COMMAND_OK : COMMAND_CHANNEL_NOT_FOUND;
}

int apply_trash(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct trash_change change;
    if (trash_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
    } else if (change.operation == TRASH_EXPIRE) {
        out->outcome = expire(&records, command, &change);
    } else {
        out->outcome = manage(&records, command, &change, out);
    }
    return records_finish(&records);
}
