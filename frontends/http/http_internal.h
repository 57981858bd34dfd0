/* Declarations that the files of the HTTP frontend share. What belongs to a session runs on the
 * loop of its connection, except functions that say "any thread". A port may have several loops.
 *
 * Reading order: http.c (start, stop), session.c (begin and end of a connection), identity.c (who
 * sent a request), requests.c (from a request to its answer), routes.c (what serves which path),
 * answer.c (sends an answer), upgrade.c (to a WebSocket), status.c, metrics.c, page.c and
 * static_files.c, then calls (connect/connect.h), event streams (events/events.h), files
 * (files.h) and incoming webhooks (hooks/hooks.h). */
#ifndef RAFTOGRAM_HTTP_INTERNAL_H
#define RAFTOGRAM_HTTP_INTERNAL_H

#include "base/clock.h"
#include "common/session.h"
#include "http1/http1.h"
#include "mcp/mcp.h"
#include "redirect.h"
#include "slack/slack.h"
#include "static_files.h"
#include "ws/ws.h"

#include <string.h>

#define TUS_VERSION "1.0.0"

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

struct http_frontend {
    struct frontend_options options;
    struct dispatch *dispatch;
    const struct tls *tls; /* NULL: plain */
    struct net_port *port;
    struct client_host host;
    struct http1_server server;
    struct redirect_server redirects;
    struct ws_service ws;
    struct mcp_service mcp;
    struct slack_service slack;
    struct relay *relay; /* NULL: none */
    struct metric_source metrics;
    _Atomic enum http_phase phase;
    atomic_uint_fast64_t process_start_s; /* since 1970; constant after the first read */
    atomic_uint_fast64_t requests_total;
    atomic_uint_fast64_t stream_count;
    atomic_uint_fast64_t streamed_messages_total;
    atomic_uint_fast64_t hook_bodies_parsed_total;
    atomic_uint unknown_hook_bodies; /* hooks_accept_body() */
};

/* ---- one client ---- */

struct answer {
    int status;
    const char *content_type;
    const char *allow;     /* NULL or the value of an Allow header */
    struct buf fields;     /* further headers, each a whole line with CR LF */
    bool is_stream;        /* the body follows piece by piece: http1_send() */
    uint64_t stream_bytes; /* its size; 0: unknown */
    bool is_file;          /* a user has uploaded it */
    bool is_packed;        /* the body is gzip */
    bool is_upgrade_required;
    bool takes_only_tokens; /* a 401 does not offer Basic */
    bool is_last;           /* the connection ends with it */
    bool is_overloaded;     /* a refusal with the reason OVERLOADED */
    struct buf body;
    struct budget_claim claim; /* of the body, once it waits for the client */
    bool is_admitted;          /* it comes from dispatch, and is not refused for its size */
    bool is_urgent;            /* it may use the memory that is kept for new calls */
    struct bytes shared;       /* replaces `body`; lives as long as the program */
    bool has_etag;
    bool is_immutable; /* its URL never has other content */
    bool is_public;    /* a page of any origin may read it */
    char etag[STATIC_ETAG_BYTES];
    struct buf policy; /* Content-Security-Policy; empty: none */
};

/* An HTTP connection. Its client is that of the present request. */
struct session {
    struct client_session client;
    struct http1 http;
    struct http_frontend *frontend;
    enum http_port port;
    struct answer answer;         /* that is being sent */
    bool is_of_allowed_origin;    /* the request is that of a page that may read the answer */
    bool is_of_own_page;          /* it is for a file, and the page is that of any node */
    bool is_of_tus;               /* it is for an upload that can be continued */
    enum http_method tus_method;  /* if so: after X-HTTP-Method-Override */
    bool has_awaited_login;       /* for this request: the principal is its result */
    uint32_t authorization_hash;  /* of the latest request; it decides only who is charged */
    bool is_peer_proxy;           /* the other end of the connection is a trusted proxy */
    bool is_forwarded_https;      /* it has received the present request over TLS */
    bool has_unknown_hook;        /* the request counts in unknown_hook_bodies */
    struct http1_responder login; /* while a password is checked */
};

static inline uint64_t session_now_ns(const struct session *session)
{
    return net_now_ns(session->client.loop);
}

/* ---- session.c ---- */

void session_create(struct http_frontend *frontend, struct net_connection *net,
                    enum http_port port);

/* ---- hosts.c ---- */

/* True if a page of the head's Origin may open a WebSocket or call here. Logs it if not. */
bool session_allows_origin(struct session *session);
/* True if a page of the head's Origin may read the answer: it is listed, and of another site. */
bool frontend_allows_reading(struct http_frontend *frontend, const struct http_head *head);
/* True if the page of the head's Origin is the web UI of this cluster, from any node. */
bool session_is_of_own_page(const struct session *session);
/* Takes the device of a login from the request. */
void session_note_device(struct session *session);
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

