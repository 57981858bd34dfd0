/* Log time for any thread. Credentials and other deadlines are dated by it, so they must also
 * expire by it: a node with a wrong clock would end every session, or accept expired ones. */
#ifndef RAFTOGRAM_BASE_CLUSTER_TIME_H
#define RAFTOGRAM_BASE_CLUSTER_TIME_H

#include "base/clock.h"

#include <stdbool.h>

#define CLUSTER_TIME_TOLERANCE_MS 5000

/* Milliseconds since 1970. It is the wall clock if that is within the tolerance of log time, or if
 * none is set. */
int64_t cluster_time_ms(void);
/* The system's clocks, with that as wall time. */
const struct clock *cluster_time_clock(void);
/* Sets the log time of this moment; 0: none. */
void cluster_time_set(int64_t log_time_ms);
/* At the start. The time is then pending until it is set. */
void cluster_time_expect(void);
bool cluster_time_is_pending(void);

#endif
