/* The methods and the life of the service `conversations`. */
#include "chat/conversations/summaries.h"
#include "dispatch/handler.h"
#include "services/conversations/conversations.h"

extern const struct method_row conversation_methods[];

static int start_conversations(struct dispatch *dispatch, void *state)
{
    return summaries_create(dispatch->chat, &((struct conversations *)state)->summaries);
}

static void finish_conversations(void *state)
{
    summaries_destroy(((struct conversations *)state)->summaries);
}

const struct service conversations_service = {
    .methods = {conversation_methods},
    .state_size = sizeof(struct conversations),
    .start = start_conversations,
    .finish = finish_conversations,
};