extern const struct http1_handler requests_handler;
/* Serves the present request, whose password has been checked or not in time. */
void requests_serve_known(struct session *session, const struct dispatch_status *status);

/* ---- identity.c ---- */

/* Sets the address of a new request's client, and whether the request is private. */
void identity_locate(struct session *session);
/* Finds out who sent the present request: client.caller, without a principal if nobody needs one.
 * Returns true if `status` has the result, and false if a password is being checked. */
bool identity_find(struct session *session, struct dispatch_status *status);
/* The same for a WebSocket handshake, which may have no credential. A password is left to
 * ws_open(). */
bool identity_of_handshake(struct session *session, struct dispatch_status *status);
/* True if the present request shows nothing, and its caller must be known. */
bool identity_is_missing(const struct session *session);
/* What the client of the present request shows. Views. */
struct dispatch_credential identity_credential(const struct session *session);
/* Makes the answer a refusal of the caller. */
void identity_refuse(const struct dispatch_status *status, struct answer *answer);

/* ---- answer.c ---- */

/* Responds to the present request. Takes ownership of the contents of `answer`. */
void session_answer(struct session *session, struct answer *answer);

/* Compresses the body if the client accepts it and it is worth it. Any thread. */
void answer_pack(struct answer *answer, bool accepts_gzip);

/* Adds WWW-Authenticate if the status is that of a caller who is not known. */
void answer_challenge(const struct dispatch_status *status, struct answer *answer);

/* Frees an answer that may be charged. */
void answer_drop(struct http_frontend *frontend, struct answer *answer);
/* Frees an answer that is not charged. */
void answer_finish(struct answer *answer);
/* Sets the body to an error as JSON: {"error": message}. */
void answer_error(struct answer *answer, int status, const char *message);

/* Returns the answer's body. */
struct bytes answer_content(const struct answer *answer);

struct request;
/* Appends http.public_url, or else "http(s)://HOST/" as the request has it. */
void request_base_url(const struct request *request, struct buf *out);
/* Reads an argument of the query, decoded. Returns false if it is absent. Without memory or room
 * the value is "%", which no route accepts. */
bool request_argument(const struct request *request, const char *name, char *out, size_t out_size);

/* ---- upgrade.c ---- */

/* True if the request asks for a WebSocket. */
bool upgrade_is_asked(const struct http_head *head);
/* Checks the handshake and the state of the port. False: `answer` says why not. */
bool upgrade_is_possible(const struct request *request, bool checks_origin, struct answer *answer);
/* Hands the connection to the WebSocket frontend. False: `answer` says why not. */
bool upgrade_serve(const struct request *request, struct answer *answer);

/* ---- routes.c ---- */

struct request {
    struct session *session;
    const char *path; /* decoded */
    bool is_over;     /* the connection is beyond the limit: net_admit() */
    const struct http_head *head;
};

struct route {
    const char *path;
    bool is_probe;  /* it reports the health of the node, also beyond limits */
    bool is_health; /* served at probe_bind_addr, too */
    /* Any valid credential will do, as for gRPC's reflection. Else, and if `is_probe` is false, it
     * is for everybody. */
    bool is_for_callers;
    bool checks_method; /* else it gets only GET and HEAD */
    bool discards_body; /* a browser shows the response only after it has sent all of it */
    void (*serve)(struct http_frontend *frontend, const struct request *request,
                  struct answer *answer);
    /* In place of `serve`. Returns true if the response comes later. */
    bool (*serve_later)(const struct request *request, struct answer *answer);
    /* For a route that reads the body of a caller's POST. False: `answer` refuses the request. */
    bool (*accept_body)(const struct request *request, struct answer *answer);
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

/* Sets frontend->metrics: the figures of this frontend. */
void http_metrics_init(struct http_frontend *frontend);
void serve_metrics(struct http_frontend *frontend, const struct request *request,
                   struct answer *answer);
/* The document that was made from the descriptors of proto/. */
void serve_openapi(struct http_frontend *frontend, const struct request *request,
                   struct answer *answer);
/* Single sign-on: sign_on.c. */
bool serve_sign_on(const struct request *request, struct answer *answer);
bool serve_sign_on_connect(const struct request *request, struct answer *answer);
bool serve_sign_on_callback(const struct request *request, struct answer *answer);
/* The link in mail about missed messages: unsubscribe.c. */
bool serve_unsubscribe(const struct request *request, struct answer *answer);
/* A share that no service worker has taken: share_target.c. */
void serve_share_target(struct http_frontend *frontend, const struct request *request,
                        struct answer *answer);
/* mcp_route.c, if the build has that frontend. */
bool accept_mcp(const struct request *request, struct answer *answer);
bool serve_mcp(const struct request *request, struct answer *answer);
/* Every path that is none of the above. */
void serve_page(struct http_frontend *frontend, const struct request *request,
                struct answer *answer);

#endif
