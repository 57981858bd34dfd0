/* Applies a COMMAND_SET_POLICY. */
#include "chat/policy/apply_policy.h"

#include "chat/admin_events/admin_event.h"
#include "chat/attention/apply_shared.h"
#include "chat/channels/apply_writers.h"

static enum command_outcome set(struct record_access *records, const struct command *command,
                                const struct channel_access *access,
                                const struct policy_change *change, struct command_result *out)
{
    const struct attended at = attended_of(records, access->channel);
    const struct conversation before = records_get_conversation(records, at.life);
    if ((change->rules & ~before.rules & RULE_POSTING) != 0 &&
        apply_check_sole_writer(records, access) != COMMAND_OK) {
        return COMMAND_OTHERS_HAVE_WRITTEN;
    }
    const bool is_by_manage =
        change->rules != 0 && !access->facts.is_private && channel_access_is_by_role(access);
    struct conversation conversation = before;
    conversation.rules = change->rules | (is_by_manage ? RULES_BY_MANAGE : 0);
    conversation.posters = change->posters;
    if (conversation.rules == before.rules && bytes_equal(conversation.posters, before.posters)) {
        apply_withdraw_admin_event(records->chat, command);
    }
    joins_put_conversation(&at, &conversation);
    at.channel->is_archive_known = false;
    attend_answer(&at, access, out);
    return COMMAND_OK;
}

int apply_set_policy(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct policy_change change;
    struct channel_access access;
    if (policy_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    out->outcome = records_find_access(&records, command->guard.subject, change.channel_id,
                                       claims_unpack(change.claims), CHANNEL_SET_POLICY, &access);
    if (out->outcome == COMMAND_OK) {
        access.channel->pins++;
        out->outcome = set(&records, command, &access, &change, out);
        access.channel->pins--;
    }
    return records_finish(&records);
}
