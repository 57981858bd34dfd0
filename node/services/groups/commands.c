/* The leader's check of the command of `groups`, and the statuses of its refusals. */
#include "chat/groups/group.h"
#include "dispatch/command_rows.h"

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    return auth_accounts_of(leader->rules)->is_enabled &&
                   leader_check_has_rights(leader, AUTH_USERS)
               ? NODE_OK
               : NODE_FORBIDDEN;
}

/* Membership is for apply to decide, and the steps are the leader's own. */
static enum node_outcome check_channels(const struct leader_check *leader,
                                        const struct command *command)
{
    struct group_channels_change change;
    if (group_channels_decode(command->value, &change) != 0 ||
        change.operation != GROUP_CHANNELS_SET ||
        (change.grants & ~(uint64_t)channel_access_grants(leader->rules, leader->principal,
                                                          (struct bytes){0})) != 0) {
        return NODE_FORBIDDEN;
    }
    for (struct bytes id; account_list_next(&change.public_ids, &id);) {
        if (!grants_add_to_public(channel_access_grants(leader->rules, leader->principal, id))) {
            return NODE_FORBIDDEN;
        }
    }
    return check(leader, command);
}

const struct command_rule groups_rules[] = {
    {COMMAND_GROUP, .check = check, .is_of_accounts = true},
    {COMMAND_GROUP_CHANNELS, .check = check_channels, .is_of_accounts = true},
    {0},
};

static_assert(GROUPS_MAX == 1000, "a text below says so");

const struct refusal_row groups_refusals[] = {
    {COMMAND_GROUP_NOT_FOUND, DISPATCH_NOT_FOUND, "GROUP_NOT_FOUND", "there is no such group"},
    {COMMAND_TOO_MANY_GROUPS, DISPATCH_FAILED_PRECONDITION, "TOO_MANY_GROUPS",
     "there can be at most 1000 groups: delete one first"},
    {COMMAND_GROUP_TOO_LARGE, DISPATCH_FAILED_PRECONDITION, "GROUP_TOO_LARGE",
     "members: a group has at most 10000, and with more than 1000 only the provider can change it"},
    {COMMAND_TOO_MANY_GROUP_TASKS, DISPATCH_RESOURCE_EXHAUSTED, "RATE_LIMITED",
     "too many people are still being added to their groups' channels: try again in a few minutes"},
    {0},
};
