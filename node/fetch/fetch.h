/* The node's HTTPS client, on libcurl. Any thread may call.
 *
 * All requests run concurrently on one thread, which starts with the first request. There is no
 * queue: a request beyond FETCH_REQUESTS_MAX is refused, so a module whose requests clients can
 * cause needs a lower limit of its own. Redirects are not followed. Plain HTTP is for loopback
 * only. The environment's https_proxy and no_proxy apply, except to loopback. */
#ifndef RAFTOGRAM_FETCH_FETCH_H
#define RAFTOGRAM_FETCH_FETCH_H

#include "base/address.h"
#include "base/buf.h"

#define FETCH_REQUESTS_MAX 64
#define FETCH_HEADERS_MAX 8
#define FETCH_URL_BYTES_MAX 2048
#define FETCH_ORIGIN_BYTES_MAX (ADDRESS_BYTES_MAX + sizeof("https://[]"))

struct fetch;

/* Only read during fetch_start(). */
struct fetch_request {
    const char *url;
    const char *headers[FETCH_HEADERS_MAX]; /* "Name: value", up to the first NULL */
    struct bytes body;                      /* data NULL: GET; otherwise POST */
    struct bytes ca;                        /* the only CAs to trust, as PEM; empty: the system's */
    size_t response_bytes_max;              /* of the body; not 0 */
    uint32_t timeout_ms;                    /* from the DNS lookup to the last byte; not 0 */
};

/* Valid during the callback. */
struct fetch_response {
    /* 0 for a complete response of any status. Otherwise ERR_TIMEOUT, ERR_FULL (too large),
     * ERR_ACCESS (the certificate is not trusted), ERR_CLOSED, ERR_NOMEM or ERR_IO. */
    int rc;
    const char *error;  /* one line, with no more of the URL than host and port; "" if rc is 0 */
    const char *detail; /* from poster.h, with an error: libcurl's words, for operators; or NULL */
    int status;
    uint64_t retry_after_s; /* 0: no such header */
    struct bytes body;
    void *handle; /* for fetch_copy_header() */
};

/* Copies the first header of this name. `out` is "" if there is none, or if it does not fit. */
void fetch_copy_header(const struct fetch_response *response, const char *name, char *out,
                       size_t out_size);

/* Runs on the client's thread, and must not block. It may start another request. */
typedef void (*fetch_done_fn)(void *context, const struct fetch_response *response);

[[nodiscard]] struct fetch *fetch_create(void);
/* Ends all requests with ERR_CLOSED, waits for their callbacks, and refuses new requests. May be
 * repeated, by one thread at a time and not from a callback. Accepts NULL. */
void fetch_stop(struct fetch *fetch);
/* Stops and frees the client. Accepts NULL. */
void fetch_destroy(struct fetch *fetch);

/* Starts a request. On success `done` runs exactly once, never inside this call.
 * Errors: ERR_INVALID (see fetch_check_url(), or a header has a line break), ERR_FULL, ERR_CLOSED,
 * ERR_NOMEM. */
[[nodiscard]] int fetch_start(struct fetch *fetch, const struct fetch_request *request,
                              fetch_done_fn done, void *context);

/* Returns NULL if the URL may be fetched. Otherwise a static phrase that continues a sentence about
 * the URL, such as "must begin with https://". */
const char *fetch_check_url(const char *url);

struct fetch_origin {
    struct address address; /* where a request goes */
    bool is_tls;
    char text[FETCH_ORIGIN_BYTES_MAX]; /* scheme and host, and the port unless it is the default */
};
/* As fetch_check_url(), but accepts plain HTTP to any host, and fills `out` if it returns NULL. */
const char *fetch_find_origin(const char *url, struct fetch_origin *out);

#endif
