#include "dispatch/handler.h"
#include "services/apps/apps.h"

static bool refuse(struct work *work)
{
    dispatch_status_set(&work->call->status, DISPATCH_UNIMPLEMENTED, "UNIMPLEMENTED",
                        "not built yet");
    dispatch_finish_work(work, NULL);
    return false;
}

static const struct method_row methods[] = {
    METHOD(SET_COMMANDS, "SetCommands", AUTH_USERS, 0, refuse),
    METHOD(LIST_COMMANDS, "ListCommands", AUTH_USERS, 0, refuse),
    METHOD(RUN_COMMAND, "RunCommand", AUTH_USERS, 0, refuse),
    METHOD(PRESS_BUTTON, "PressButton", AUTH_USERS, 0, refuse),
    {0},
};

const struct service apps_service = {.methods = {methods}};
