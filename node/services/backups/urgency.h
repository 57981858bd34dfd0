/* When a restriction (chat/restrictions/restrictions.h) calls for a backup: within a minute, but at
 * most once in five. The short wait lets one backup have all steps of an offboarding. */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_URGENCY_H
#define RAFTOGRAM_SERVICES_BACKUPS_URGENCY_H

#include <stdint.h>
#include <stdlib.h>

#define URGENCY_WAIT_MS 30000
#define URGENCY_PAUSE_MS 300000

/* Zeroed at first. The times are by the wall clock, since other nodes' backups count too. */
struct urgency {
    int64_t noticed_ms; /* a restriction that no backup has; 0: there is none */
    int64_t served_ms;  /* when the last such backup began */
};

static inline void urgency_note(struct urgency *urgency, bool has_restriction, int64_t now_ms)
{
    const int64_t noticed_ms = urgency->noticed_ms != 0 ? urgency->noticed_ms : now_ms;
    urgency->noticed_ms = has_restriction ? noticed_ms : 0;
}

/* `extra_ms` is the date of the newest extra backup in the series. A time that is far ahead comes
 * from a wrong clock, and puts nothing off. */
static inline bool urgency_is_due(const struct urgency *urgency, int64_t extra_ms, int64_t now_ms)
{
    return urgency->noticed_ms != 0 && llabs(now_ms - urgency->noticed_ms) >= URGENCY_WAIT_MS &&
           llabs(now_ms - urgency->served_ms) >= URGENCY_PAUSE_MS &&
           llabs(now_ms - extra_ms) >= URGENCY_PAUSE_MS;
}

#endif
