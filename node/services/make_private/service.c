/* The service `make_private`: its method, the leader's check of its command, and its refusals. */
#include "chat/make_private/move.h"
#include "dispatch/access/sender_claims.h"
#include "services/make_private/make_private.h"

extern const struct method_row make_private_methods[];

/* The hooks that the caller adopts act with these roles. */
static bool has_roles(const struct principal *principal, struct bytes roles)
{
    for (struct bytes role; account_list_next(&roles, &role);) {
        size_t i = 0;
        while (i < principal->role_count &&
               !bytes_equal(role, bytes_of_text(principal->roles[i]))) {
            i++;
        }
        if (i == principal->role_count) {
            return false;
        }
    }
    return true;
}

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct move_change change;
    struct bytes owner_id;
    if (move_change_decode(command->value, &change) != 0 || change.operation != MOVE_CHANNEL ||
        !account_list_next(&change.member_ids, &owner_id) ||
        !leader_check_is_caller(leader, owner_id) || !has_roles(leader->principal, change.roles) ||
        !leader_check_has_rights(leader, AUTH_PRIVATE_CREATE)) {
        return NODE_FORBIDDEN;
    }
    struct claims claims = claims_unpack(change.claims);
    claims.grants |= channel_action_grants(CHANNEL_MAKE_PRIVATE);
    return leader_check_claims(leader, change.channel_id, claims);
}

static const struct command_rule rules[] = {{COMMAND_MAKE_PRIVATE, .check = check}, {0}};

/* Dispatch tells only members where a channel has moved (dispatch/access/moved.h). */
static const struct refusal_row refusals[] = {
    {COMMAND_CHANNEL_MOVED, DISPATCH_ALREADY_EXISTS, "CHANNEL_ID_RESERVED",
     "this id was used by an earlier channel, and is reserved: choose another, or ask a holder of "
     "manage, who can create it once that channel is deleted for good"},
    {COMMAND_DEFAULT_CHANNEL, DISPATCH_FAILED_PRECONDITION, "DEFAULT_CHANNEL",
     "a default channel cannot be made private: remove it from the defaults first"},
    {0},
};

const struct service make_private_service = {
    .methods = {make_private_methods},
    .rules = rules,
    .refusals = refusals,
};
