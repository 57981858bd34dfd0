/* Cuts, counts and repairs UTF-8. */
#include "base/utf8.h"

size_t utf8_fit(struct bytes text, size_t size_max)
{
    if (text.size <= size_max) {
        return text.size;
    }
    const uint8_t *data = text.data;
    size_t size = size_max;
    while (size > 0 && utf8_is_continuation(data[size])) {
        size--;
    }
    return size;
}

size_t utf8_count(struct bytes text)
{
    const uint8_t *data = text.data;
    size_t count = 0;
    for (size_t at = 0; at < text.size; at++) {
        count += !utf8_is_continuation(data[at]);
    }
    return count;
}

void utf8_append_repaired(struct buf *out, struct bytes text)
{
    if (bytes_is_utf8(text)) {
        buf_append(out, text.data, text.size);
        return;
    }
    const uint8_t *data = text.data;
    for (size_t at = 0; at < text.size;) {
        const size_t size = bytes_utf8_character((struct bytes){data + at, text.size - at});
        if (size > 0) {
            buf_append(out, data + at, size);
            at += size;
        } else {
            buf_append_text(out, "\uFFFD");
            at++;
        }
    }
}
