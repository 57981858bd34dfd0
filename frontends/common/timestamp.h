/* Times as RFC 3339 has them, in UTC and with milliseconds: 2026-01-31T23:59:59.123Z. */
#ifndef RAFTOGRAM_COMMON_TIMESTAMP_H
#define RAFTOGRAM_COMMON_TIMESTAMP_H

#include "base/buf.h"

#define TIMESTAMP_SIZE 25

/* Clamps to the years 1970 to 9999. Returns `out`. */
const char *timestamp_format(int64_t unix_ms, char out[TIMESTAMP_SIZE]);
/* Accepts exactly that form. A time before 1970 is negative. */
[[nodiscard]] bool timestamp_parse(const char *text, int64_t *unix_ms);

#endif
