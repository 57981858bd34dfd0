/* The tables of the service `views`. */
#include "chat/views/view.h"
#include "dispatch/command_rows.h"
#include "services/views/views.h"

extern const struct method_row views_get_methods[];
extern const struct method_row views_interaction_methods[];
extern const struct method_row views_set_methods[];
extern const struct method_row views_use_methods[];

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct view_change change;
    if (view_change_decode(command->value, &change) != 0 || change.operation == VIEW_SWEEP) {
        return NODE_FORBIDDEN;
    }
    const struct bytes owner =
        change.operation <= VIEW_REJECT ? change.view.bot_id : change.view.user_id;
    return leader_check_is_caller(leader, owner) ? NODE_OK : NODE_FORBIDDEN;
}

static const struct command_rule rules[] = {{COMMAND_VIEW, .check = check}, {0}};

static const struct refusal_row refusals[] = {
    {COMMAND_TRIGGER_INVALID, DISPATCH_NOT_FOUND, "TRIGGER_INVALID",
     "the trigger is no interaction that the caller can use for this"},
    {COMMAND_TRIGGER_EXPIRED, DISPATCH_FAILED_PRECONDITION, "TRIGGER_EXPIRED",
     "a trigger works for 30 s: open a view at once, and update it later"},
    {COMMAND_TRIGGER_USED, DISPATCH_FAILED_PRECONDITION, "TRIGGER_USED",
     "the trigger has opened a view already"},
    {COMMAND_VIEW_NOT_FOUND, DISPATCH_NOT_FOUND, "VIEW_NOT_FOUND",
     "there is no such view, or it has been closed"},
    {COMMAND_VIEW_CHANGED, DISPATCH_FAILED_PRECONDITION, "VIEW_CHANGED",
     "the view has been updated, or another is on top of it"},
    {COMMAND_TOO_MANY_VIEWS, DISPATCH_FAILED_PRECONDITION, "TOO_MANY_VIEWS",
     "a stack has at most 3 modals"},
    {COMMAND_VIEW_SHARE_FULL, DISPATCH_RESOURCE_EXHAUSTED, "VIEW_SHARE_FULL",
     "this person has used the app's views too often: try again in 30 s"},
    {COMMAND_EXTERNAL_ID_TAKEN, DISPATCH_ALREADY_EXISTS, "EXTERNAL_ID_TAKEN",
     "another view of the app has this external_id"},
    {0},
};

const struct service views_service = {
    .methods = {views_set_methods, views_get_methods, views_use_methods, views_interaction_methods},
    .rules = rules,
    .refusals = refusals,
};
