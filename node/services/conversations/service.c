/* The methods of the service `conversations`. */
#include "dispatch/handler.h"
#include "services/conversations/conversations.h"

static bool refuse(struct work *work)
{
    return work_fail(work, DISPATCH_UNIMPLEMENTED, "UNIMPLEMENTED", "this method is not built yet");
}

static const struct method_row methods[] = {
    METHOD(LIST_CONVERSATIONS, "ListConversations", AUTH_PRIVATE_ACCESS, 0, refuse,
           work_finish_with_outcome),
    {0},
};

const struct service conversations_service = {.methods = {methods}};
