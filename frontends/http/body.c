/* Accounts and unpacks the bodies of requests. */
#include "body.h"

#include "base/gzip.h"
#include "http_internal.h"

#include <stdio.h>

#define PROBE_BODY_BYTES 256u /* always fits, for Cluster.Status */

bool body_charge(struct session *session)
{
    size_t bytes = session->wire.filter.content.capacity;
    if (bytes <= session->body_bytes) {
        return true;
    }
    size_t more = bytes - session->body_bytes;
    if (bytes <= PROBE_BODY_BYTES) {
        memory_take_over(session->frontend, more);
        session->frontend->arriving_bytes[MEMORY_BODIES] += more;
    } else if (!memory_take_arriving(session->frontend, MEMORY_BODIES, session->body_bytes, more)) {
        return false;
    }
    session->body_bytes = bytes;
    return true;
}

void body_drop(struct session *session)
{
    http_filter_drop_content(&session->wire.filter);
    memory_give_arriving(session->frontend, MEMORY_BODIES, session->body_bytes);
    session->body_bytes = 0;
}

int body_unpack(const struct session *session, struct bytes packed, struct buf *out)
{
    buf_init(out, session->frontend->options.max_frame_bytes);
    return gzip_inflate(packed, out);
}

const char *body_too_large_text(struct http_frontend *frontend)
{
    snprintf(frontend->too_large_text, sizeof(frontend->too_large_text),
             "too large: limits.max_payload_bytes is %u, and limits.max_frame_bytes is %u for a "
             "whole request",
             frontend->options.max_payload_bytes, frontend->options.max_frame_bytes);
    return frontend->too_large_text;
}
