/* Durations as people write them, in the configuration and in flags. */
#ifndef RAFTOGRAM_BASE_DURATION_H
#define RAFTOGRAM_BASE_DURATION_H

#include <stdint.h>

/* Parses whole numbers with the units d (24 hours), h, m, s and ms, largest unit first and each at
 * most once: 150ms, 7d, 1h30m. A bare number is an error.
 * Errors: ERR_INVALID, also on overflow. */
[[nodiscard]] int duration_parse(const char *text, uint64_t *out_ns);

#endif
