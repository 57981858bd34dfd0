/* The tables of the service `app_features`. */
#include "chat/app_features/features.h"
#include "dispatch/command_rows.h"
#include "services/app_features/app_features.h"

extern const struct method_row app_features_methods[];
extern const struct method_row app_features_use_methods[];

/* Whether the bot is an app is for apply to decide. */
static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct features_change change;
    if (!auth_accounts_of(leader->rules)->is_enabled ||
        features_change_decode(command->value, &change) != 0) {
        return NODE_FORBIDDEN;
    }
    const bool is_allowed = change.is_by_admin != 0 ? leader_check_has_rights(leader, AUTH_USERS)
                                                    : leader_check_is_caller(leader, change.bot_id);
    return is_allowed ? NODE_OK : NODE_FORBIDDEN;
}

static const struct command_rule rules[] = {{COMMAND_APP_FEATURES, .check = check}, {0}};

static const struct refusal_row refusals[] = {
    {COMMAND_SHORTCUT_NOT_FOUND, DISPATCH_NOT_FOUND, "SHORTCUT_NOT_FOUND",
     "the app has no such shortcut"},
    {COMMAND_NO_HOME, DISPATCH_FAILED_PRECONDITION, "NO_HOME", "that is no app with a Home"},
    {0},
};

const struct service app_features_service = {
    .methods = {app_features_methods, app_features_use_methods},
    .rules = rules,
    .refusals = refusals,
};
