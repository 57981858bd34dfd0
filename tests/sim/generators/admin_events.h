/* Stands in for dispatch, which says what is an admin event. */
#ifndef RAFTOGRAM_TESTS_SIM_ADMIN_EVENTS_H
#define RAFTOGRAM_TESTS_SIM_ADMIN_EVENTS_H

#include "base/buf.h"

/* Appends the event of a team's command, if it has one. */
void team_describe_event(struct bytes command, struct buf *out);

#endif
