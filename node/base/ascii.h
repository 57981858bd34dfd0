/* Takes the text of protocols apart: headers, parameters and keywords. */
#ifndef RAFTOGRAM_BASE_ASCII_H
#define RAFTOGRAM_BASE_ASCII_H

#include "base/buf.h"

#include <ctype.h>
#include <strings.h>

/* Returns what follows the first `size` bytes, which is empty if there are no more. */
static inline struct bytes ascii_skip(struct bytes text, size_t size)
{
    size = size < text.size ? size : text.size;
    return size == 0 ? text : (struct bytes){(const char *)text.data + size, text.size - size};
}

/* Returns `text` without the spaces and tabs around it (RFC 9110, 5.6.3). */
static inline struct bytes ascii_trim(struct bytes text)
{
    while (text.size > 0 && isblank(*(const uint8_t *)text.data)) {
        text = ascii_skip(text, 1);
    }
    while (text.size > 0 && isblank(((const uint8_t *)text.data)[text.size - 1])) {
        text.size--;
    }
    return text;
}

/* Ignores case. */
static inline bool ascii_has_prefix(struct bytes text, const char *prefix)
{
    const size_t size = strlen(prefix);
    return size == 0 || (text.size >= size && strncasecmp(text.data, prefix, size) == 0);
}

/* Ignores case. */
static inline bool ascii_equal(struct bytes text, const char *word)
{
    return text.size == strlen(word) && ascii_has_prefix(text, word);
}

#endif
