/* The leader's checks of the commands of `hooks`, and the statuses of their refusals. */
#include "dispatch/access/sender_claims.h"
#include "services/hooks/hook_access.h"

/* An adoption needs what creating the hook would, and that depends on its kind. */
static enum node_outcome check_adoption(const struct leader_check *leader,
                                        const struct command *command,
                                        const struct hook_change *change)
{
    struct claims claims = claims_read(command);
    struct hook hook;
    if (RECORD_DECODE(hook_record, change->data, &hook) == 0) {
        claims.grants |= channel_action_grants(hook_action_of(hook.kind));
    }
    return leader_check_claims(leader, command->channel_id, claims);
}

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct hook_change change;
    if (hook_change_decode(command->value, &change) == 0) {
        if (change.operation == HOOK_DELETE && leader_check_has_rights(leader, AUTH_USERS)) {
            return NODE_OK;
        }
        if (change.operation == HOOK_ADOPT) {
            return check_adoption(leader, command, &change);
        }
    }
    return leader_check_target(leader, command);
}

const struct command_rule hooks_rules[] = {
    {COMMAND_HOOK, .check = check},
    {0},
};

const struct refusal_row hooks_refusals[] = {
    {COMMAND_HOOK_NOT_FOUND, DISPATCH_NOT_FOUND, "HOOK_NOT_FOUND", "no such hook"},
    {COMMAND_TOO_MANY_HOOKS, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_HOOKS",
     "a channel has at most 1000 hooks, and a cluster 100000, of "
     "which 2000 may be outgoing; webhooks.max_outgoing_per_user and "
     "max_incoming_per_user limit each person: delete some"},
    {COMMAND_HOOK_NOT_PAUSED, DISPATCH_FAILED_PRECONDITION, "HOOK_NOT_PAUSED",
     "only a paused hook can be adopted, and this one works"},
    {0},
};
