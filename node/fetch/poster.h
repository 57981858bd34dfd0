/* An HTTP client for thousands of concurrent requests with small responses. It has no
 * thread: its owner calls poster_run(), and all other functions, from one thread. The cost of an
 * iteration depends on the active connections, not on those that hang.
 *
 * Connections are kept alive. Redirects are not followed. The environment's proxies apply, except
 * to loopback. The caller decides which URLs are allowed, with fetch_find_origin(). */
#ifndef RAFTOGRAM_FETCH_POSTER_H
#define RAFTOGRAM_FETCH_POSTER_H

#include "fetch/fetch.h"

#define POSTER_BODY_BYTES_MAX 1024

struct poster;
struct post;

/* `wake_fd` ends poster_run() while it is readable. The caller keeps its requests within
 * `connections_max`. Errors: ERR_NOMEM. */
[[nodiscard]] int poster_create(int wake_fd, size_t connections_max, struct poster **out);
/* Closes the connections. No request may be running. Accepts NULL. */
void poster_destroy(struct poster *poster);

/* Starts a request; `*out` is valid until `done` is called, from poster_run(). The response has
 * the first POSTER_BODY_BYTES_MAX of its body. The body is not read beyond response_bytes_max,
 * which includes the headers: that is no error. A response's `error` names nothing of the URL.
 * Errors: ERR_INVALID, ERR_IO (the node is isolated), ERR_NOMEM. */
[[nodiscard]] int poster_start(struct poster *poster, const struct fetch_request *request,
                               fetch_done_fn done, void *context, struct post **out);
/* Ends a request without calling `done`. */
void poster_cancel(struct poster *poster, struct post *post);
/* Waits for events, at most `timeout_ns`, and handles them. */
void poster_run(struct poster *poster, uint64_t timeout_ns);

#endif
