/* Which messages of a channel a global hook gets: those that were written since its creation, while
 * the channel had an end user or was owned by the hook's creator. Any thread. */
#ifndef RAFTOGRAM_SERVICES_GLOBAL_SCOPE_H
#define RAFTOGRAM_SERVICES_GLOBAL_SCOPE_H

#include "chat/hooks/hook_queries.h"

/* The messages above `after`, up to `last`. Some may have been trimmed. */
struct message_run {
    uint64_t after;
    uint64_t last;
};

/* Finds the first run that the hook gets, above both `sequence` and its stored position. If there
 * is none, both numbers are the channel's end. Errors: those of chat_read_page(). */
[[nodiscard]] int global_scope_find(struct chat *chat, const uint8_t id[HOOK_ID_BYTES],
                                    const struct hook *hook, const struct channel_info *channel,
                                    uint64_t sequence, struct message_run *out);

#endif
