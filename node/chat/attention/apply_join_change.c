/* Adds people to a public channel, or removes one (join_change.h). */
#include "chat/attention/additions.h"
#include "chat/attention/apply_shared.h"
#include "chat/attention/join_change.h"
#include "chat/channel_names/apply_names.h"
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

static enum command_outcome admit_guest(const struct attended *at,
                                        const struct channel_access *access, struct bytes id)
{
    struct account account;
    if (!records_get_account(at->records, id, &account) || !account_is_guest(&account)) {
        return COMMAND_OK;
    }
    return channel_allows(&access->facts, &access->caller, CHANNEL_ADD_GUESTS)
               ? guests_grant(at, id)
               : COMMAND_FORBIDDEN;
}

static enum command_outcome add(const struct attended *at, const struct command *command,
                                const struct join_change *change,
                                const struct channel_access *access)
{
    const bool needs_accounts = (change->options & JOINS_OF_ACCOUNTS) != 0;
    const bool is_migrating = joins_is_migrating(at->records, command);
    struct bytes list = change->user_ids;
    uint64_t event_count = 0;
    for (struct bytes id; account_list_next(&list, &id);) {
        if (needs_accounts ? !may_join(at->records, command, id)
                           : records_refuses_erased(at->records, id)) {
            return COMMAND_USER_NOT_FOUND;
        }
        guests_note_event(at, command, id, true, &event_count);
        const enum command_outcome outcome = admit_guest(at, access, id);
        if (outcome != COMMAND_OK) {
            return outcome;
        }
        const struct reader_key reader = reader_key_of(id);
        const bool is_counted = access->caller.is_owner && !channel_access_is_by_role(access) &&
                                command->adder != ADDER_IS_EXEMPT && !is_sender(command, id) &&
                                joins_get(at, &reader, is_migrating).state != JOIN_CURRENT;
        joins_add(at, id, is_migrating);
        if (command->is_by_admin) {
            names_note_member(at->records, at->channel, id, true);
        }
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
                                   const struct join_change *change, struct channel_access *access)
{
    if (change->operation == JOINS_ADD) {
        const enum command_outcome outcome =
            records_check_access(at->records, access, CHANNEL_ADD_MEMBERS);
        return outcome == COMMAND_OK ? add(at, command, change, access) : outcome;
    }
    const struct bytes id = {change->user_ids.data, change->user_ids.size - 1};
    const struct reader_key reader = reader_key_of(id);
    joins_leave(at, &reader, joins_is_migrating(at->records, command));
    guests_note_event(at, command, id, false, &(uint64_t){0});
    guests_revoke(at, id);
    if (command->is_by_admin) {
        names_note_member(at->records, at->channel, id, false);
    }
    return COMMAND_OK;
}

int apply_join_change(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct join_change change;
    struct channel_access access;
    if (join_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    const enum channel_action action =
        join_change_needs_manager(&change) ? CHANNEL_REMOVE_MEMBERS : CHANNEL_SEE;
    out->outcome = records_find_access(&records, command->guard.subject, change.channel_id,
                                       claims_read_joins(&change), action, &access);
    if (out->outcome == COMMAND_OK) {
        const struct attended at = attended_of(&records, access.channel);
        at.channel->pins++;
        out->outcome = decide(&at, command, &change, &access);
        if (out->outcome == COMMAND_OK) {
            attend_answer(&at, &access, out);
        }
        at.channel->pins--;
    }
    return records_finish(&records);
}
