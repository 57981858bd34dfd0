/* The methods of the service `end_users`. */
#include "dispatch/handler.h"
#include "services/end_users/end_users.h"

static bool refuse(struct work *work)
{
    return work_fail(work, DISPATCH_UNIMPLEMENTED, "UNIMPLEMENTED", "this method is not built yet");
}

static const struct method_row methods[] = {
    METHOD(SET_END_USER, "SetEndUser", AUTH_PRIVATE_ACCESS, 0, refuse, work_finish_with_outcome),
    METHOD(GET_END_USER, "GetEndUser", AUTH_PRIVATE_ACCESS, 0, refuse, work_finish_with_outcome),
    {0},
};

const struct service end_users_service = {.methods = {methods}};
