/* Declarations that the files of the HTTP frontend share. There is one libwebsockets context with
 * one service thread. Everything runs on that thread, except functions that say "any thread".
 *
 * Reading order: http.c (start, stop, the service thread), listener.c (accepts), session.c (begin
 * and end of a connection), identity.c (who sent a request), requests.c (from a request to its
 * answer), routes.c (what serves which path), answer.c (sends an answer), status.c, metrics.c,
 * page.c and static_files.c, then calls (connect/connect.h), event streams (events/events.h) and
 * the WebSocket (ws/ws.h). wire.c, http_filter.c and ws_frames.c are between the socket and
 * libwebsockets, which sees only what they wrote; self_test.c proves it. */
#ifndef RAFTOGRAM_HTTP_INTERNAL_H
#define RAFTOGRAM_HTTP_INTERNAL_H

#include "base/buf.h"
#include "base/list.h"
#include "base/listen.h"
#include "base/log_limit.h"
#include "crowd.h"
#include "dispatch/dispatch.h"
#include "dispatch/frontend.h"
#include "dispatch/login.h"
#include "memory.h"
#include "static_files.h"
#include "wire.h"

#include <libwebsockets.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

/* libwebsockets' own table of a request's headers. */
#define HTTP_HEADERS_BYTES_MAX (2 * HTTP_GIVEN_BYTES_MAX)
#define HTTP_CHUNK_BYTES (64u << 10) /* bytes of a body written at once */
#define HTTP_HEAD_S 10 /* limit of a head, from its first byte or the begin of the connection */
#define HTTP_IDLE_S UINT_MAX /* between two requests: stands for http.idle_timeout */
#define HTTP_STALL_S 60      /* limit of an answer or a body without progress */
#define HTTP_RESERVED_S 2    /* limit of the head on a connection beyond the limit */
#define HTTP_DRAIN_S 5       /* limit of the rest of a refused request */

/* Work for the service thread, posted by other threads. */
struct task {
    struct list link;
    void (*run)(struct task *task);
    atomic_bool is_posted; /* posted and not started */
};

enum http_phase {
    HTTP_SERVING,
    HTTP_CLOSING,  /* nothing new is accepted */
    HTTP_STOPPING, /* everything left is ended */
};

/* Where a client came in. */
enum http_port {
    HTTP_PORT_CLIENTS, /* health_bind_addr: with TLS if there is a certificate */
    HTTP_PORT_PROBES,  /* probe_bind_addr: always plain, serves the health of the node only */
};

struct http_listener {
    struct lws *wsi;
    enum http_port port;
};

struct http_frontend {
    struct frontend_options options;
    char too_large_text[124];     /* see body_too_large_text() */
    struct log_limit misdirected; /* limits log lines about 421 */
    struct dispatch *dispatch;
    struct lws_context *context;
    struct lws_vhost *vhost;
    struct tls_port *tls; /* NULL: plain */
    struct http_listener listeners[2 * LISTEN_ADDRESSES_MAX];
    size_t listener_count;
    pthread_t thread;
    struct list sessions;
    size_t session_count;
    size_t arriving_bytes[MEMORY_ARRIVING_KINDS]; /* of half-received requests */
    size_t leaving_count;                         /* of sessions: crowd.h */
    size_t short_count;
    struct list idle;                /* sessions, the longest idle first */
    struct crowd_address *addresses; /* a hash table */
    struct list sockets;             /* of struct ws */
    struct list feeds;               /* of struct feed */
    size_t socket_count; /* also of connections that are gone, as long as dispatch works for them */
    size_t calls;        /* of all connections */
    size_t works;        /* objects that outlive their session while dispatch works for them */
    struct list due;     /* of struct ws: the present tasks have brought them a page */
    struct buf scratch;  /* memory in which a frame is built */
    struct dispatch_watcher watcher;
    struct metric_source metrics;
    struct task watch_task;
    const char *told_role; /* last state sent to connections */
    const char *told_leader_id;
    bool told_quorum;
    uint64_t process_start_s; /* since 1970; constant after the first read */
    lws_sorted_usec_list_t memory_timer;
    atomic_bool is_memory_wanted;
    atomic_uint_fast64_t memory_peak; /* of the whole budget, since memory was given back */
    uint64_t requests_total;
    uint64_t sockets_total;
    uint64_t frames_received_total;
    uint64_t frames_sent_total;
    uint64_t messages_sent_total;
    uint64_t stream_count;
    uint64_t streamed_messages_total;
    uint64_t closed_for_fault_total;
    enum http_phase phase;
    struct task close_task;
    struct task stop_task;
    struct task over_task;
    struct task allowed_task;
    const struct frontend_allowed *new_allowed; /* NULL: it is in use; under lock */
    struct task test_task;
    int test_fd; /* the server's end of the self-test */

