/* When a source's keys are fetched. Pure; times are monotonic. Zeroed: a fetch is due. */
#ifndef RAFTOGRAM_PROVIDER_SCHEDULE_H
#define RAFTOGRAM_PROVIDER_SCHEDULE_H

#include "base/clock.h"

#define SCHEDULE_INTERVAL_NS (3600 * NS_PER_S)
#define SCHEDULE_DEMAND_NS (10 * NS_PER_S) /* between two fetches that clients cause */
#define SCHEDULE_RETRY_MIN_NS (10 * NS_PER_S)
#define SCHEDULE_RETRY_MAX_NS (300 * NS_PER_S)

struct schedule {
    uint64_t due_ns;
    uint64_t next_demand_ns;
    uint64_t retry_ns; /* the last delay after a failure; 0 after a success */
};

/* Returns true, and makes a fetch due, if a client may cause one now. */
static inline bool schedule_demand(struct schedule *schedule, uint64_t now_ns)
{
    if (now_ns < schedule->next_demand_ns) {
        return false;
    }
    schedule->next_demand_ns = now_ns + SCHEDULE_DEMAND_NS;
    schedule->due_ns = 0;
    return true;
}

static inline void schedule_next(struct schedule *schedule, bool has_succeeded, uint64_t now_ns)
{
    uint64_t retry_ns = schedule->retry_ns == 0 ? SCHEDULE_RETRY_MIN_NS : 2 * schedule->retry_ns;
    retry_ns = retry_ns < SCHEDULE_RETRY_MAX_NS ? retry_ns : SCHEDULE_RETRY_MAX_NS;
    schedule->retry_ns = has_succeeded ? 0 : retry_ns;
    schedule->due_ns = now_ns + (has_succeeded ? SCHEDULE_INTERVAL_NS : retry_ns);
}

/* After schedule_next(): obeys a Retry-After, also for the fetches that clients cause. Logins may
 * depend on the next fetch, so the wait is no longer than that after any failure. */
static inline void schedule_defer(struct schedule *schedule, uint64_t wait_s, uint64_t now_ns)
{
    const uint64_t wait_ns =
        wait_s < SCHEDULE_RETRY_MAX_NS / NS_PER_S ? wait_s * NS_PER_S : SCHEDULE_RETRY_MAX_NS;
    const uint64_t until_ns = now_ns + wait_ns;
    schedule->due_ns = until_ns > schedule->due_ns ? until_ns : schedule->due_ns;
    schedule->next_demand_ns =
        until_ns > schedule->next_demand_ns ? until_ns : schedule->next_demand_ns;
}

#endif
