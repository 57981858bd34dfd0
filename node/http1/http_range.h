/* Range requests (RFC 9110, 14). Pure. */
#ifndef RAFTOGRAM_HTTP_HTTP_RANGE_H
#define RAFTOGRAM_HTTP_HTTP_RANGE_H

#include "http_head.h"

struct http_range {
    uint64_t offset;
    uint64_t length;
};

/* Returns the status of a GET or HEAD of `size` bytes with this strong tag, as Range and If-Range
 * decide: 200, 206 or 416. `out` is what to send. A malformed Range is ignored, and so is one with
 * several ranges. */
[[nodiscard]] int http_range_select(const struct http_head *head, const char *etag, uint64_t size,
                                    struct http_range *out);

#endif