    pthread_mutex_t lock;
    struct list inbox; /* tasks; under lock */
    pthread_cond_t changed;
    bool is_empty;       /* closing, and no session or socket is left; under lock */
    atomic_bool is_over; /* the service thread ends */
};

/* ---- session.c: tasks ---- */

/* Runs `task` on the service thread, soon. A task that is posted and has not run yet is not posted
 * again. Any thread. */
void frontend_post_task(struct http_frontend *frontend, struct task *task);
/* Runs the posted tasks. */
void frontend_run_tasks(struct http_frontend *frontend);
/* Wakes stop() when the last session and socket are gone. */
void frontend_check_empty(struct http_frontend *frontend);

/* ---- one client ---- */

struct answer {
    int status;
    const char *content_type;
    const char *allow; /* NULL or the value of an Allow header */
    struct buf fields; /* further headers, each a whole line with CR LF */
    bool is_stream;    /* the body follows piece by piece: session_send() */
    bool is_packed;    /* the body is gzip */
    bool is_upgrade_required;
    bool is_last; /* the connection ends with it */
    struct buf body;
    size_t held_bytes;   /* taken from the budget for the body; 0: not charged yet */
    struct bytes shared; /* replaces `body`; lives as long as the program */
    bool has_etag;
    char etag[STATIC_ETAG_BYTES];
    struct buf policy; /* Content-Security-Policy; empty: none */
};

/* Work that answers a request later, or piece by piece: a part of a larger object, which belongs to
 * the module that serves the request. Everything runs on the service thread. */
struct responder {
    const struct responder_kind *kind;
    struct session *session; /* NULL before session_defer(), and when its part is over */
};

struct responder_kind {
    /* The socket takes bytes: after session_wake(), and after a piece was sent. Answers by
     * session_answer(), or continues a stream by session_send() or session_end_stream().
     * Returns what the libwebsockets callback must return. */
    int (*write)(struct responder *responder);
    /* The session's deadline has passed. Returns as `write`. */
    int (*late)(struct responder *responder);
    /* The connection was lost before the responder's part was over. */
    void (*gone)(struct responder *responder);
    /* The frontend closes: a stream is to end soon. NULL for what ends by itself. */
    void (*close)(struct responder *responder);
};

struct ws;

struct session {
    struct list link;
    struct wire wire;
    struct crowd_member crowd;
    struct http_frontend *frontend;
    enum http_port port;
    struct lws *wsi;
    struct answer answer; /* unsent part of the answer */
    size_t sent;
    uint64_t sent_ns;              /* when the socket last took a part of the answer */
    bool is_busy;                  /* between a request and the end of its answer */
    bool is_of_allowed_origin;     /* the request is that of a page that may read the answer */
    bool is_head_timed;            /* the deadline is that of a head */
    size_t head_bytes;             /* taken from the budget for a large head */
    size_t body_bytes;             /* size of the request's body, taken from the budget */
    struct responder *responder;   /* NULL: nothing is deferred */
    struct dispatch_caller caller; /* of the present request: identity.c */
    char address[CLIENT_ADDRESS_BYTES_MAX]; /* of the present request's client */
    bool is_private;                        /* of the present request: identity_is_private() */
    char peer[CLIENT_ADDRESS_BYTES_MAX];    /* the other end of the connection */
    bool is_peer_local;                     /* it is on this machine */
    bool is_peer_proxy;                     /* it is a trusted proxy */
    struct dispatch_seat seat;
    struct dispatch_status handshake_refusal; /* of the credential in a handshake; OK: none */
    struct ws *ws;                            /* NULL while it is HTTP */
};

