/* The body of a request that is read before the request is served: its memory, and its contents.
 * The filter gathers it (http_filter.h). Everything runs on the service thread. */
#ifndef RAFTOGRAM_HTTP_BODY_H
#define RAFTOGRAM_HTTP_BODY_H

#include "base/buf.h"

#include <stdbool.h>

struct http_frontend;
struct session;

/* Takes what the body has grown by from the budget. False: there is none left. */
bool body_charge(struct session *session);
/* Frees the body. */
void body_drop(struct session *session);
/* Decompresses a message within the bounds of bodies. Errors: ERR_CORRUPT, ERR_FULL, ERR_NOMEM. */
int body_unpack(const struct session *session, struct bytes packed, struct buf *out);
/* Returns the error for a body or a WebSocket message over limits.max_frame_bytes. It fits a close
 * frame, and lives as long as the frontend. */
const char *body_too_large_text(struct http_frontend *frontend);

#endif
