/* Decides which searches run. Each has its own thread, and they share a few slots round robin, so a
 * slow search delays another by a time slice and not by its whole duration. */
#ifndef RAFTOGRAM_SEARCH_SCHEDULER_H
#define RAFTOGRAM_SEARCH_SCHEDULER_H

#include "base/list.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#define SCHEDULER_SLOTS 8
/* The oldest active searches keep their slots. If all took turns, none might meet its deadline. */
#define SCHEDULER_OLDEST_KEPT 4
/* While so many searches are active, only a client with no active search gets one. */
#define SCHEDULER_SHARED_MAX 3

struct scheduler {
    pthread_mutex_t lock;
    struct list deferred; /* waiting for an earlier search of their client */
    struct list active;   /* running or ready; the ready ones in the order in which they run */
    size_t active_count;
    size_t running_count;
    uint64_t activation_count;
    uint64_t slice_ns;
};

struct scheduler_entry {
    const void *client; /* may be NULL */
    uint64_t deadline_ns;
    const atomic_bool *is_abandoned; /* once true, the deadline counts as passed; may be NULL */
    /* Set by the scheduler. */
    enum { SCHEDULER_DEFERRED, SCHEDULER_READY, SCHEDULER_RUNNING } state;
    struct list link;
    pthread_cond_t granted;
    uint64_t activation; /* lower is older */
    uint64_t slice_end_ns;
};

void scheduler_init(struct scheduler *scheduler);
void scheduler_finish(struct scheduler *scheduler);

/* Waits for a slot. Call scheduler_leave() in every case. Errors: ERR_TIMEOUT. */
[[nodiscard]] int scheduler_enter(struct scheduler *scheduler, struct scheduler_entry *entry);
/* True if the entry keeps its slot until it leaves. */
bool scheduler_is_among_oldest(struct scheduler *scheduler, const struct scheduler_entry *entry);
/* Once the slice has ended, lets the ready searches go first, unless this one is among the oldest.
 * Errors: ERR_TIMEOUT (the entry must leave). */
[[nodiscard]] int scheduler_yield(struct scheduler *scheduler, struct scheduler_entry *entry,
                                  uint64_t now_ns);
void scheduler_leave(struct scheduler *scheduler, struct scheduler_entry *entry);

#endif
