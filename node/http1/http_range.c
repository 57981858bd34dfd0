/* Reads Range and If-Range. */
#include "http_range.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define UNIT "bytes="

/* Takes the digits at `*at`. Returns false if there are none. A number saturates. */
static bool take_position(const char **at, const char *end, uint64_t *out)
{
    const char *first = *at;
    for (*out = 0; *at < end && isdigit((unsigned char)**at); ++*at) {
        *out = *out < UINT64_MAX / 10 ? *out * 10 + (uint64_t)(**at - '0') : UINT64_MAX;
    }
    return *at > first;
}

static int select_range(struct bytes value, uint64_t size, struct http_range *out)
{
    if (value.size < strlen(UNIT) || strncasecmp(value.data, UNIT, strlen(UNIT)) != 0) {
        return 200;
    }
    const char *at = (const char *)value.data + strlen(UNIT);
    const char *end = (const char *)value.data + value.size;
    uint64_t first;
    uint64_t last;
    bool has_first = take_position(&at, end, &first);
    if (at == end || *at != '-') {
        return 200;
    }
    at++;
    bool has_last = take_position(&at, end, &last);
    if (at != end || (!has_first && !has_last) || (has_last && last < first)) {
        return 200;
    }
    if (has_first ? first >= size : last == 0) {
        return 416;
    }
    if (size == 0) {
        return 200; /* Content-Range cannot describe a suffix of nothing */
    }
    if (has_first) {
        *out = (struct http_range){first, (has_last && last < size ? last + 1 : size) - first};
    } else if (last < size) {
        *out = (struct http_range){size - last, last};
    }
    return 206;
}

int http_range_select(const struct http_head *head, const char *etag, uint64_t size,
                      struct http_range *out)
{
    *out = (struct http_range){0, size};
    struct bytes value;
    struct bytes fields = head->fields;
    while (http_head_next_value(&fields, "if-range", &value)) {
        if (!bytes_equal(value, bytes_of_text(etag))) {
            return 200;
        }
    }
    struct bytes second;
    fields = head->fields;
    if (!http_head_next_value(&fields, "range", &value) ||
        http_head_next_value(&fields, "range", &second)) {
        return 200;
    }
    return select_range(value, size, out);
}
