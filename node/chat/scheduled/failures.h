/* Why a scheduled message was not sent. Apply stores these texts, so they are part of the format.
 */
#ifndef RAFTOGRAM_CHAT_SCHEDULED_FAILURES_H
#define RAFTOGRAM_CHAT_SCHEDULED_FAILURES_H

#include "chat/scheduled/scheduled.h"

/* Returns the reason that a live send gets for this outcome; empty for COMMAND_OK. */
struct bytes scheduled_reason_of(enum command_outcome outcome);
/* Appends what its author is told. Before command format 13, that has the reason's code. */
void scheduled_append_notice(const struct scheduled *scheduled, struct bytes failure,
                             bool has_reason, struct buf *out);

struct scheduled_notice {
    bool is_reminder;
    struct bytes channel; /* with its "#", in the text; empty if it is not named */
    const char *words;    /* static, and a key of the catalogs */
};

/* Takes such a text apart, so that it can be translated. False if it is none. */
bool scheduled_parse_notice(struct bytes text, struct scheduled_notice *out);

#endif
