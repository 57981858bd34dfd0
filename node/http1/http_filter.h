/* Cuts the bytes of a connection into requests. Pure. A body is dropped, unless
 * http_filter_gather() or http_filter_stream() asks for it before the request is answered. */
#ifndef RAFTOGRAM_HTTP_HTTP_FILTER_H
#define RAFTOGRAM_HTTP_HTTP_FILTER_H

#include "http_body.h"
#include "http_head.h"

/* Limit of an unexpected body that is read so that the connection can continue. */
#define HTTP_SKIPPED_BYTES_MAX (16u << 20)

enum http_filter_state {
    HTTP_FILTER_HEAD,    /* waits for the next request, or has a part of it */
    HTTP_FILTER_BODY,    /* gathers the body of the request; `head` is valid */
    HTTP_FILTER_REQUEST, /* has a whole or refused request; `head` is valid until it is answered */
    HTTP_FILTER_SKIP,    /* skips the rest of an answered request */
};

struct http_filter {
    size_t head_bytes_max;
    enum http_filter_state state;
    struct buf text; /* received part of the head */
    struct http_head_end end;
    struct http_head head;
    struct http_body body;
    bool is_gathered;   /* the body of the present request was asked for, also if it was refused */
    struct buf content; /* received part of it */
    bool is_streamed;   /* the body is left to http_filter_pour() */
};

void http_filter_init(struct http_filter *filter);
void http_filter_finish(struct http_filter *filter);

/* True if part of a request has arrived. */
bool http_filter_has_begun(const struct http_filter *filter);
/* Gathers the body of the present request, of at most `bytes_max` bytes, before the request is
 * answered. */
void http_filter_gather(struct http_filter *filter, size_t bytes_max);
/* Leaves the body of the present request to http_filter_pour(). Unless that reaches its end, the
 * request is the connection's last. */
void http_filter_stream(struct http_filter *filter);
/* Passes the data of a streamed body to `write`, which returns how much it has taken. Stops if that
 * is not all, and when body.state is done or faulty. Returns how many bytes of `in` were taken. */
size_t http_filter_pour(struct http_filter *filter, struct bytes in,
                        size_t (*write)(void *context, struct bytes data), void *context);
/* Frees the gathered body. */
void http_filter_drop_content(struct http_filter *filter);
/* Takes bytes up to the end of the head of the next request. Returns how many were taken; 0 while a
 * request is not answered. */
size_t http_filter_take(struct http_filter *filter, struct bytes in);
/* Refuses the request that is arriving. `head` keeps what is known of it. */
void http_filter_refuse(struct http_filter *filter, int status, const char *message);
/* True if the request must be the last of the connection: it says so, or what follows cannot be
 * trusted. */
bool http_filter_is_last(const struct http_filter *filter);
/* Notes that the present request is answered, and awaits the next. */
void http_filter_next(struct http_filter *filter);

#endif
