/* Decides how long a backup, a verification or a pruning rests between two pieces of work.
 *
 * It compares the commits that end during its work with those that end during its rests, and rests
 * just enough to keep the mean of all within RUN_SLOWDOWN_PERCENT of the latter. Work counts in
 * elapsed time and not in CPU time, because a transfer takes the network from Raft.
 *
 * The caller has the clock. */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_RUN_PACE_H
#define RAFTOGRAM_SERVICES_BACKUPS_RUN_PACE_H

#include "base/clock.h"

#include <stdint.h>

#define RUN_SLOWDOWN_PERCENT 50
/* Of the time worked. Without any rest, there would be nothing to compare with. */
#define RUN_REST_PERCENT_MIN 15
#define RUN_REST_PERCENT_MAX 200
/* In a shorter rest, many of the commits that end would have begun during the work. */
#define RUN_REST_NS_MIN (20 * NS_PER_MS)
#define RUN_REST_NS_MAX (100 * NS_PER_MS)
#define RUN_IDLE_NS (100 * NS_PER_MS) /* after so long without a commit, it does not rest */

struct commit_times {
    uint64_t count;
    uint64_t sum_ns;
};

struct run_pace {
    struct commit_times seen; /* all of the node's, at `seen_ns` */
    uint64_t seen_ns;
    struct commit_times working; /* these two: recent ones */
    struct commit_times resting;
    uint64_t busy_until_ns;
    uint64_t owed_ns;
};

/* `all`, here and below: the node's commits since its start. */
void run_pace_init(struct run_pace *pace, struct commit_times all, uint64_t now_ns);
/* Reports work since the last call. Returns how long to rest; 0: go on. */
[[nodiscard]] uint64_t run_pace_worked(struct run_pace *pace, struct commit_times all,
                                       uint64_t now_ns);
/* Reports the end of that rest. */
void run_pace_rested(struct run_pace *pace, struct commit_times all, uint64_t now_ns);

#endif
