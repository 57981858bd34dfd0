/* Slack's Web API (docs.slack.dev/apis/web-api), as the HTTP frontend sees it. Each method is a
 * chain of dispatch's calls on the connection's loop.
 *
 * Reading order: slack.c, call.h (how to write a method), methods/pins.c (a short one), place.h,
 * send.h, messages.h, socket/socket.h.
 *
 * A new method also needs a case in tests/integration/fairness/slack_cases.mjs, a row in
 * private_access.test.mjs and a line in the manual. node/manifest/ lists the scopes and events
 * that are served. */
#ifndef RAFTOGRAM_SLACK_SLACK_H
#define RAFTOGRAM_SLACK_SLACK_H

#include "common/session.h"
#include "http1/http1.h"

#define SLACK_PATH "/slack/"
#define SLACK_API_PATH SLACK_PATH "api/"
/* Of a body that comes without an Authorization header, so that its sender is not yet known. */
#define SLACK_FORM_BYTES_MAX (256u << 10)
#define SLACK_UNKNOWN_METHODS_MAX 64 /* names that are logged */

/* Zeroed, and shared by the loops of a port. */
struct slack_service {
    atomic_uint_fast64_t calls_total;
    atomic_uint_fast64_t errors_total;
    atomic_uint_fast64_t rate_limited_total;
    atomic_uint_fast64_t unknown_methods_total;
    atomic_uint unknown_methods[SLACK_UNKNOWN_METHODS_MAX]; /* hashes of names; 0: free */
};

struct slack_response {
    int http_status;
    uint32_t retry_after_s; /* 0: no such header */
    const char *scopes;     /* for x-oauth-scopes; NULL: no such header */
    bool is_last;           /* the connection must end */
    bool is_error;
    struct buf body; /* JSON */
};

/* Takes ownership of the body. */
typedef void slack_responder(struct client_session *session, struct slack_response response);

/* Serves a request for the method `name`, whose body `http` has read. It logs the caller in.
 * `respond` runs once, perhaps inside this call, unless the connection is lost.
 * Errors: ERR_NOMEM (it does not run). */
[[nodiscard]] int slack_serve(struct slack_service *service, struct client_session *session,
                              struct http1 *http, const char *base_url, const char *name,
                              slack_responder *respond);

/* A response that only says why a request was not served. `message` may be NULL. */
struct slack_response slack_refusal(int http_status, const char *error, const char *message);

#endif
