/* The rows of the service `assistants`, which refuse every call. */
#include "dispatch/handler.h"
#include "services/assistants/assistants.h"

static const struct method_row methods[] = {
    METHOD(START_ASSISTANT_THREAD, "StartAssistantThread", ANY_CALLER, 0, work_refuse_unary,
           work_finish_with_outcome),
    METHOD(SET_ASSISTANT_THREAD, "SetAssistantThread", ANY_CALLER, 0, work_refuse_unary,
           work_finish_with_outcome),
    METHOD(GET_ASSISTANT_THREADS, "GetAssistantThreads", ANY_CALLER, 0, work_refuse_unary,
           work_finish_with_outcome),
    {0},
};

const struct service assistants_service = {.methods = {methods}};
