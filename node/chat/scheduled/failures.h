/* Why a scheduled message was not sent. Apply stores these texts, so they are part of the format.
 */
#ifndef RAFTOGRAM_CHAT_SCHEDULED_FAILURES_H
#define RAFTOGRAM_CHAT_SCHEDULED_FAILURES_H

#include "chat/scheduled/scheduled.h"

/* Returns the reason that a live send gets for this outcome; empty for COMMAND_OK. */
struct bytes scheduled_reason_of(enum command_outcome outcome);
/* Appends what its author is told. */
void scheduled_append_notice(const struct scheduled *scheduled, struct bytes failure,
                             struct buf *out);

#endif
