/* Log time is kept relative to the boot clock, so a step of the wall clock never shows in it. */
#include "base/cluster_time.h"

#include <stdatomic.h>
#include <stdlib.h>

static _Atomic int64_t booted_ms;       /* 0: unknown */
static _Atomic int64_t rival_booted_ms; /* 0: none */
static atomic_bool is_pending;
static _Thread_local struct {
    bool has_begun;
    int64_t ms; /* 0: not read yet */
} moment;

static int64_t boot_ms(void)
{
    return (int64_t)(clock_boot_ns(clock_system()) / NS_PER_MS);
}

static int64_t read_ms(void)
{
    const int64_t wall_ms = clock_wall_ms(clock_system());
    const int64_t base_ms = atomic_load_explicit(&booted_ms, memory_order_relaxed);
    const int64_t log_time_ms = base_ms != 0 ? base_ms + boot_ms() : wall_ms;
    if (llabs(log_time_ms - wall_ms) <= CLUSTER_TIME_TOLERANCE_MS) {
        return wall_ms;
    }
    /* A pending time is only a lower bound, and the clock may have been corrected since. */
    return wall_ms > log_time_ms && cluster_time_is_pending() ? wall_ms : log_time_ms;
}

int64_t cluster_time_ms(void)
{
    if (moment.ms != 0) {
        return moment.ms;
    }
    const int64_t now_ms = read_ms();
    moment.ms = moment.has_begun ? now_ms : 0;
    return now_ms;
}

void cluster_time_begin_moment(void)
{
    moment.has_begun = true;
}

void cluster_time_end_moment(void)
{
    moment.has_begun = false;
    moment.ms = 0;
}

static uint64_t read_monotonic_ns(const struct clock *clock)
{
    return clock_monotonic_ns(clock_system());
}

static int64_t read_wall_ms(const struct clock *clock)
{
    return cluster_time_ms();
}

static uint64_t read_boot_ns(const struct clock *clock)
{
    return clock_boot_ns(clock_system());
}

const struct clock *cluster_time_clock(void)
{
    static const struct clock clock = {read_monotonic_ns, read_wall_ms, read_boot_ns};
    return &clock;
}

void cluster_time_set(int64_t log_time_ms)
{
    atomic_store_explicit(&booted_ms, log_time_ms != 0 ? log_time_ms - boot_ms() : 0,
                          memory_order_relaxed);
    atomic_store(&is_pending, false);
}

void cluster_time_expect(void)
{
    atomic_store(&is_pending, true);
}

bool cluster_time_is_pending(void)
{
    return atomic_load(&is_pending);
}

void cluster_time_set_rival(int64_t wall_ms)
{
    atomic_store(&rival_booted_ms, wall_ms != 0 ? wall_ms - boot_ms() : 0);
}

int64_t cluster_time_rival_ms(void)
{
    const int64_t base_ms = atomic_load(&rival_booted_ms);
    return base_ms != 0 ? base_ms + boot_ms() : 0;
}

bool cluster_time_is_unconfirmed(void)
{
    return cluster_time_is_pending() || cluster_time_rival_ms() != 0;
}

int64_t cluster_time_latest_ms(void)
{
    const int64_t now_ms = cluster_time_ms();
    const int64_t rival_ms = cluster_time_rival_ms();
    return rival_ms > now_ms ? rival_ms : now_ms;
}

bool cluster_time_is_in_doubt(int64_t expires_ms)
{
    return cluster_time_is_pending() ||
           (expires_ms > cluster_time_ms() && expires_ms <= cluster_time_latest_ms());
}
