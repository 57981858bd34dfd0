/* A blocking HTTP client for the links that users and their pages name. Any thread.
 *
 * It connects only to public addresses on ports 80 and 443, and to the hosts that the caller
 * allows. The address is checked when its socket is opened, so DNS cannot change it afterwards. It
 * uses no proxy, cookies or credentials, and no connection twice. */
#ifndef RAFTOGRAM_FETCH_LINK_H
#define RAFTOGRAM_FETCH_LINK_H

#include "fetch/fetch.h"

#define LINK_REDIRECTS_MAX 5
#define LINK_TYPE_BYTES_MAX 255

/* An absolute URL in ASCII, without a fragment. */
struct link {
    char url[FETCH_URL_BYTES_MAX + 1];
    struct fetch_origin origin;
};

/* Reads a link as people and pages write it, with any characters. `base` is NULL, or the link to
 * which it is relative, and may be `out`. Returns what fetch_find_origin() does. */
const char *link_parse(const char *text, const struct link *base, struct link *out);

struct link_request {
    const char *accept; /* the whole header */
    size_t body_bytes_max;
    uint64_t deadline_ns; /* monotonic, for all redirects */
    bool (*is_wanted)(const char *content_type);
    bool (*is_allowed)(void *context, const struct address *host); /* even if it is not public */
    bool (*is_cancelled)(void *context);                           /* called every second */
    void *context;
};

struct link_response {
    struct link link; /* after the redirects */
    char content_type[LINK_TYPE_BYTES_MAX + 1];
    struct buf body; /* decompressed */
    bool is_cut;     /* at body_bytes_max */
    char error[96];  /* names nothing of the URL */
};

static inline void link_response_finish(struct link_response *response)
{
    buf_finish(&response->body);
}

/* Succeeds only with the status 200 and a wanted type. `out` must be zeroed, and finished in every
 * case. Errors, with `out->error`: ERR_ACCESS (the address or port is not allowed), ERR_TIMEOUT,
 * ERR_IO. */
[[nodiscard]] int link_get(const struct link *link, const struct link_request *request,
                           struct link_response *out);

#endif
