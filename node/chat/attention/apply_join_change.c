/* Adds people to a public channel, or removes one (join_change.h). */
#include "chat/attention/additions.h"
#include "chat/attention/apply_shared.h"
#include "chat/attention/join_change.h"
#include "chat/guests/apply_guests.h"

static bool is_sender(const struct command *command, struct bytes id)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(id, subject);
    return memcmp(subject, command->guard.subject, sizeof(subject)) == 0;
}

static bool may_join(struct record_access *records, const struct command *command, struct bytes id)
{
    struct account account;
    if (records_get_account(records, id, &account)) {
        return (account.flags & ACCOUNT_IS_ERASED) == 0;
    }
    return is_sender(command, id);
}

static enum command_outcome admit_guest(const struct attended *at, const struct join_change *change,
                                        struct bytes id)
{
    struct account account;
    if (!records_get_account(at->records, id, &account) || !account_is_guest(&account)) {
        return COMMAND_OK;
    }
    return (change->options & JOINS_BY_MANAGE) != 0 ? guests_grant(at, id) : COMMAND_FORBIDDEN;
}

static enum command_outcome add(const struct attended *at, const struct command *command,
                                const struct join_change *change, bool is_creator)
{
    const bool needs_accounts = (change->options & JOINS_OF_ACCOUNTS) != 0;
    const bool is_migrating = joins_is_migrating(at->records, command);
    struct bytes list = change->user_ids;
    for (struct bytes id; account_list_next(&list, &id);) {
        if (needs_accounts && !may_join(at->records, command, id)) {
            return COMMAND_USER_NOT_FOUND;
        }
        const enum command_outcome outcome = admit_guest(at, change, id);
        if (outcome != COMMAND_OK) {
            return outcome;
        }
        const struct reader_key reader = reader_key_of(id);
        const bool is_counted = is_creator && (change->options & JOINS_BY_MANAGE) == 0 &&
                                !is_sender(command, id) &&
                                joins_get(at, &reader, is_migrating).state != JOIN_CURRENT;
        joins_add(at, id, is_migrating);
        if (is_counted && !additions_note(at, id, command->guard.subject)) {
            return COMMAND_TOO_MANY_ADDITIONS;
        }
    }
    return !needs_accounts && records_get_conversation(at->records, at->life).member_count >
                                  CONVERSATION_MEMBERS_MAX
               ? COMMAND_TOO_MANY_MEMBERS
               : COMMAND_OK;
}

static enum command_outcome decide(const struct attended *at, const struct command *command,
                                   const struct join_change *change)
{
    const struct conversation conversation = records_get_conversation(at->records, at->life);
    const struct bytes sender = {command->guard.subject, ACCOUNT_KEY_BYTES};
    const bool is_creator = bytes_equal(conversation.owner, sender);
    if ((change->options & JOINS_BY_CREATOR) != 0 &&
        (!is_creator || (conversation.flags & CONVERSATION_IS_DEFAULT) != 0)) {
        return COMMAND_FORBIDDEN;
    }
    if (change->operation == JOINS_ADD) {
        return (conversation.flags & CONVERSATION_IS_ARCHIVED) != 0
                   ? COMMAND_CHANNEL_ARCHIVED
                   : add(at, command, change, is_creator);
    }
    const struct bytes id = {change->user_ids.data, change->user_ids.size - 1};
    const struct reader_key reader = reader_key_of(id);
    joins_leave(at, &reader, joins_is_migrating(at->records, command));
    guests_revoke(at, id);
    return COMMAND_OK;
}

int apply_join_change(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct join_change change;
    struct attended at;
    if (join_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
    } else if (!joins_open_channel(&records, change.channel_id, &at)) {
        out->outcome = COMMAND_CHANNEL_NOT_FOUND;
    } else {
        out->outcome = decide(&at, command, &change);
        if (out->outcome == COMMAND_OK) {
            attend_answer(&at, &(struct reached){.channel = at.channel}, out);
        }
        at.channel->pins--;
    }
    return records_finish(&records);
}
