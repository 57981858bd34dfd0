/* The operations of a COMMAND_ATTEND. */
#include "base/errors.h"
#include "chat/admin_events/admin_event.h"
#include "chat/attention/apply_shared.h"
#include "chat/channels/apply_channels.h"
#include "chat/conversations/summaries.h"
#include "chat/groups/apply_group_grants.h"
#include "chat/guests/apply_guests.h"
#include "chat/hooks/apply_hooks.h"
#include "chat/slack/members.h"

#include <string.h>

/* One command in progress. */
struct step {
    struct attended at;
    const struct command *command;
    struct channel_access access;
    struct reader_key reader;
    uint64_t flags; /* of the conversation */
    bool is_migrating;
};

static void set_flag(const struct step *step, uint64_t flag)
{
    struct conversation conversation = records_get_conversation(step->at.records, step->at.life);
    conversation.flags =
        step->command->setting != 0 ? conversation.flags | flag : conversation.flags & ~flag;
    joins_put_conversation(&step->at, &conversation);
}

static bool is_default(struct record_access *records, struct bytes id)
{
    struct overlay_channel *channel = NULL;
    int rc = apply_find_kept_channel(records->chat, id, &channel);
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    return rc == 0 && (records_get_conversation(records, apply_life_of(channel)).flags &
                       CONVERSATION_IS_DEFAULT) != 0;
}

/* Deleted channels leave the list here. Those in the trash keep their place. */
static enum command_outcome set_default(const struct step *step)
{
    struct record_access *records = step->at.records;
    struct bytes before = records_get(records, RECORD_KEY(default_channels_record));
    struct buf list = {0};
    size_t count = 0;
    for (struct bytes id; account_list_next(&before, &id);) {
        if (!bytes_equal(id, step->at.stored_id) && is_default(records, id)) {
            account_list_add(&list, id);
            count++;
        }
    }
    if (step->command->setting != 0) {
        account_list_add(&list, step->at.stored_id);
        count++;
    }
    records_put_buf(records, RECORD_KEY(default_channels_record), &list);
    set_flag(step, CONVERSATION_IS_DEFAULT);
    records_note_new_owner(records, step->at.life); /* its creator's hooks pause or resume */
    return count > ATTENTION_DEFAULTS_MAX ? COMMAND_TOO_MANY_DEFAULTS : COMMAND_OK;
}

static void archive(const struct step *step)
{
    const bool is_by_manage = !step->access.facts.is_private &&
                              channel_access_is_by_role(&step->access) &&
                              attention_has_upkeep(step->at.records);
    const uint64_t flags =
        CONVERSATION_IS_ARCHIVED | (is_by_manage ? CONVERSATION_IS_ARCHIVED_BY_MANAGE : 0);
    if ((step->flags & flags) == (step->command->setting != 0 ? flags : 0)) {
        apply_withdraw_admin_event(step->at.records->chat, step->command);
    }
    if (((step->flags & CONVERSATION_IS_ARCHIVED) != 0) != (step->command->setting != 0)) {
        slack_note_channel_in(step->at.records, step->at.channel,
                              step->command->setting != 0 ? SLACK_CHANGE_ARCHIVED
                                                          : SLACK_CHANGE_UNARCHIVED);
    }
    if (step->command->setting == 0) {
        grants_admit_waiters(step->at.records, step->at.life, step->at.stored_id);
    }
    set_flag(step, flags);
    step->at.channel->is_archive_known = false;
    summaries_note_change(step->at.records->chat, step->at.channel->number,
                          apply_index(step->at.records->chat));
}

static void set_settings(const struct step *step)
{
    struct channel_settings settings = joins_get(&step->at, &step->reader, step->is_migrating);
    bool hides = (step->command->setting & ATTENTION_HIDES) != 0 &&
                 (step->flags & CONVERSATION_IS_DIRECT) != 0;
    settings.notify = step->command->setting & (ATTENTION_HIDES - 1);
    settings.hidden_until = hides ? step->at.last_sequence + 1 : 0;
    joins_put(&step->at, &step->reader, settings);
}

