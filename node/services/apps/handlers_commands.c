/* SetCommands and ListCommands. */
#include "dispatch/handler.h"
#include "services/apps/apps.h"

static bool refuse(struct work *work)
{
    dispatch_status_set(&work->call->status, DISPATCH_UNIMPLEMENTED, "UNIMPLEMENTED",
                        "not built yet");
    dispatch_finish_work(work, NULL);
    return false;
}

enum node_outcome apps_check_change(const struct trial *trial, const struct command *command)
{
    return NODE_FORBIDDEN;
}

const struct method_row apps_command_methods[] = {
    METHOD(SET_COMMANDS, "SetCommands", AUTH_USERS, 0, refuse),
    METHOD(LIST_COMMANDS, "ListCommands", AUTH_USERS, 0, refuse),
    {0},
};
