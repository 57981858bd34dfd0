/* A frontend as the daemon sees it: it uses only dispatch.h and the generated messages, and is
 * optional at build time. */
#ifndef RAFTOGRAM_FRONTEND_H
#define RAFTOGRAM_FRONTEND_H

#include "base/budget.h"
#include "dispatch/dispatch.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct tls;

/* The pages and hosts that a frontend serves, beside those of the cluster. */
struct frontend_allowed {
    const char *const *origins;
    size_t origin_count;
    const char *const *hosts;
    size_t host_count;
    const char *machine_name; /* allowed as a Host, but vouches for no Origin; may be NULL */
};

/* Options from the configuration. They stay valid while the frontend runs. */
struct frontend_options {
    struct dispatch *dispatch;
    const char *grpc_bind_addr;
    const char *http_bind_addr;
    const char *probe_bind_addr;    /* "": none */
    const char *redirect_bind_addr; /* NULL or "": none */
    const char *acme_thumbprint;    /* of the ACME account's key; NULL: ACME is off */
    const char *irc_bind_addr;      /* "": none */
    const char *irc_network_name;   /* letters, digits, ".", "-" and "_"; at most 63 bytes */
    const char *relay_bind_addr;    /* NULL or "": the relay of calls is on the HTTP port */
    struct tls *tls;                /* NULL: plain */
    const char *web_root;           /* "": the embedded page */
    const char *token_url;          /* where the page gets its token; "": from its user */
    const char *public_url;         /* "", or an http(s) URL that ends with "/" */
    bool has_reflection;
    bool has_mcp;
    bool has_slack;
    bool has_scim;
    bool has_search;
    bool has_relay;
    bool forbids_offline_copy; /* in the web UI */
    uint32_t http_threads; /* event loops of the HTTP port, at most 64; 0: chosen from the CPUs */
    uint32_t max_payload_bytes;
    uint32_t max_frame_bytes;
    uint64_t max_file_bytes;   /* 0: files are off */
    uint32_t max_header_bytes; /* of an HTTP request */
    uint32_t idle_timeout_ms;  /* between two HTTP requests */
    uint32_t max_connections;
    uint32_t max_subscriptions; /* per connection */
    /* Limit over all connections of a frontend. gRPC: open calls, including streams. WebSocket:
     * calls that wait for their answer. */
    uint32_t max_calls;
    uint32_t max_calls_per_connection; /* open gRPC calls */
    uint32_t heartbeat_ms;             /* interval of WebSocket heartbeat notifications */
    struct budget *memory; /* shared by all frontends: memory that clients make them hold */
    struct frontend_allowed allowed;
};

/* The functions of one frontend. */
struct frontend {
    /* Begins to listen and serve. `*out` is the instance for the other functions, or NULL if the
     * frontend is configured off: they are then not called. On error, `error` gets one line without
     * a newline that names the address, the reason and the remedy. Errors: ERR_BUSY, ERR_NOMEM,
     * ERR_IO. */
    int (*start)(const struct frontend_options *options, void **out, char *error,
                 size_t error_size);
    /* Replaces the allowed pages and hosts. The earlier ones are not used any more when it returns.
     * Not from a thread of the frontend, and not during stop(). NULL: it has none. */
    void (*set_allowed)(void *instance, const struct frontend_allowed *allowed);
    /* Refuses new connections and calls. Running calls continue. Returns at once. */
    void (*close)(void *instance);
    /* Replaces close() and stop() if clients still connect shortly before the process ends. Closes
     * the connections, so that no client gets an answer that dispatch did not give. NULL if close()
     * is enough. Any thread; returns at once. */
    void (*hang_up)(void *instance);
    /* Waits up to grace_ms for running calls, ends the others, and frees the instance. */
    void (*stop)(void *instance, uint32_t grace_ms);
};

/* The metrics of one of the leader's jobs. */
struct dispatch_job_metrics {
    const char *name;
    uint64_t failures;
    uint64_t success_s; /* of the last success, since 1970; 0: none since the start */
};

#define DISPATCH_JOBS_MAX 32

/* Returns how many it has filled in. Any thread. */
size_t dispatch_get_job_metrics(struct dispatch *dispatch,
                                struct dispatch_job_metrics out[DISPATCH_JOBS_MAX]);

extern const struct frontend frontend_grpc;
extern const struct frontend frontend_http;
extern const struct frontend frontend_irc;

#endif
