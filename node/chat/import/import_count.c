/* Reads and resets the count of imported messages. */
#include "chat/import/import_count.h"

#include "chat/chat_internal.h"

uint64_t chat_imported_count(const struct chat *chat)
{
    return atomic_load(&chat->imported_count);
}

void chat_reset_imported_count(struct chat *chat)
{
    atomic_store(&chat->imported_count, 0);
}
