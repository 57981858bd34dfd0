/* The leader's check of the command of `policy`, and the status of its refusal. */
#include "chat/policy/policy.h"
#include "dispatch/access/sender_claims.h"

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct policy_change change;
    return policy_change_decode(command->value, &change) == 0
               ? leader_check_claims(leader, change.channel_id, claims_unpack(change.claims))
               : NODE_FORBIDDEN;
}

const struct command_rule policy_rules[] = {{COMMAND_SET_POLICY, .check = check}, {0}};

const struct refusal_row policy_refusals[] = {
    {COMMAND_CHANNEL_RESTRICTED, DISPATCH_PERMISSION_DENIED, "CHANNEL_RESTRICTED",
     "the channel's policy allows this only to its managers and posters"},
    {0},
};
