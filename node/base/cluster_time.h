/* Log time for any thread. Credentials and other deadlines are dated by it, so they must also
 * expire by it: a node with a wrong clock would end every session, or accept expired ones. */
#ifndef RAFTOGRAM_BASE_CLUSTER_TIME_H
#define RAFTOGRAM_BASE_CLUSTER_TIME_H

#include "base/clock.h"

#define CLUSTER_TIME_TOLERANCE_MS 5000

/* Milliseconds since 1970. It is the wall clock if that is within the tolerance of log time, or if
 * none is set. */
int64_t cluster_time_ms(void);
/* Between the two, this thread reads the clocks only once. So a moment must be short. */
void cluster_time_begin_moment(void);
void cluster_time_end_moment(void);
/* The system's clocks, with that as wall time. */
const struct clock *cluster_time_clock(void);
/* Sets the log time of this moment; 0: none. */
void cluster_time_set(int64_t log_time_ms);
/* At the start. The time is then pending until it is set. */
void cluster_time_expect(void);
bool cluster_time_is_pending(void);

/* Sets what a later clock of another node shows now, while nothing decides between the two; 0:
 * there is none. */
void cluster_time_set_rival(int64_t wall_ms);
int64_t cluster_time_rival_ms(void);
/* True while the time is pending, or has such a rival. */
bool cluster_time_is_unconfirmed(void);
/* The later of cluster_time_ms() and that clock. A credential must be valid by it. */
int64_t cluster_time_latest_ms(void);
/* True if it is too early to tell a client that a credential with this expiry has ended. */
bool cluster_time_is_in_doubt(int64_t expires_ms);

#endif
