/* Points in time, as people write them in flags. */
#ifndef RAFTOGRAM_CTL_MOMENT_H
#define RAFTOGRAM_CTL_MOMENT_H

#include <stdint.h>

/* Parses a date (2026-03-01), or a date with a time as in RFC 3339, where the seconds and the
 * offset may be left out. Without an offset it is UTC, as all times that raftogramctl prints.
 * Returns false for anything else. */
bool moment_parse(const char *text, int64_t *out_unix_ms);

#endif
