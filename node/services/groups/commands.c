/* The leader's check of the command of `groups`, and the statuses of its refusals. */
#include "chat/groups/group.h"
#include "dispatch/command_rows.h"

#include <assert.h>

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    return auth_accounts_of(leader->rules)->is_enabled &&
                   leader_check_has_rights(leader, AUTH_USERS)
               ? NODE_OK
               : NODE_FORBIDDEN;
}

const struct command_rule groups_rules[] = {
    {COMMAND_GROUP, .check = check, .is_of_accounts = true},
    {0},
};

static_assert(GROUPS_MAX == 1000, "a text below says so");

const struct refusal_row groups_refusals[] = {
    {COMMAND_GROUP_NOT_FOUND, DISPATCH_NOT_FOUND, "GROUP_NOT_FOUND", "there is no such group"},
    {COMMAND_TOO_MANY_GROUPS, DISPATCH_FAILED_PRECONDITION, "TOO_MANY_GROUPS",
     "there can be at most 1000 groups: delete one first"},
    {0},
};
