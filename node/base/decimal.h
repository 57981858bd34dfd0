/* Reads decimal numbers. strtoull() also takes white space and signs, and needs a NUL. */
#ifndef RAFTOGRAM_BASE_DECIMAL_H
#define RAFTOGRAM_BASE_DECIMAL_H

#include "base/buf.h"

/* False unless `text` is one or more digits, and their value is at most `max`. */
static inline bool decimal_parse(struct bytes text, uint64_t max, uint64_t *out)
{
    const uint8_t *data = text.data;
    uint64_t value = 0;
    for (size_t at = 0; at < text.size; at++) {
        const uint64_t digit = (uint64_t)(data[at] - '0');
        if (digit > 9 || digit > max || value > (max - digit) / 10) {
            return false;
        }
        value = value * 10 + digit;
    }
    if (text.size > 0) {
        *out = value;
    }
    return text.size > 0;
}

#endif
