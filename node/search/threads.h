/* The filters of a search that depend on a message's thread, and on who takes part in it. They are
 * not in the index, because a later reply changes them. Replies that the caller may not read do not
 * count. A person takes part by a message that a search can find, so not by a deleted one.
 *
 * To check every message would cost the most for a person who has written the least. So a search
 * can instead *list* the threads of that person's messages, which the index knows. */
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
    struct buf roots;    /* of the threads that are to be listed */
    struct buf messages; /* of the listed threads, sorted */
    size_t listed_root_count;
    bool is_listed;
};

/* Checks the request's in_thread and with_user_id. Adds what it has read to `*cost_bytes`, but
 * not a message that passes, which the caller goes on to read with its edits.
 * Errors: ERR_NOT_FOUND (the message does not pass), ERR_NOMEM, those of the store. */
[[nodiscard]] int threads_check(struct threads *threads, const struct view *view, uint64_t sequence,
                                size_t *cost_bytes);

/* Notes the thread of a message of with_user_id. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int threads_note(struct threads *threads, const struct view *view, uint64_t sequence,
                               size_t *cost_bytes);
/* Lists the next noted thread, or sets is_listed. All of that person's must have been noted.
 * Errors: ERR_FULL (they are too long), ERR_NOMEM, those of the store. */
[[nodiscard]] int threads_list_next(struct threads *threads, size_t *cost_bytes);
/* False if the list rules the message out. */
bool threads_may_pass(const struct threads *threads, const struct view *view, uint64_t sequence);
/* Appends a term for each channel of the listed threads, and for each direct channel in `readable`
 * that has the person. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int threads_add_channel_terms(struct threads *threads, const struct view *readable,
                                            struct buf *out);
void threads_finish(struct threads *threads);

#endif
