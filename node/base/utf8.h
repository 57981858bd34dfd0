/* Cuts, counts and repairs UTF-8. buf.h validates it. */
#ifndef RAFTOGRAM_BASE_UTF8_H
#define RAFTOGRAM_BASE_UTF8_H

#include "base/buf.h"

static inline bool utf8_is_continuation(uint8_t byte)
{
    return (byte & 0xc0) == 0x80;
}

/* Returns the size of the longest prefix that has at most `size_max` bytes and splits no
 * character. */
size_t utf8_fit(struct bytes text, size_t size_max);

/* Returns the number of code points in valid UTF-8. */
size_t utf8_count(struct bytes text);

/* Appends `text` with U+FFFD in place of each byte that is not part of a valid character. */
void utf8_append_repaired(struct buf *out, struct bytes text);

#endif
