/* The query of an event stream, a line end, then a Last-Event-ID, of any bytes: what is accepted
 * makes an id that brings the same cursor back. */
#include "../../frontends/http/events/cursor.c"
#include "../../node/http1/http_head.c"

#include "base/check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
    size_t query_size = end != NULL ? (size_t)(end - data) : size;
    struct bytes query = {data, query_size};
    struct cursor cursor;
    const char *fault = NULL;
    int rc = cursor_parse(query, &cursor, &fault);
    if (rc == 0 && end != NULL) {
        rc = cursor_resume(&cursor, (struct bytes){end + 1, size - query_size - 1}, &fault);
    }
    CHECK((rc == ERR_INVALID) == (fault != NULL));
    if (rc == 0) {
        struct buf id = {0};
        struct buf again = {0};
        struct cursor resumed;
        if (cursor.cluster_id[0] == '\0') {
            memset(cursor.cluster_id, 'a', CLUSTER_ID_HEX_BYTES);
        }
        cursor_append(&cursor, &id);
        CHECK(id.size <= CURSOR_BYTES_MAX);
        CHECK(cursor_parse(query, &resumed, &fault) == 0);
        CHECK(cursor_resume(&resumed, buf_bytes(&id), &fault) == 0);
        cursor_append(&resumed, &again);
        CHECK(bytes_equal(buf_bytes(&id), buf_bytes(&again)));
        cursor_finish(&resumed);
        buf_finish(&id);
        buf_finish(&again);
    }
    cursor_finish(&cursor);
    return 0;
}
