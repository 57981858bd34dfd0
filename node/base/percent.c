/* Percent-encoding. */
#include "base/percent.h"

#include "base/hex.h"

#include <ctype.h>

void percent_append(struct buf *out, struct bytes text)
{
    const uint8_t *data = text.data;
    for (size_t at = 0; at < text.size; at++) {
        if (isalnum(data[at]) || (data[at] != '\0' && strchr("-._~", data[at]) != NULL)) {
            buf_append_byte(out, data[at]);
        } else {
            percent_append_escape(out, data[at]);
        }
    }
}

void percent_append_escape(struct buf *out, uint8_t byte)
{
    static const char digits[] = "0123456789ABCDEF"; /* printf is too slow for a megabyte */
    const char escape[PERCENT_ESCAPE_BYTES] = {'%', digits[byte >> 4], digits[byte & 15]};
    buf_append(out, escape, sizeof(escape));
}

int percent_escape_at(struct bytes text, size_t offset)
{
    const uint8_t *data = text.data;
    if (offset + PERCENT_ESCAPE_BYTES > text.size || data[offset] != '%') {
        return -1;
    }
    return hex_byte(data + offset + 1);
}
