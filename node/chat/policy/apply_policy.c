/* Applies a COMMAND_SET_POLICY. */
#include "chat/policy/apply_policy.h"

#include "chat/admin_events/admin_event.h"
#include "chat/attention/apply_shared.h"
#include "chat/channels/apply_managers.h"

static enum command_outcome check_change(struct record_access *records,
                                         const struct managed *managed,
                                         const struct policy_change *change)
{
    const uint64_t before = managed->conversation.rules;
    if (managed->role == MANAGER_CREATOR && (before & RULES_BY_MANAGE) != 0) {
        return COMMAND_FORBIDDEN;
    }
    return (change->rules & ~before & RULE_POSTING) != 0 ? apply_check_sole_writer(records, managed)
                                                         : COMMAND_OK;
}

static void store(struct record_access *records, const struct command *command,
                  const struct managed *managed, const struct policy_change *change,
                  struct command_result *out)
{
    const struct attended at = attended_of(records, managed->reached.channel);
    struct conversation conversation = managed->conversation;
    const bool is_by_manage = change->rules != 0 && managed->role == MANAGER_BY_MANAGE;
    conversation.rules = change->rules | (is_by_manage ? RULES_BY_MANAGE : 0);
    conversation.posters = change->posters;
    if (conversation.rules == managed->conversation.rules &&
        bytes_equal(conversation.posters, managed->conversation.posters)) {
        apply_withdraw_admin_event(records->chat, command);
    }
    joins_put_conversation(&at, &conversation);
    at.channel->is_archive_known = false;
    attend_answer(&at, &managed->reached, out);
}

int apply_set_policy(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct policy_change change;
    struct managed managed;
    if (policy_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    out->outcome =
        apply_find_managed(&records, command, change.channel_id, change.claims, &managed);
    if (out->outcome == COMMAND_OK) {
        out->outcome = check_change(&records, &managed, &change);
    }
    if (out->outcome == COMMAND_OK) {
        store(&records, command, &managed, &change, out);
    }
    apply_release_managed(&managed);
    return records_finish(&records);
}
