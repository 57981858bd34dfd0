/* Counts codes that are off by the same time, and warns of the clock. */
#include "services/accounts/code_drift.h"

#include "base/clock.h"
#include "base/log.h"
#include "chat/second_factor/totp.h"

#include <stdlib.h>

#define CODES_MIN 3
#define FORGOTTEN_NS (3600 * NS_PER_S)

static bool is_forgotten(const struct code_drift *drift)
{
    return clock_monotonic_ns(clock_system()) - drift->last_ns > FORGOTTEN_NS;
}

static unsigned long long seconds_of(int64_t steps)
{
    return (unsigned long long)llabs(steps) * TOTP_STEP_MS / 1000;
}

static void warn(void *context, struct buf *lines)
{
    struct code_drift *drift = context;
    pthread_mutex_lock(&drift->lock);
    if (drift->count >= CODES_MIN && !is_forgotten(drift)) {
        buf_printf(lines,
                   "CLOCK may be %llu s %s, by the codes of second factors: check the time "
                   "synchronization\n",
                   seconds_of(drift->steps), drift->steps > 0 ? "behind" : "ahead");
    }
    pthread_mutex_unlock(&drift->lock);
}

static void read_nothing(void *context, void *figures)
{
    (void)context;
    (void)figures;
}

void code_drift_init(struct code_drift *drift)
{
    *drift = (struct code_drift){.source = {.read = read_nothing, .warn = warn, .context = drift}};
    pthread_mutex_init(&drift->lock, NULL);
}

void code_drift_finish(struct code_drift *drift)
{
    pthread_mutex_destroy(&drift->lock);
}

void code_drift_note(struct code_drift *drift, int64_t steps)
{
    pthread_mutex_lock(&drift->lock);
    const bool is_alike = llabs(steps - drift->steps) <= 2 && !is_forgotten(drift);
    drift->count = is_alike ? drift->count + 1 : 1;
    drift->steps = steps;
    drift->last_ns = clock_monotonic_ns(clock_system());
    const bool is_new = drift->count == CODES_MIN;
    pthread_mutex_unlock(&drift->lock);
    if (is_new) {
        log_warn("accounts",
                 "codes of second factors are right for another time: check this node's clock",
                 LOG_STR("event", "clock_differs_from_codes"),
                 LOG_U64(steps > 0 ? "behind_s" : "ahead_s", seconds_of(steps)));
    }
}

void code_drift_clear(struct code_drift *drift)
{
    pthread_mutex_lock(&drift->lock);
    drift->count = 0;
    pthread_mutex_unlock(&drift->lock);
}
