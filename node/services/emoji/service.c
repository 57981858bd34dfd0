/* The leader's check of the command of `emoji`, and the statuses of its refusals. */
#include "chat/emoji/emoji.h"
#include "dispatch/command_rows.h"
#include "services/emoji/emoji.h"

extern const struct method_row emoji_methods[];

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct emoji_change change;
    if (!auth_accounts_of(leader->rules)->is_enabled ||
        emoji_change_decode(command->value, &change) != 0) {
        return NODE_FORBIDDEN;
    }
    return leader_check_is_caller(leader, change.actor_id) &&
                   (change.is_admin == 0 || leader_check_has_rights(leader, AUTH_USERS))
               ? NODE_OK
               : NODE_FORBIDDEN;
}

static const struct command_rule rules[] = {{COMMAND_EMOJI, .check = check}, {0}};

static const struct refusal_row refusals[] = {
    {COMMAND_EMOJI_NOT_FOUND, DISPATCH_NOT_FOUND, "EMOJI_NOT_FOUND", "there is no such emoji"},
    {COMMAND_EMOJI_EXISTS, DISPATCH_ALREADY_EXISTS, "EMOJI_EXISTS",
     "a standard or custom emoji has this name: choose another one"},
    {COMMAND_EMOJI_WAS_DELETED, DISPATCH_ALREADY_EXISTS, "EMOJI_NAME_RETIRED",
     "a deleted emoji had this name, so only an admin may use it again"},
    {COMMAND_NOT_EMOJI_CREATOR, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
     "only its creator or an admin may delete an emoji"},
    {COMMAND_EMOJI_SHARE_FULL, DISPATCH_RESOURCE_EXHAUSTED, "EMOJI_SHARE_FULL",
     "an account may have 100 emoji of 5 MiB together, and 1000 with its deleted ones: delete "
     "one, or ask an admin"},
    {COMMAND_TOO_MANY_EMOJI, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_EMOJI",
     "there can be 10,000 emoji of 256 MiB together, 1000 aliases of one, and 50,000 with the "
     "deleted ones (100,000 for admins)"},
    {0},
};

const struct service emoji_service = {
    .methods = {emoji_methods},
    .rules = rules,
    .refusals = refusals,
};
