/* The rows of the service `channel_names`, which refuse every call. */
#include "dispatch/handler.h"
#include "services/channel_names/channel_names.h"

static const struct method_row methods[] = {
    METHOD(FIND_CHANNEL_NAME, "FindChannelName", ANY_CALLER, 0, work_refuse_unary,
           work_finish_with_outcome),
    METHOD(BIND_CHANNEL_NAME, "BindChannelName", ANY_CALLER, 0, work_refuse_unary,
           work_finish_with_outcome),
    {0},
};

const struct service channel_names_service = {.methods = {methods}};
