/* The calendar of a repeating message. It reads the system's time zones, which apply may not.
 * Errors: ERR_NOT_FOUND (this node cannot read the zone), ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_SERVICES_SCHEDULED_REPEAT_H
#define RAFTOGRAM_SERVICES_SCHEDULED_REPEAT_H

#include "chat/scheduled/scheduled.h"

/* Sets the time_of_day_ms of a new series to the local time of its send_ms. */
[[nodiscard]] int repeat_set_time_of_day(struct scheduled *scheduled);
/* Finds the time that follows send_ms, leaving out those that are too late at `now_ms`. */
[[nodiscard]] int repeat_find_next(const struct scheduled *scheduled, uint64_t now_ms,
                                   uint64_t *out_ms);

#endif