static enum command_outcome change_thread(const struct step *step, struct command_result *out)
{
    const struct command *command = step->command;
    uint64_t root = threads_find(&step->at, command->target_sequence, step->access.floor,
                                 command->operation == ATTENTION_FOLLOW);
    if (root == 0) {
        return COMMAND_TARGET_NOT_FOUND;
    }
    if (command->operation == ATTENTION_MARK_THREAD) {
        out->sequence = threads_mark(&step->at, root, &step->reader, command->sequence);
    } else if (command->setting != 0) {
        threads_follow(&step->at, root, &step->reader, FOLLOW_ASKED);
    } else {
        threads_unfollow(&step->at, root, &step->reader);
    }
    return COMMAND_OK;
}

static enum command_outcome pin(const struct step *step)
{
    const struct command *command = step->command;
    struct message *message = NULL;
    int rc = command->target_sequence < step->access.floor
                 ? ERR_NOT_FOUND
                 : apply_find_message(step->at.records->chat, step->at.channel,
                                      command->target_sequence, &message);
    records_fail(step->at.records, rc == ERR_NOT_FOUND ? 0 : rc);
    bool is_target = rc == 0 && message->kind == MESSAGE_PLAIN &&
                     (!message->is_deleted || command->setting == 0);
    message_unref(message);
    return is_target ? pins_set(&step->at, command->target_sequence,
                                command->setting != 0 ? &command->author_id : NULL)
                     : COMMAND_TARGET_NOT_FOUND;
}

static enum channel_action action_of(const struct command *command)
{
    switch (command->operation) {
    case ATTENTION_JOIN:
        return CHANNEL_JOIN;
    case ATTENTION_LEAVE:
        return CHANNEL_LEAVE;
    case ATTENTION_PIN:
        return CHANNEL_CURATE;
    case ATTENTION_SET_DEFAULT:
        return CHANNEL_SET_DEFAULT;
    case ATTENTION_ARCHIVE:
        return command->setting != 0 ? CHANNEL_ARCHIVE : CHANNEL_UNARCHIVE;
    default:
        return CHANNEL_READ;
    }
}

static enum command_outcome decide(const struct step *step, struct command_result *out)
{
    switch ((enum attention_operation)step->command->operation) {
    case ATTENTION_JOIN:
        if (records_refuses_erased(step->at.records, step->command->author_id)) {
            return COMMAND_USER_NOT_FOUND;
        }
        joins_join(&step->at, &step->reader,
                   step->command->is_indexed
                       ? step->command->author_id
                       : joins_indexed_id(step->at.records, step->command->author_id),
                   step->is_migrating);
        return COMMAND_OK;
    case ATTENTION_LEAVE:
        joins_leave(&step->at, &step->reader, step->is_migrating);
        guests_note_event(&step->at, step->command, step->command->author_id, false,
                          &(uint64_t){0});
        guests_revoke(&step->at, step->command->author_id);
        return COMMAND_OK;
    case ATTENTION_SET_SETTINGS:
        set_settings(step);
        return COMMAND_OK;
    case ATTENTION_FOLLOW:
    case ATTENTION_MARK_THREAD:
        return change_thread(step, out);
    case ATTENTION_PIN:
        return pin(step);
    case ATTENTION_SET_DEFAULT:
        return set_default(step);
    case ATTENTION_ARCHIVE:
        archive(step);
        return COMMAND_OK;
    }
    return COMMAND_REFUSED;
}

void attend_answer(const struct attended *at, const struct channel_access *access,
                   struct command_result *out)
{
    struct chat *chat = at->records->chat;
    struct buf *result = &chat->applier.result;
    const struct bytes conversation =
        records_get(at->records, RECORD_KEY(conversation_record, at->life));
    buf_reset(result);
    buf_append(result, conversation.data, conversation.size);
    records_fail(at->records, buf_failed(result) ? ERR_NOMEM : 0);
    apply_answer_channel(chat, access, out);
    out->items = buf_bytes(result);
}

int apply_attend(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms};
    struct step step = {.command = command, .reader = reader_key_of(command->author_id)};
    int rc = apply_find_access(chat, command->guard.subject, command, action_of(command),
                               &step.access, &out->outcome);
    struct overlay_channel *channel = step.access.channel;
    if (channel == NULL) {
        return rc;
    }
    channel->pins++;
    step.at = attended_of(&records, channel);
    step.flags = records_get_conversation(&records, step.at.life).flags;
    step.is_migrating = joins_is_migrating(&records, command);
    out->outcome = decide(&step, out);
    if (out->outcome == COMMAND_OK) {
        attend_answer(&step.at, &step.access, out);
    }
    channel->pins--;
    return records_finish(&records);
}
