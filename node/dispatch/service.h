/* The functions of dispatch that only the daemon uses: creation, attachment and end. Frontends use
 * dispatch.h. */
#ifndef RAFTOGRAM_DISPATCH_SERVICE_H
#define RAFTOGRAM_DISPATCH_SERVICE_H

#include "dispatch/dispatch.h"
#include "driver/node.h"

struct audit;
struct auth;
struct chat;
struct job_runner;
struct provider;
struct s3;
struct search;
struct store;
struct backup_place;

/* Counters of the peer module since the start. */
struct dispatch_peer_counts {
    uint64_t messages_sent;
    uint64_t messages_dropped;
    uint64_t connects;
};

/* limits.per_client; 0: no limit. */
struct dispatch_client_limits {
    uint32_t connections;
    uint32_t calls;
    uint32_t subscriptions;
    uint32_t requests_per_second;
    uint32_t burst;   /* 0: as requests_per_second */
    uint64_t uploads; /* at once; 0, or more than CLIENT_UPLOADS_MAX: that many */
    uint64_t channels_per_day;
    uint64_t bytes_per_day;
};

/* limits.end_users; 0: no limit. */
struct dispatch_end_user_limits {
    uint64_t sends_per_second;
    uint64_t bytes_per_day;
    uint64_t file_bytes;
};

/* The section `calls`. The texts outlive dispatch. */
struct dispatch_calls_options {
    bool is_enabled;
    bool has_relay;                   /* this node's relay is built and in use */
    const char *relay_advertise_addr; /* NULL or "": the relay is on the node's HTTP port */
    const char *const *turn_urls;     /* of an outside server, which replaces the relays */
    size_t turn_url_count;
    struct bytes turn_secret;
};

struct dispatch_store_sizes {
    uint64_t bytes;
    uint64_t free_bytes; /* of them: pages that hold nothing, and are used again */
};

struct dispatch_acme_status {
    const char *const *names; /* they outlive dispatch */
    size_t name_count;
    int64_t expires_ms; /* since 1970; 0: there is no certificate */
    int64_t next_order_ms;
    uint32_t failures;
    char error[4096];
};

struct dispatch_options {
    struct chat *chat;
    struct auth *auth;         /* NULL: everybody may do everything */
    struct audit *audit;       /* NULL: no audit file */
    struct provider *provider; /* NULL: no keys are fetched, and no single sign-on */
    struct search *search;     /* NULL: search is off */
    struct job_runner *jobs;   /* must outlive dispatch; NULL: no jobs run */
    int self;                  /* the number that the node has for itself: raft_member */
    struct dispatch_client_limits per_client;
    struct dispatch_end_user_limits end_users;
    struct dispatch_calls_options calls;
    const struct proxies *trusted_proxies; /* NULL: none */
    /* For the links of invites. */
    const char *public_url; /* NULL or "": the node's own http_addr */
    bool has_tls;
    bool has_slack;                         /* slack.enabled */
    bool has_scim;                          /* scim.enabled */
    struct dispatch_client_limits per_hook; /* only its rate counts */
    uint32_t max_payload_bytes;
    uint64_t file_bytes_max;
    uint64_t file_quota_bytes; /* 0: no uploads */
    struct s3 *s3;             /* NULL: new files go into the store */
    const char *s3_bucket;
    const char *s3_prefix;
    uint64_t s3_keep_deleted_ns;
    const char *raft_addr; /* that the configuration advertises; needed with `s3` */
    /* Of one person; 0: no limit. */
    uint64_t file_share_bytes;
    uint64_t incoming_hook_share;
    uint64_t outgoing_hook_share;
    uint32_t reader_count;
    uint64_t election_timeout_ns;
    const struct backup_place *backups; /* must outlive dispatch; NULL: no backups */
    uint64_t slow_request_ns;           /* unary calls that take so long are logged; 0: none */
    /* Sources of figures, called on any thread with `context`. */
    void (*get_peer_counts)(void *context, struct dispatch_peer_counts *out);
    void (*get_turn_delays)(void *context, struct latency_counts *out);
    void (*get_store_sizes)(void *context, struct dispatch_store_sizes *out);
    /* NULL: ACME is off. */
    void (*get_acme_status)(void *context, struct dispatch_acme_status *out);
    /* Compacts the store, and erases deleted data from the other files if `is_erasing`. `done` is
     * called once, on any thread; `reason` is valid during the call. Errors: ERR_NOMEM (`done` is
     * not called). */
    int (*compact)(void *context, bool is_erasing,
                   void (*done)(void *work, int rc, const char *reason), void *work);
    void *context;
};

/* Creates dispatch and starts its reader threads. `options` is copied.
 * Errors: ERR_NOMEM, ERR_IO. */
int dispatch_create(const struct dispatch_options *options, struct dispatch **out);
/* Sets the node. Must be called before the first submit. */
void dispatch_attach(struct dispatch *dispatch, struct node *node);
/* Calls the watchers. For node_options.on_change, with dispatch as context. */
void dispatch_on_change(void *dispatch);
/* Decides about a command that another node has forwarded. For node_options.judge, with dispatch as
 * context. */
enum node_outcome dispatch_judge(void *dispatch, struct bytes caller, struct bytes command,
                                 struct buf *event);
/* Calls the watchers when the status becomes too old and when it is recent again. Must be called
 * several times per election timeout, by a thread that waits for no disk. */
void dispatch_look_at_age(struct dispatch *dispatch);
/* Ends all subscriptions and publishes with UNAVAILABLE, DRAINING. */
void dispatch_end_streams(struct dispatch *dispatch);
/* Stops the readers and frees dispatch. All subscriptions, publishes and unary calls must have
 * ended. Accepts NULL. */
void dispatch_destroy(struct dispatch *dispatch);

#endif
