/* SCIM 2.0 (RFC 7643, 7644), as a translation to the methods of the service `provisioning`. The
 * HTTP frontend reads the body and checks the caller. Everything runs on the connection's loop.
 *
 * Reading order: scim.c (the steps of a request), attributes.c (what we keep), paths.c (the grammar
 * of paths and filters), query.c, changes.c (bodies, and their one write), resources.c, discovery.c
 * and errors.c. Only scim.c needs a node, so scim_fuzz.c runs the parsers alone. */
#ifndef RAFTOGRAM_SCIM_SCIM_H
#define RAFTOGRAM_SCIM_SCIM_H

#include "common/session.h"
#include "http1/http1.h"

#define SCIM_PATH "/scim/v2"

struct scim_response {
    int http_status;
    struct buf body;     /* JSON, or empty */
    struct buf location; /* of a new resource */
    const char *allow;   /* NULL, or the value of an Allow header */
    uint32_t retry_after_s;
};

/* Takes ownership of the response. */
typedef void scim_responder(struct client_session *session, struct scim_response response);

/* `path` is what follows SCIM_PATH, decoded. */
size_t scim_body_bytes_max(const char *path);

/* Serves the request whose body `http` has read. `base_url` ends with a slash. `respond` runs once,
 * perhaps inside this call, unless the connection is lost. Errors: ERR_NOMEM (it does not run). */
[[nodiscard]] int scim_serve(struct client_session *session, struct http1 *http,
                             const char *base_url, const char *path, scim_responder *respond);

/* Return the response to a request that does not get so far, and report it to the admins. */
struct scim_response scim_refuse(struct dispatch *dispatch, int http_status, const char *detail);
struct scim_response scim_refuse_caller(struct dispatch *dispatch,
                                        const struct dispatch_status *status);

#endif
