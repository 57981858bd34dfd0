/* The ids of the private channels, by kind. The store keeps all kinds under random ids, and most
 * are direct or have end users. So they are told apart once, when a caller who sees all of them
 * asks, and new ones are then added from the chat's private_log.h. Any thread. Errors: those of the
 * store. */
#ifndef RAFTOGRAM_SERVICES_PRIVATE_INDEX_H
#define RAFTOGRAM_SERVICES_PRIVATE_INDEX_H

#include "chat/channels/conversation_queries.h"

#include <pthread.h>

/* A channel stays in its lists if it gets its first end user later. */
enum private_list {
    PRIVATE_DIRECT,
    PRIVATE_NOT_DIRECT,
    PRIVATE_WITHOUT_END_USERS,
    PRIVATE_NOT_DIRECT_WITHOUT_END_USERS,
    PRIVATE_LISTS,
};

struct private_ids {
    /* Ascending (account.h), also with the trash and with deleted channels. */
    struct buf lists[PRIVATE_LISTS];
    uint64_t index; /* it has all that existed at this log index */
};

struct private_index {
    pthread_mutex_t lock;
    struct private_ids complete;
    struct private_ids draft;
    char after[sizeof(struct private_id) + 1]; /* how far the draft is; empty: there is none */
};

void private_index_init(struct private_index *index);
void private_index_finish(struct private_index *index);

/* Returns 0 if it has all channels as of the log index `needed`, from chat_private_index().
 * Errors: also ERR_BUSY (it has done a slice of the work; call it again). */
[[nodiscard]] int private_index_update(struct private_index *index, struct chat *chat,
                                       uint64_t needed);
/* As chat_list_private(). */
[[nodiscard]] int private_index_list(struct private_index *index, enum private_list list,
                                     struct bytes after, struct bytes prefix, size_t limit,
                                     struct buf *out);
/* Adds an id to an ascending list of private ids, unless it is there. */
void private_ids_insert(struct buf *ids, struct bytes id);

#endif