/* ---- session.c: begin and end ---- */

/* Begins a session. Takes ownership of the descriptor, also on error. */
void session_create(struct http_frontend *frontend, int fd, const struct sockaddr_storage *from,
                    enum http_port port, const struct wire_events *events);
/* Frees the session when its connection is gone. */
void session_destroy(struct session *session);
/* Sets the deadline of the session, at which the connection is closed; replaces an earlier one. */
static inline void session_set_deadline(struct session *session, unsigned seconds)
{
    lws_usec_t ms = seconds == HTTP_IDLE_S ? session->frontend->options.idle_timeout_ms
                                           : (lws_usec_t)seconds * 1000;
    lws_set_timer_usecs(session->wsi, ms * LWS_US_PER_MS);
}
static inline void session_set_deadline_ms(struct session *session, uint64_t ms)
{
    lws_set_timer_usecs(session->wsi, (lws_usec_t)ms * LWS_US_PER_MS);
}

/* ---- hosts.c ---- */

/* True if a page of the head's Origin may open a WebSocket here. */
bool frontend_allows_origin(struct http_frontend *frontend, const struct http_head *head);
/* True if a page of the head's Origin may read the answer: it is listed, and of another site. */
bool frontend_allows_reading(struct http_frontend *frontend, const struct http_head *head);
/* Decides whether the Host of a new request is served here, and logs it if not. */
void session_check_host(struct session *session);
/* True if the head's Host is served here, else `answer` says why not. */
bool frontend_allows_host(struct http_frontend *frontend, const struct http_head *head,
                          struct answer *answer);

/* ---- preflight.c ---- */

/* True if a browser asks whether a page of another site may send a request. */
bool preflight_is(const struct http_head *head);
/* Answers it. */
void preflight_serve(const struct session *session, struct answer *answer);

/* ---- requests.c ---- */

extern const struct wire_events requests_wire_events;
/* Answers the filter's present request. Returns what the libwebsockets callback must return. */
int requests_serve(struct session *session);
/* The session's deadline has passed. Returns what the libwebsockets callback must return. */
int requests_end_late(struct session *session);

/* ---- identity.c ---- */

/* True if nobody can listen: credentials are accepted. */
bool identity_is_private(const struct session *session);

enum identity {
    IDENTITY_FOUND,   /* session->caller; without a principal if nobody needs one */
    IDENTITY_REFUSED, /* `status` says why */
    IDENTITY_AWAITED, /* the answer is deferred: go_on() follows */
};
/* Finds out who sent the present request. If that takes a while, `go_on` is called later with the
 * result, to serve the request; it returns what the libwebsockets callback must return. */
enum identity identity_find(struct session *session,
                            int (*go_on)(struct session *session,
                                         const struct dispatch_status *status),
                            struct dispatch_status *status);
/* Finds out who wants a WebSocket. A password is left to ws_login_begin(). False:
 * session->handshake_refusal says why not. */
bool identity_of_handshake(struct session *session);
/* True if the present request shows nothing, and its caller must be known. */
bool identity_is_missing(const struct session *session);
/* What the client of the present request shows. Views. */
struct dispatch_credential identity_credential(const struct session *session);
/* Makes the answer a refusal of the caller. */
void identity_refuse(const struct dispatch_status *status, struct answer *answer);

/* ---- answer.c ---- */

/* Begins to send. Takes ownership of the contents of `answer`. The responder's part is over, unless
 * the answer is a stream. Returns what the libwebsockets callback must return. */
int session_answer(struct session *session, struct answer *answer);
/* Continues to send when the socket is writable. */
int session_continue(struct session *session);
/* Frees the unsent part of the answer. */
void session_drop_answer(struct session *session);
/* Hangs up on the clients that have taken nothing of a charged answer since `since_ns`. */
void session_end_stalled(struct http_frontend *frontend, uint64_t since_ns);

