/* The tables of the service `apps`. */
#include "dispatch/command_rows.h"
#include "dispatch/handler.h"
#include "services/apps/apps.h"

extern const struct method_row apps_command_methods[];

static bool refuse(struct work *work)
{
    dispatch_status_set(&work->call->status, DISPATCH_UNIMPLEMENTED, "UNIMPLEMENTED",
                        "not built yet");
    dispatch_finish_work(work, NULL);
    return false;
}

static const struct method_row interaction_methods[] = {
    METHOD(RUN_COMMAND, "RunCommand", AUTH_USERS, 0, refuse),
    METHOD(PRESS_BUTTON, "PressButton", AUTH_USERS, 0, refuse),
    {0},
};

static const struct command_rule rules[] = {
    {COMMAND_APPS, .check = apps_check_change, .is_of_accounts = true},
    {0},
};

static const struct refusal_row refusals[] = {
    {COMMAND_NOT_A_BOT, DISPATCH_FAILED_PRECONDITION, "NOT_A_BOT", "only a bot can have commands"},
    {COMMAND_NOT_AN_APP, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
     "a bot may set its commands once an admin has called SetCommands for it"},
    {COMMAND_TOO_MANY_APPS, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_APPS",
     "there can be at most 100 apps: erase a bot that is no longer used"},
    {COMMAND_COMMAND_TAKEN, DISPATCH_ALREADY_EXISTS, "COMMAND_TAKEN",
     "another bot has a command of this name"},
    {0},
};

const struct service apps_service = {
    .methods = {apps_command_methods, interaction_methods},
    .rules = rules,
    .refusals = refusals,
};
