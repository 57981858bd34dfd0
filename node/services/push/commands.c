/* The leader's checks of the commands of `push`, and the statuses of their refusals. */
#include "chat/push/push.h"
#include "dispatch/command_rows.h"

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct push_change change;
    bool is_own = push_change_decode(command->value, &change) == 0 &&
                  change.operation != PUSH_PROGRESS &&
                  leader_check_is_caller(leader, change.user_id);
    return is_own ? NODE_OK : NODE_FORBIDDEN;
}

const struct command_rule push_rules[] = {
    {COMMAND_PUSH, .check = check},
    {0},
};

const struct refusal_row push_refusals[] = {
    {COMMAND_PUSH_NOT_REGISTERED, DISPATCH_NOT_FOUND, "PUSH_NOT_REGISTERED",
     "the caller has no such subscription: call RegisterPush"},
    {COMMAND_PUSH_TOO_SOON, DISPATCH_RESOURCE_EXHAUSTED, "RATE_LIMITED",
     "an account may send one test in 10 s: try again then"},
    {0},
};