/* Leaves the answer to the present request to `responder`, which has `seconds` until `late`. */
void session_defer(struct session *session, struct responder *responder, unsigned seconds);
/* Has the responder's `write` called soon. */
void session_wake(struct session *session);
/* Sends a piece of a stream, whose head session_answer() has sent. `write` follows when the socket
 * takes more. Returns what the libwebsockets callback must return. */
int session_send(struct session *session, struct bytes piece);
/* Ends a stream; the responder's part is over. */
int session_end_stream(struct session *session);

/* Compresses the body if the client accepts it and it is worth it. Any thread. */
void answer_pack(struct answer *answer, bool accepts_gzip);

/* Adds WWW-Authenticate if the status is that of a caller who is not known. */
void answer_challenge(const struct dispatch_status *status, struct answer *answer);

/* Charges the body, which waits for the client from now on. A large body is charged by `take`
 * (memory.h); with NULL it always fits, like a small one. False: there is no room, and the body is
 * freed. Any thread. */
bool answer_charge(struct http_frontend *frontend, struct answer *answer,
                   bool (*take)(struct http_frontend *frontend, size_t bytes));
/* Frees an answer that may be charged. */
void answer_drop(struct http_frontend *frontend, struct answer *answer);
/* Frees an answer that is not charged. */
void answer_finish(struct answer *answer);
/* Sets the body to an error as JSON: {"error": message}. */
void answer_error(struct answer *answer, int status, const char *message);
/* Appends "date: …" with its line end, which all answers have. */
void append_date(struct buf *out);

/* Returns the answer's body. */
struct bytes answer_content(const struct answer *answer);

struct request;
/* Reads an argument of the query, decoded. Returns false if it is absent. Without memory or room
 * the value is "%", which no route accepts. */
bool request_argument(const struct request *request, const char *name, char *out, size_t out_size);

/* ---- listener.c ---- */

extern const struct lws_protocols listener_protocol;

/* Begins to accept. Takes ownership of the sockets, also on error. Errors: ERR_NOMEM. */
int listener_start(struct http_frontend *frontend, const struct listen_sockets *sockets,
                   enum http_port port);
void listener_stop(struct http_frontend *frontend);

/* ---- self_test.c ---- */

/* Sends a request that must be refused through all that reads requests, and returns false if it is
 * not. The service thread runs; this one waits. */
bool self_test_passes(struct http_frontend *frontend);

/* ---- routes.c ---- */

struct request {
    struct session *session;
    const char *path; /* decoded */
    bool is_over;     /* the connection is beyond the limit: crowd.h */
    const struct http_head *head;
};

struct route {
    const char *path;
    bool is_probe;  /* it reports the health of the node, also beyond limits */
    bool is_health; /* served at probe_bind_addr, too */
    /* Any valid credential will do, as for gRPC's reflection. Else, and if `is_probe` is false, it
     * is for everybody. */
    bool is_for_callers;
    void (*serve)(struct http_frontend *frontend, const struct request *request,
                  struct answer *answer);
};

/* NULL: one of the page's, perhaps. */
const struct route *route_find(const char *path);

void serve_health(struct http_frontend *frontend, const struct request *request,
                  struct answer *answer);
void serve_livez(struct http_frontend *frontend, const struct request *request,
                 struct answer *answer);
void serve_readyz(struct http_frontend *frontend, const struct request *request,
                  struct answer *answer);
void serve_ws(struct http_frontend *frontend, const struct request *request, struct answer *answer);
void serve_status(struct http_frontend *frontend, const struct request *request,
                  struct answer *answer);

/* Sets frontend->metrics: the figures of this frontend, read on its service thread. */
void http_metrics_init(struct http_frontend *frontend);
void serve_metrics(struct http_frontend *frontend, const struct request *request,
                   struct answer *answer);
/* The document that was made from the descriptors of proto/. */
void serve_openapi(struct http_frontend *frontend, const struct request *request,
                   struct answer *answer);
/* Every path that is none of the above. */
void serve_page(struct http_frontend *frontend, const struct request *request,
                struct answer *answer);

#endif
