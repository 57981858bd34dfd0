/* What a chat learns about a store when it takes one over. */
#ifndef RAFTOGRAM_CHAT_MARKERS_H
#define RAFTOGRAM_CHAT_MARKERS_H

#include "store/store.h"

struct chat;

/* Which of the newer commands a store has seen. */
struct markers {
    uint32_t command_format;
    bool has_accounts;
    bool has_conversations;
    bool has_files;
    bool has_hooks;
};

/* Errors: those of the store. */
[[nodiscard]] int markers_read(struct store *store, struct store_read *read,
                               const struct store_meta *meta, struct markers *out);
/* `index` is the store's applied index. */
void markers_take(struct chat *chat, uint64_t index, const struct markers *markers);

#endif
