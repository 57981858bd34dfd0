/* The filters of a search that depend on a message's thread, and on who takes part in it. They are
 * not in the index, because a later reply changes them. Replies that the caller may not read do not
 * count. */
#ifndef RAFTOGRAM_SEARCH_THREADS_H
#define RAFTOGRAM_SEARCH_THREADS_H

#include "search/channel_views.h"

#define THREADS_CACHED 64

/* For one search. The caller sets the first two members, and zeroes the rest. */
struct threads {
    struct chat *chat;
    const struct search_request *request;
    struct thread_facts {
        const struct view *view;
        uint64_t root; /* 0: these are about the channel */
        bool has_replies;
        bool has_person;
    } cache[THREADS_CACHED];
};

/* Checks the request's in_thread and with_user_id. Adds what it has read to `*cost_bytes`, but
 * not a message that passes, which the caller goes on to read with its edits.
 * Errors: ERR_NOT_FOUND (the message does not pass), ERR_NOMEM, those of the store. */
[[nodiscard]] int threads_check(struct threads *threads, const struct view *view, uint64_t sequence,
                                size_t *cost_bytes);

#endif
