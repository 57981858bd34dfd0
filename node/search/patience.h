/* When a search gives up: at a deadline, or once its client has gone. */
#ifndef RAFTOGRAM_SEARCH_PATIENCE_H
#define RAFTOGRAM_SEARCH_PATIENCE_H

#include "base/clock.h"
#include "base/thread.h"

#include <stdatomic.h>

/* The flag is polled, so whoever sets it needs no reference to the search. */
#define PATIENCE_POLL_NS (100 * NS_PER_MS)

/* Accepts NULL. */
static inline bool patience_is_abandoned(const atomic_bool *is_abandoned)
{
    return is_abandoned != NULL && atomic_load(is_abandoned);
}

/* As thread_wait_until(), and also false once `*is_abandoned` is set. May return true without a
 * signal. */
static inline bool patience_wait(pthread_cond_t *condition, pthread_mutex_t *lock,
                                 uint64_t until_ns, const atomic_bool *is_abandoned)
{
    if (patience_is_abandoned(is_abandoned)) {
        return false;
    }
    const uint64_t poll_ns = clock_monotonic_ns(clock_system()) + PATIENCE_POLL_NS;
    if (is_abandoned == NULL || until_ns <= poll_ns) {
        return thread_wait_until(condition, lock, until_ns);
    }
    (void)thread_wait_until(condition, lock, poll_ns);
    return true;
}

#endif
