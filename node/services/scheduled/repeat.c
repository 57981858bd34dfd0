/* Finds the times of a series. A "wall" time is what the zone's clocks show, counted as if it were
 * UTC. Each time follows from the stored time of day, so a change of the clocks leaves no drift. */
#include "services/scheduled/repeat.h"

#include "base/errors.h"
#include "services/notices/notices.h"

#include <time.h>

static constexpr int64_t DAY_MS = SCHEDULED_DAY_MS;

static int find_offset(struct bytes zone, int64_t unix_ms, int64_t *out_ms)
{
    int32_t offset_s;
    const int rc = zone_find_offset(zone, unix_ms / 1000, &offset_s);
    if (rc != 0) {
        return rc == ERR_CORRUPT ? ERR_NOT_FOUND : rc;
    }
    *out_ms = (int64_t)offset_s * 1000;
    return 0;
}

int repeat_set_time_of_day(struct scheduled *scheduled)
{
    int64_t offset_ms;
    const int rc = find_offset(scheduled->time_zone, (int64_t)scheduled->send_ms, &offset_ms);
    if (rc == 0) {
        scheduled->time_of_day_ms = (scheduled->send_ms + (uint64_t)offset_ms) % SCHEDULED_DAY_MS;
    }
    return rc;
}

/* RFC 5545 3.3.5: a time that occurs twice is the first, and one that the clocks skip moves forward
 * by the gap. Both have the offset from before the change. */
static int find_instant(struct bytes zone, int64_t wall_ms, int64_t *out_ms)
{
    int64_t before_ms;
    int64_t after_ms;
    int64_t actual_ms;
    int rc = find_offset(zone, wall_ms - DAY_MS, &before_ms);
    if (rc == 0) {
        rc = find_offset(zone, wall_ms - before_ms, &after_ms);
    }
    if (rc == 0) {
        rc = find_offset(zone, wall_ms - after_ms, &actual_ms);
    }
    if (rc == 0) {
        *out_ms = wall_ms - (actual_ms == after_ms ? after_ms : before_ms);
    }
    return rc;
}

static struct tm date_of(int64_t wall_ms)
{
    struct tm date = {0};
    (void)gmtime_r(&(time_t){wall_ms / 1000}, &date);
    return date;
}

static bool is_on_its_day(const struct scheduled *scheduled, int64_t wall_ms)
{
    const struct tm date = date_of(wall_ms);
    const uint64_t day = (uint64_t)date.tm_mday;
    if (scheduled->day_of_month == 0) {
        return (scheduled->weekdays >> (date.tm_wday + 6) % 7 & 1) != 0;
    }
    const bool is_last = date_of(wall_ms + DAY_MS).tm_mday == 1;
    return day == scheduled->day_of_month || (is_last && day < scheduled->day_of_month);
}

int repeat_find_next(const struct scheduled *scheduled, uint64_t now_ms, uint64_t *out_ms)
{
    const int64_t earliest_ms = (int64_t)scheduled_next_ms_min(scheduled, now_ms);
    /* No zone is a whole day behind UTC. A valid series has a day in every month. */
    int64_t wall_ms = (earliest_ms / DAY_MS - 1) * DAY_MS + (int64_t)scheduled->time_of_day_ms;
    for (;; wall_ms += DAY_MS) {
        int64_t unix_ms;
        if (!is_on_its_day(scheduled, wall_ms)) {
            continue;
        }
        const int rc = find_instant(scheduled->time_zone, wall_ms, &unix_ms);
        if (rc != 0) {
            return rc;
        }
        if (unix_ms >= earliest_ms) {
            *out_ms = (uint64_t)unix_ms;
            return 0;
        }
    }
}
