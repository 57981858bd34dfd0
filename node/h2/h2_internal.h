/* What the files of this module share. */
#ifndef RAFTOGRAM_H2_INTERNAL_H
#define RAFTOGRAM_H2_INTERNAL_H

#include "base/clock.h"
#include "base/pool.h"
#include "h2/h2.h"

#include <nghttp2/nghttp2.h>
#include <pthread.h>
#include <stdatomic.h>

/* Memory of a call and its stream, without their messages. */
#define CALL_BYTES 2048u
/* One connection uses at most this part of the memory. */
#define CONNECTION_SHARE 8u
#define LARGE_BYTES (64u << 10)
/* A connection with fewer calls may always open another, which may be a health probe. */
#define FEW_CALLS 16u
#define MESSAGE_PREFIX_BYTES 5u /* of a gRPC message: flag and length */

/* How long a client may continue sending after its answer. */
#define LINGER_NS (3 * NS_PER_S)
/* A call gets a turn only while the unsent messages of its connection have less than this. */
#define UNSENT_BYTES_MAX (4u << 20)

#define H2_BLOCK_SIZES 12

/* Free blocks of nghttp2, by size. Zeroed memory has none. */
struct h2_blocks {
    struct h2_block *kept[H2_BLOCK_SIZES];
    uint32_t counts[H2_BLOCK_SIZES];
};

struct h2_server {
    struct h2_server_options options; /* `memory` is never NULL */
    struct h2_server_handler handler;
    int port;
    struct net_port *net;
    struct net_loop *loop;
    atomic_bool is_closing;
    atomic_uint_fast64_t call_count;
    /* Server's thread. */
    struct list connections; /* by h2_connection.link */
    struct list waiting;     /* for a message, oldest first, by h2_call.waiting_link */
    uint32_t waiting_count;
    uint64_t inflated_bytes; /* in this round */
    struct list lingering;   /* answered early, oldest first, by h2_call.linger_link */
    struct list timed;       /* with a deadline, by h2_call.timed_link */
    struct net_timer timer;  /* for the calls of these three lists */
    struct h2_blocks blocks;
};

struct h2_connection {
    struct h2_server *server;
    struct net_connection *net; /* NULL while its calls are closed at its end */
    struct net_peer peer;
    struct list link;
    nghttp2_session *session;
    struct list calls; /* by h2_call.link */
    uint32_t call_count;
    uint32_t trusted_count;          /* of its calls */
    uint64_t frame_bytes;            /* of held_bytes: see h2_hold_frames() */
    atomic_uint_fast64_t held_bytes; /* bytes of the budget for its calls */
    atomic_bool is_full;  /* a message did not fit into its share, and none was sent since */
    uint64_t input_bytes; /* of held_bytes: all but outgoing messages */
    struct budget_claim input_claim;
    uint32_t owner;    /* of its newest call; 0 on the peers' port */
    struct list turns; /* calls that wait for a turn, by h2_call.turn_link */
    uint32_t turns_taken;
    uint64_t inflated_bytes; /* since its last read */
    struct list sent;        /* calls that await on_sent, by h2_call.sent_link */
    uint64_t unsent_bytes;   /* bytes of its calls' unsent messages */
    bool is_watched;         /* its deadline is near */
    bool is_greeted;         /* the client's first frame arrived */
    bool is_leaving;         /* is closed after everything is written */
    uint64_t born_ns;
    uint64_t heard_ns;  /* when the last bytes arrived */
    uint64_t sent_ns;   /* when the last frame was written */
    uint64_t pinged_ns; /* time of the unanswered ping; 0: none */
    uint64_t ping_ns;   /* time of the client's last ping */
    unsigned ping_strikes;
    void *luggage; /* of the handler */
};

enum h2_encoding { H2_PLAIN, H2_DEFLATED, H2_ENCODING_UNKNOWN };

/* An outgoing message: the prefix and the bytes, which `owner` holds. */
struct h2_outgoing {
    uint8_t prefix[MESSAGE_PREFIX_BYTES];
    struct bytes bytes;
    void (*release)(void *owner);
    void *owner;
    size_t sent; /* of prefix and bytes */
    struct budget_claim claim;
    bool is_set;
};

