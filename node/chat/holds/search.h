/* The leader's search for the conversations that a hold's people had before it. One pass over all
 * channels serves as many holds as fit. A new leader begins the pass again. */
#ifndef RAFTOGRAM_CHAT_HOLDS_SEARCH_H
#define RAFTOGRAM_CHAT_HOLDS_SEARCH_H

#include "chat/holds/participation.h"

/* It owns no memory. */
struct hold_search {
    bool is_in_pass; /* false: the next step begins one */
    uint64_t as_of;
    size_t hold_ids_size;
    char hold_ids[COVERAGE_HOLDS_BYTES_MAX]; /* a list */
    struct channel_info channel;
    struct participation_scan scan;
    struct participants people;
};

/* Reads for one step, and appends a command if it has found anything. That must be applied before
 * the next step, or else the pass must begin again.
 * Errors: ERR_NOT_FOUND (all holds are complete), those of the store. */
[[nodiscard]] int hold_search_step(struct chat *chat, struct hold_search *search,
                                   struct buf *command);

#endif
