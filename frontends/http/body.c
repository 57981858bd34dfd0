/* Accounts and unpacks the bodies of requests. */
#include "body.h"

#include "base/gzip.h"
#include "http_internal.h"

/* A body comes before its credential is verified. So large ones share a part of the memory. */
#define BODIES_PART 4
#define SMALL_BODY_BYTES (16u << 10)
#define PROBE_BODY_BYTES 256u /* always fits, for Cluster.Status */

bool body_charge(struct session *session)
{
    size_t bytes = session->wire.filter.content.capacity;
    if (bytes <= session->body_bytes) {
        return true;
    }
    size_t others = session->frontend->bodies_bytes - session->body_bytes;
    if (bytes > SMALL_BODY_BYTES &&
        others >= memory_part(session->frontend, BODIES_PART, SIZE_MAX)) {
        return false;
    }
    if (bytes <= PROBE_BODY_BYTES) {
        memory_take_over(session->frontend, bytes - session->body_bytes);
    } else if (!memory_take(session->frontend, bytes - session->body_bytes)) {
        memory_note_want(session->frontend);
        return false;
    }
    session->frontend->bodies_bytes = others + bytes;
    session->body_bytes = bytes;
    return true;
}

void body_drop(struct session *session)
{
    http_filter_drop_content(&session->wire.filter);
    memory_give(session->frontend, session->body_bytes);
    session->frontend->bodies_bytes -= session->body_bytes;
    session->body_bytes = 0;
}

int body_unpack(const struct session *session, struct bytes packed, struct buf *out)
{
    buf_init(out, session->frontend->options.max_frame_bytes);
    return gzip_inflate(packed, out);
}
