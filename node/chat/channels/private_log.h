/* The newest private and direct channels, so that a list of all of them can be kept current without
 * reading every channel again. */
#ifndef RAFTOGRAM_CHAT_CHANNELS_PRIVATE_LOG_H
#define RAFTOGRAM_CHAT_CHANNELS_PRIVATE_LOG_H

#include "chat/channels/conversation.h"

#include <string.h>

#define PRIVATE_LOG_MAX 4096

struct chat;

/* Appends about `limit` ids to a list (account.h): those that have appeared after the log index
 * `*index`, which it moves past them. Some may not exist. Any thread.
 * Errors: ERR_TRIMMED (the log does not go back so far), ERR_NOMEM. */
[[nodiscard]] int chat_list_new_private(struct chat *chat, uint64_t *index, size_t limit,
                                        struct buf *out);

/* ---- inside the chat, under its lock ---- */

struct private_log {
    uint64_t after_index; /* it has all that have appeared after this log index */
    uint64_t count;       /* ever */

    struct private_log_entry {
        uint64_t index;
        char id[PRIVATE_ID_BYTES];
    } entries[PRIVATE_LOG_MAX]; /* a ring */
};

/* `id` has PRIVATE_ID_BYTES. */
static inline void private_log_add(struct private_log *log, uint64_t index, struct bytes id)
{
    struct private_log_entry *entry = &log->entries[log->count++ % PRIVATE_LOG_MAX];
    if (entry->index > log->after_index) {
        log->after_index = entry->index;
    }
    entry->index = index;
    memcpy(entry->id, id.data, id.size < sizeof(entry->id) ? id.size : sizeof(entry->id));
}

#endif
