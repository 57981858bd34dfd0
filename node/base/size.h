/* Sizes as people write them, in the configuration and in flags. */
#ifndef RAFTOGRAM_BASE_SIZE_H
#define RAFTOGRAM_BASE_SIZE_H

#include <stdint.h>

#define SIZE_TEXT_BYTES 24

/* Parses a whole number of bytes, or of KiB, MiB, GiB or TiB: 1000000, 64KiB.
 * Errors: ERR_INVALID, also on overflow. */
[[nodiscard]] int size_parse(const char *text, uint64_t *out_bytes);
/* Uses the largest unit that divides the size. */
void size_format(uint64_t size_bytes, char out[SIZE_TEXT_BYTES]);

#endif
