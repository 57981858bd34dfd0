/* Queries about scheduled messages. */
#include "chat/scheduled/scheduled_queries.h"

#include "chat/chat_internal.h"

bool chat_may_have_scheduled(struct chat *chat)
{
    return atomic_load(&chat->account_changes.has_accounts);
}
