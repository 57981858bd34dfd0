/* Lists who has joined a public channel, ascending by id. Ids whose first
 * ATTENTION_INDEXED_ID_BYTES are equal have a fixed order of their own. Any thread.
 *
 * Until the backfill (upkeep.h) has ended, the index lacks some joins. The accounts are then
 * searched too, in slices. A join without an account that the index lacks cannot be listed, unless
 * it is the creator's. */
#ifndef RAFTOGRAM_CHAT_JOINED_READERS_H
#define RAFTOGRAM_CHAT_JOINED_READERS_H

#include "chat/attention/attention_queries.h"

#define JOINED_READERS_SLICE 1000 /* accounts */

struct joined_readers {
    uint64_t life;
    struct bytes after; /* an id; empty: from the start */
    size_t limit;

    /* The results, and zero at first. */
    struct buf ids; /* a list (account.h) of at most `limit` */
    size_t count;
    bool is_paused;
    /* Private. */
    char searched[ACCOUNT_ID_BYTES_MAX + 1]; /* the last account */
};

/* Runs one slice. Call it again while `is_paused`, and finish `ids` in every case.
 * Errors: those of the store. */
[[nodiscard]] int joined_readers_load(struct chat *chat, struct joined_readers *list);

#endif
