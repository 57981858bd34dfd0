/* The leader's checks of the commands of `hooks`, and the statuses of their refusals. */
#include "base/errors.h"
#include "dispatch/access/sender_claims.h"
#include "services/hooks/hook_access.h"

static int check_deletion(struct dispatch *dispatch, const struct dispatch_caller *caller,
                          const uint8_t *id)
{
    SCOPED(buf) memory = {};
    struct hook hook;
    const int rc = chat_find_hook(dispatch->chat, id, &memory, &hook);
    return rc != 0 ? rc : hook_check_deletion(dispatch, caller, &hook);
}

/* Apply takes every sender in a public channel for a holder of `manage`, and a follower may lag.
 * `added` has the kind 0 unless the command creates or adopts it. */
static enum node_outcome check_creator(const struct leader_check *leader, struct bytes channel_id,
                                       const struct hook_change *change, const struct hook *added)
{
    struct dispatch *dispatch = leader->dispatch;
    const struct dispatch_caller caller = {.principal = leader->principal};
    if (!hook_is_by_creator(dispatch, &caller, channel_id)) {
        return NODE_OK;
    }
    struct channel_info channel;
    int rc = channel_access_find(dispatch, &caller, channel_id, CHANNEL_MANAGE_HOOKS, &channel);
    if (rc == 0) {
        rc = change->operation == HOOK_DELETE
                 ? check_deletion(dispatch, &caller, change->id.data)
                 : hook_check_addition(dispatch, &caller, channel_id, added->kind);
    }
    /* Apply refuses what is gone, and a new leader may not have applied the rest yet. */
    return rc == 0 || rc == ERR_NOT_FOUND ? NODE_OK : NODE_FORBIDDEN;
}

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct hook_change change;
    if (hook_change_decode(command->value, &change) != 0 || change.operation == HOOK_PROGRESS) {
        return NODE_FORBIDDEN;
    }
    if (change.operation == HOOK_DELETE && leader_check_has_rights(leader, AUTH_USERS)) {
        return NODE_OK;
    }
    struct claims claims = claims_read(command);
    struct hook added = {0};
    const bool is_addition = change.operation == HOOK_CREATE || change.operation == HOOK_ADOPT;
    /* An adoption needs what creating the hook would, and that depends on its kind. */
    if (is_addition && RECORD_DECODE(hook_record, change.data, &added) == 0) {
        claims.grants |= channel_action_grants(hook_action_of(added.kind));
    }
    const enum node_outcome outcome = leader_check_claims(leader, command->channel_id, claims);
    return outcome == NODE_OK && !claims.is_not_public
               ? check_creator(leader, command->channel_id, &change, &added)
               : outcome;
}

static enum node_outcome check_global(const struct leader_check *leader,
                                      const struct command *command)
{
    struct global_hook_change change;
    struct hook hook;
    uint8_t id[HOOK_ID_BYTES];
    if (global_hook_change_decode(command->value, &change, id) != 0) {
        return NODE_FORBIDDEN;
    }
    bool is_allowed = false;
    if (change.operation == GLOBAL_HOOK_DELETE) {
        is_allowed = leader_check_has_rights(leader, AUTH_USERS) ||
                     leader_check_is_caller(leader, change.former_creator);
    } else if (change.operation == GLOBAL_HOOK_CREATE || change.operation == GLOBAL_HOOK_ADOPT) {
        is_allowed = leader_check_has_rights(leader, GLOBAL_HOOK_RIGHT) &&
                     RECORD_DECODE(hook_record, change.hook, &hook) == 0 &&
                     leader_check_is_caller(leader, hook.creator);
    }
    return is_allowed ? NODE_OK : NODE_FORBIDDEN;
}

const struct command_rule hooks_rules[] = {
    {COMMAND_HOOK, .check = check},
    {COMMAND_GLOBAL_HOOK, .check = check_global},
    {0},
};

const struct refusal_row hooks_refusals[] = {
    {COMMAND_HOOK_NOT_FOUND, DISPATCH_NOT_FOUND, "HOOK_NOT_FOUND", "no such hook"},
    {COMMAND_TOO_MANY_HOOKS, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_HOOKS",
     "a channel has at most 1000 hooks, and a cluster 100000, of "
     "which 2000 may be outgoing and 16 for all conversations; "
     "webhooks.max_outgoing_per_user and "
     "max_incoming_per_user limit each person: delete some"},
    {COMMAND_HOOK_NOT_PAUSED, DISPATCH_FAILED_PRECONDITION, "HOOK_NOT_PAUSED",
     "only a paused hook can be adopted, and this one works"},
    {0},
};
