/* The leader's check of the command of `trash`, and the statuses of its refusals. */
#include "chat/trash/trash.h"
#include "dispatch/access/sender_claims.h"

/* Only the leader's own job deletes. */
static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct trash_change change;
    if (trash_change_decode(command->value, &change) != 0 || change.operation == TRASH_EXPIRE ||
        !leader_check_is_caller(leader, change.user_id)) {
        return NODE_FORBIDDEN;
    }
    return leader_check_claims(leader, change.channel_id, claims_unpack(change.claims));
}

const struct command_rule trash_rules[] = {{COMMAND_TRASH, .check = check}, {0}};

const struct refusal_row trash_refusals[] = {
    {COMMAND_CHANNEL_IN_TRASH, DISPATCH_ALREADY_EXISTS, "CHANNEL_IN_TRASH",
     "a channel with this id is in the trash: have it restored or deleted, or choose another id"},
    {COMMAND_TRASH_FULL, DISPATCH_RESOURCE_EXHAUSTED, "TRASH_FULL",
     "a creator or owner has at most 1000 channels in the trash: have some deleted first"},
    {0},
};
