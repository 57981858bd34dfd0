/* The intervals of polls, and a token bucket for those of Status. */
#include "services/backups/polls.h"

#include "base/clock.h"

#define INTERVAL_NS_MIN (500 * NS_PER_MS)
#define DIR_NS (2 * NS_PER_S)
#define BUCKET_BUSY_NS (10 * NS_PER_S)
#define BUCKET_IDLE_NS (180 * NS_PER_S)
#define BUCKET_EXTRA_NS (600 * NS_PER_S)
#define EXTRA_BURST 100

static uint64_t interval_ns_of(uint64_t every_ns, uint64_t most_ns)
{
    return every_ns / 2 < most_ns ? every_ns / 2 : most_ns;
}

struct polls polls_of(uint64_t every_ns, bool is_bucket)
{
    return (struct polls){
        .busy_ns = interval_ns_of(every_ns, is_bucket ? BUCKET_BUSY_NS : DIR_NS),
        .idle_ns = interval_ns_of(every_ns, is_bucket ? BUCKET_IDLE_NS : DIR_NS),
        .extra_ns = is_bucket ? BUCKET_EXTRA_NS : 0,
    };
}

bool polls_allow_extra(const struct polls *polls, uint64_t now_ns)
{
    return polls->repaid_ns <= now_ns + EXTRA_BURST * polls->extra_ns;
}

bool polls_is_due(const struct polls *polls, bool is_idle, bool is_wanted, uint64_t now_ns)
{
    const uint64_t regular_ns = is_idle ? polls->idle_ns : polls->busy_ns;
    const bool is_extra = is_wanted && polls_allow_extra(polls, now_ns);
    return polls->last_ns == 0 ||
           now_ns >= polls->last_ns + (is_extra ? INTERVAL_NS_MIN : regular_ns);
}

void polls_count(struct polls *polls, bool is_wanted, uint64_t now_ns)
{
    polls->last_ns = now_ns;
    if (is_wanted && polls_allow_extra(polls, now_ns)) {
        polls->repaid_ns =
            (polls->repaid_ns > now_ns ? polls->repaid_ns : now_ns) + polls->extra_ns;
    }
}