struct h2_answer {
    int code;
    char *message; /* percent-encoded; NULL: none */
    char *trailer_keys[H2_TRAILERS_MAX];
    struct buf trailers[H2_TRAILERS_MAX]; /* encoded for the wire */
    size_t trailer_count;
};

struct h2_call {
    struct net_task pump; /* queued while is_queued */
    atomic_uint references;
    struct h2_server *server;
    /* Server's thread. */
    struct h2_connection *connection; /* NULL after the end of the call */
    int32_t stream_id;
    uint32_t position; /* see h2_call_position() */
    struct list link;
    struct list waiting_link;
    struct list timed_link;
    struct list linger_link;
    uint64_t linger_ns; /* since when */
    struct list turn_link;
    struct list sent_link;
    struct h2_call_events events;
    bool is_accepted;
    bool is_trusted;
    bool is_waiting;
    uint8_t extra_waits; /* used for this message */
    bool is_receiving;
    bool is_half_closed;
    bool has_turn;
    uint64_t unsent_bytes; /* its part of the connection's unsent_bytes */
    bool is_submitted;     /* nghttp2 has the response headers */
    bool is_answered;      /* nghttp2 has the status */
    bool is_feeding;
    /* Request headers, until the call begins. */
    bool is_post;
    bool is_grpc;
    const char *response_type; /* static; NULL: the request has no content-type */
    bool is_timeout_bad;
    enum h2_encoding encoding;
    size_t header_bytes;
    char *path;
    /* The first authorization header, if it fits. Most calls have no other metadata. */
    uint8_t authorization[64];
    uint8_t authorization_size;
    bool has_authorization;
    struct buf metadata; /* the others; repeated: key, NUL, u32 size, value */
    uint64_t begin_ns;   /* when the wait for a message began */
    uint64_t deadline_ns;
    /* Request bytes: an incomplete message, and bytes that arrived while no receive was
     * outstanding. */
    struct buf partial;
    struct buf backlog;
    uint64_t too_large;    /* size of the message that is being discarded; 0: none */
    uint64_t discard_left; /* bytes left to discard */
    uint64_t held_bytes;   /* bytes of the budget, without `outgoing` and the next */
    uint64_t kept_bytes;   /* see h2_call_keep() */
    uint64_t base_bytes;   /* of held_bytes: the call itself and its metadata */
    uint64_t given_bytes;  /* of held_bytes: the message of the on_message that runs */
    uint64_t unsent_ns;    /* since when the answer waits without progress; 0: it does not */
    uint64_t outgoing_ns;  /* since when `outgoing` waits */
    uint32_t owner;        /* set before other threads know the call */

    pthread_mutex_t lock; /* guards all below */
    bool is_queued;
    bool is_headers_wanted;
    atomic_bool is_finishing; /* this and the next may be read without the lock */
    atomic_bool is_closed;
    bool is_turn_over;
    bool is_input_refused; /* `answer` has why; only the server's thread writes it */
    const struct h2_metadata *more_headers;
    size_t more_header_count;
    struct h2_outgoing heartbeat; /* precedes `outgoing` */
    struct h2_outgoing outgoing;
    struct h2_answer answer;
};

static inline uint64_t h2_now_ns(const struct h2_server *server)
{
    return net_now_ns(server->loop);
}

/* Has the time limits of calls checked no later than `due_ns`. */
static inline void h2_check_at(struct h2_server *server, uint64_t due_ns)
{
    if (due_ns < server->timer.due_ns) {
        net_timer_set(&server->timer, due_ns);
    }
}

/* Marks the connection as having something to write. */
static inline void h2_connection_mark(struct h2_connection *connection)
{
    if (connection->net != NULL) {
        net_wake(connection->net);
    }
}

/* A connection is trusted while one of its calls is. */
static inline void h2_call_set_trusted(struct h2_call *call, bool is_trusted)
{
    struct h2_connection *connection = call->connection;
    if (call->is_trusted == is_trusted) {
        return;
    }
    call->is_trusted = is_trusted;
    connection->trusted_count += is_trusted ? 1 : -1;
    if (connection->net != NULL) {
        net_trust(connection->net, connection->trusted_count > 0);
    }
}

/* ---- blocks.c ---- */

