/* The rests of a backup. */
#include "services/backups/run_pace.h"

#include <sys/param.h>

constexpr uint64_t RECENT_COMMITS = 256; /* beyond these, the earlier ones count half */

void run_pace_init(struct run_pace *pace, struct commit_times all, uint64_t now_ns)
{
    *pace = (struct run_pace){.seen = all, .seen_ns = now_ns};
}

static void add_commits(struct run_pace *pace, struct commit_times *recent, struct commit_times all,
                        uint64_t now_ns)
{
    if (all.count != pace->seen.count) {
        if (recent->count > RECENT_COMMITS) {
            *recent = (struct commit_times){recent->count / 2, recent->sum_ns / 2};
        }
        recent->count += all.count - pace->seen.count;
        recent->sum_ns += all.sum_ns - pace->seen.sum_ns;
        pace->seen = all;
        pace->busy_until_ns = now_ns + RUN_IDLE_NS;
    }
    pace->seen_ns = now_ns;
}

static uint64_t rest_percent(const struct run_pace *pace)
{
    if (pace->working.count == 0 || pace->resting.count == 0) {
        return RUN_REST_PERCENT_MAX;
    }
    const uint64_t working_ns = pace->working.sum_ns / pace->working.count;
    const uint64_t resting_ns = pace->resting.sum_ns / pace->resting.count;
    const uint64_t allowed_ns = 1 + resting_ns * RUN_SLOWDOWN_PERCENT / 100;
    /* A commit during a rest makes up for `allowed_ns` of the excess of one during work. */
    const uint64_t excess_ns = working_ns - MIN(working_ns, resting_ns + allowed_ns);
    const uint64_t percent = 100 * excess_ns / allowed_ns;
    return MIN(MAX(percent, RUN_REST_PERCENT_MIN), RUN_REST_PERCENT_MAX);
}

uint64_t run_pace_worked(struct run_pace *pace, struct commit_times all, uint64_t now_ns)
{
    const uint64_t worked_ns = now_ns - pace->seen_ns;
    add_commits(pace, &pace->working, all, now_ns);
    if (now_ns >= pace->busy_until_ns) {
        return 0;
    }
    pace->owed_ns += worked_ns * rest_percent(pace) / 100;
    return pace->owed_ns < RUN_REST_NS_MIN ? 0 : MIN(pace->owed_ns, RUN_REST_NS_MAX);
}

void run_pace_rested(struct run_pace *pace, struct commit_times all, uint64_t now_ns)
{
    add_commits(pace, &pace->resting, all, now_ns);
    pace->owed_ns = 0;
}
