/* HTTP/1.1 as a protocol of node/net: it reads one request at a time, frames the response, and
 * keeps the deadlines and the memory charges of both. Everything runs on the connection's loop.
 *
 * Reading order: server.c, response.c; http_filter.c, http_head.c, http_body.c, http_form.c and
 * http_range.c parse. */
#ifndef RAFTOGRAM_HTTP1_HTTP1_H
#define RAFTOGRAM_HTTP1_HTTP1_H

#include "http1/http_filter.h"
#include "net/net.h"

#define HTTP1_STREAMED SIZE_MAX

struct http1;

struct http1_handler {
    /* The head of a request was read, and is not refused. Returns how many bytes of a body it
     * accepts; 0: the request is served without its body; HTTP1_STREAMED: it is served at once, and
     * its body waits for http1_read_body(). */
    size_t (*head)(struct http1 *http);
    /* filter.head is a whole request, or has the status of a refusal. The handler calls
     * http1_respond() or http1_defer(), or upgrades the connection with net_attach(). */
    void (*request)(struct http1 *http);
    /* The response was sent, or the connection is gone. May be repeated. */
    void (*done)(struct http1 *http);
    /* The last callback. */
    void (*closed)(struct http1 *http);
};

struct http1_server {
    const struct http1_handler *handler;
    struct net_port *port;
    uint32_t head_bytes_max;
    uint32_t idle_ms; /* between two requests */
};

/* Responds later, or piece by piece. Embedded in the object that does so. Its part ends with a
 * response that is no stream, with http1_end_stream(), or with `gone`. */
struct http1_responder {
    /* The socket has taken all that was sent of a stream. May be NULL. */
    void (*writable)(struct http1_responder *responder);
    /* The deadline has passed. */
    void (*late)(struct http1_responder *responder);
    /* The connection is lost. May be NULL. */
    void (*gone)(struct http1_responder *responder);
    /* The port drains: a stream is to end. NULL for what ends by itself. */
    void (*drain)(struct http1_responder *responder);
    /* Only for http1_read_body(). Returns how much of the data it has taken. The rest is offered
     * again after http1_resume_body(). */
    size_t (*body)(struct http1_responder *responder, struct bytes data);
    /* Follows the last `body`. `error` is NULL if the body is whole. */
    void (*body_end)(struct http1_responder *responder, const char *error);
};

/* One connection. Embedded in the handler's object. */
struct http1 {
    const struct http1_server *server;
    struct net_connection *net; /* NULL when it is gone or upgraded */
    struct http_filter filter;
    struct http1_responder *responder; /* NULL: none */
    size_t head_bytes;                 /* taken from the budget */
    size_t body_bytes;
    bool is_busy;       /* from a whole request to the end of its response */
    bool is_arriving;   /* the deadline is that of a request that has begun */
    bool is_reading;    /* the responder takes the body */
    bool owes_continue; /* the client waits for 100 before it sends the body */
    bool is_chunked;    /* the response is */
    bool is_written;    /* the whole response is queued */
    bool is_last;       /* the connection ends with it */
    bool is_input_lost; /* so it does if input behind a stream was dropped */
    /* For http1_detect_close(). */
    bool detects_close;
    uint8_t ahead_bytes; /* of the status line, already sent */
    struct net_timer ahead_timer;
};

#define HTTP1_STATUS_PREFIX "HTTP/1.1 "

struct http1_response {
    int status;
    const char *content_type;
    struct bytes fields;   /* further headers, each a whole line with CR LF */
    struct bytes body;     /* must stay valid until `done` */
    bool is_stream;        /* the body follows by http1_send() */
    uint64_t stream_bytes; /* its Content-Length; 0: unknown */
    bool is_last;
    bool has_upgrade; /* `fields` have an Upgrade header */
};

/* Attaches `http`, which is zeroed, to a new connection. */
void http1_open(struct http1 *http, const struct http1_server *server, struct net_connection *net);
/* Frees the body of the request early. */
void http1_drop_body(struct http1 *http);
/* Hands the body over instead, with its charge, which is for net_give_arriving(NET_BODIES). */
struct buf http1_take_body(struct http1 *http, size_t *charged_bytes);
/* Leaves the request to `responder`, which has until `due_ns`. May be repeated with a new time. */
void http1_defer(struct http1 *http, struct http1_responder *responder, uint64_t due_ns);
/* For a deferred request that is costly and has no effects. A client that has closed the connection
 * looks like one that has only closed its side, until it is sent something. So if the input ends
 * with this request, the first bytes of the status line are sent ahead, one at a time. A closed
 * socket resets the connection, the next write fails, and `gone` follows. */
void http1_detect_close(struct http1 *http);
/* As http1_defer() without a deadline, and passes a streamed body to the responder. `body_end` may
 * run inside this call, without an error. The responder may respond before the body has ended. */
void http1_read_body(struct http1 *http, struct http1_responder *responder);
/* Asks for more of the body. The first call answers Expect: 100-continue. */
void http1_resume_body(struct http1 *http);
/* To be called after a deferred request was upgraded with net_attach(). Ends as if the connection
 * were gone, and lets the new protocol have the remaining input. */
void http1_detach(struct http1 *http);

void http1_respond(struct http1 *http, const struct http1_response *response);
/* Sends a piece of a stream: a copy of `text`, then `lent`, which must stay valid until the
 * responder's `writable` or `gone`. One of them is not empty. */
void http1_send(struct http1 *http, struct bytes text, struct bytes lent);
/* Nothing that was lent may be unsent. */
void http1_end_stream(struct http1 *http);
/* Appends the Date header with its line end. */
void http1_append_date(struct buf *out);

#endif