/* For sessions that are used by one thread at a time, and end before h2_blocks_finish(). */
nghttp2_mem h2_blocks_allocator(struct h2_blocks *blocks);
void h2_blocks_finish(struct h2_blocks *blocks);

/* ---- memory.c ---- */

/* Charges an outgoing message to its connection and its call's owner. False: it does not fit. Any
 * thread, with the call's lock. */
bool h2_take_output(struct h2_call *call, uint64_t bytes, bool is_unary);
void h2_give_output(struct h2_connection *connection, struct budget_claim *claim);
/* Takes bytes of the budget for anything else. Returns false beyond the limit of the connection, of
 * its owner, or of all. Server's thread. */
bool h2_take(struct h2_connection *connection, uint64_t bytes, bool is_large);
/* As h2_take(), but never fails. */
void h2_take_over(struct h2_connection *connection, uint64_t bytes);
void h2_give(struct h2_connection *connection, uint64_t bytes);
/* Accounts for the frames that wait in nghttp2 beyond those of the calls: a client can provoke them
 * and not read (CVE-2019-9514). Returns false if they are too many. */
bool h2_hold_frames(struct h2_connection *connection);
/* Resets the calls whose client takes no answer, if their deadline has passed or others need their
 * slots or memory. Returns true if some answer waits for the client. */
bool h2_reset_stalled(struct h2_connection *connection);
/* On the peers' port: false if `bytes` more would exceed the share of the connection's address. */
bool h2_stranger_may_hold(const struct h2_connection *connection, uint64_t bytes);

/* ---- connection.c ---- */

/* `context` is the server. */
void h2_connection_open(void *context, struct net_connection *net);

/* ---- ping.c ---- */

/* Sends GOAWAY. Calls that the client sent before it read that are still served. */
void h2_connection_goaway(struct h2_connection *connection);
void h2_connection_on_ping(struct h2_connection *connection, const nghttp2_frame *frame);

/* ---- request.c: frames to calls ---- */

void h2_set_request_callbacks(nghttp2_session_callbacks *callbacks);

/* ---- call.c ---- */

/* Returns NULL if out of memory. */
struct h2_call *h2_call_create(struct h2_connection *connection, int32_t stream_id);
/* Called after the headers. */
void h2_call_begin(struct h2_call *call);
void h2_call_feed(struct h2_call *call, const uint8_t *data, size_t size);
void h2_call_half_close(struct h2_call *call);
/* Called for a call that was answered before its client had sent everything. Reads and drops the
 * rest for a while: if the stream is reset while a client writes, some clients (Node's) never read
 * the answer. */
void h2_call_linger(struct h2_call *call);
void h2_call_reset(struct h2_call *call);
/* Called at the end of the stream. */
void h2_call_close(struct h2_call *call);
void h2_call_end(struct h2_call *call, int code, const char *message);
void h2_call_end_for_memory(struct h2_call *call);
/* Called when its message is complete or the call is over. */
void h2_call_stop_waiting(struct h2_call *call);
/* Queues h2_call_pump(). Requires the lock. */
void h2_call_wake(struct h2_call *call);

/* ---- answer.c ---- */

extern struct pool h2_calls; /* of h2_call */

void h2_call_pump(struct net_task *post);
/* Answers in HTTP alone, such as 415. */
void h2_call_refuse(struct h2_call *call, const char *http_status, const char *message);
/* Releases the bytes and gives their share of the budget back. */
void h2_outgoing_finish(struct h2_connection *connection, struct h2_outgoing *outgoing);
const struct h2_status *h2_no_memory(const struct h2_call *call);
void h2_answer_finish(struct h2_answer *answer);

/* ---- text.c ---- */

/* Returns gRPC's "Percent-Encoded" text, allocated; NULL if out of memory. */
char *h2_percent_encode(const char *text);
/* Returns false for a malformed timeout. */
bool h2_parse_timeout(struct bytes text, uint64_t *out_ns);
/* Returns whether the type is application/grpc, alone or with +subtype or ;parameters. */
bool h2_is_grpc_type(struct bytes type);
/* Returns the response's content-type: application/grpc, with the request's +json or +proto. */
const char *h2_response_type(struct bytes request_type);
enum h2_encoding h2_parse_encoding(struct bytes name);

#endif
