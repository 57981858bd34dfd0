/* The leader's checks of the commands of `people`, and the statuses of their refusals. */
#include "chat/people/erasure.h"
#include "dispatch/command_rows.h"
#include "services/end_users/end_users.h"

/* The later steps are the leader's own. */
static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct erasure_change change;
    return auth_accounts_of(leader->rules)->is_enabled &&
                   erasure_change_decode(command->value, &change) == 0 &&
                   change.operation == ERASURE_BEGIN &&
                   end_users_may_administer(leader, change.user_id)
               ? NODE_OK
               : NODE_FORBIDDEN;
}

const struct command_rule people_rules[] = {
    {COMMAND_ERASURE, .check = check, .is_of_accounts = true},
    {0},
};

const struct refusal_row people_refusals[] = {
    {COMMAND_USER_ENABLED, DISPATCH_FAILED_PRECONDITION, "USER_ENABLED",
     "only a disabled account can be erased: disable it first"},
    {0},
};
