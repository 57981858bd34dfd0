/* gRPC for nodes and tools: a loop (the C core's completion queue and its thread), and client
 * channels of the C core with unary calls and streams. It carries bytes. The caller interprets
 * them.
 *
 * Threads: callbacks run on the loop's thread. Other functions may be called from any thread. No
 * callback runs inside a function of this module, unless its comment says so. A visitor
 * (rpc_loop_begin_visit()) may stand in for the loop's thread, but never runs beside it.
 * Shutdown: rpc_channel_destroy() for all, then rpc_loop_destroy(). */
#ifndef RAFTOGRAM_RPC_RPC_H
#define RAFTOGRAM_RPC_RPC_H

#include "base/buf.h"
#include "base/clock.h"
#include "base/latency.h"
#include "tls/nodes.h"

#include <grpc/grpc.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* ---- loop ---- */

struct rpc_loop;

/* Starts a thread named `name` (15 characters at most). The first loop calls grpc_init().
 * Errors: ERR_IO. */
int rpc_loop_create(const char *name, struct rpc_loop **out);
/* Creates a loop on the thread of `host`, which must outlive it. gRPC's poller lets one thread at a
 * time wait for all connections, so that two threads would wake each other for each event. */
struct rpc_loop *rpc_loop_share(struct rpc_loop *host);
/* Waits for the thread. Requires that all servers, channels and references to calls are released.
 * Accepts NULL. */
void rpc_loop_destroy(struct rpc_loop *loop);
/* Returns whether the caller runs on the loop's thread. */
bool rpc_loop_is_current(const struct rpc_loop *loop);
/* Runs `fn(context)` on the loop's thread, once, at `deadline_ns` of the monotonic clock (0: as
 * soon as possible), after the events that are queued.
 * Errors: ERR_NOMEM; ERR_CLOSED while the loop is being destroyed. Posts that are not due by then
 * run early, so that no context is lost. */
int rpc_loop_post(struct rpc_loop *loop, uint64_t deadline_ns, void (*fn)(void *context),
                  void *context);

/* Sets the function that the loop's thread runs after queued events, on two occasions: when
 * rpc_loop_turn_soon() asked for it, and at the time that it returned last (monotonic ns;
 * UINT64_MAX: only when asked). It suits work that begins and ends with calls, since a switch of
 * threads costs more than all else about a call. `fn` NULL removes it. After the return, the
 * previous function does not run any more. A loop has one such function. Not from the loop's
 * thread, and not for a sharing loop (CHECKed). */
void rpc_loop_set_turn(struct rpc_loop *loop, uint64_t (*fn)(void *context), void *context);
/* Requests a turn. Any thread, also before rpc_loop_set_turn(). Several requests before a turn
 * count as one. */
void rpc_loop_turn_soon(struct rpc_loop *loop);
/* Returns how late turns began after they were requested or due. Any thread. */
void rpc_loop_turn_delays(const struct rpc_loop *loop, struct latency_counts *out);
/* Returns the delay of the current turn. Only in a turn. */
uint64_t rpc_loop_turn_delay_ns(const struct rpc_loop *loop);

/* A visit saves a wake-up. Between these two calls, the posts and turns that the calling thread
 * asks for do not wake the loop. At the end, if the loop's thread is still asleep, the caller runs
 * what is due, including up to two turns, and counts as the loop's thread meanwhile. So it must
 * hold no lock that these take, and may be kept as long as they take. After a long turn, the loop's
 * thread is woken instead for a while. Not from the thread of any loop. */
void rpc_loop_begin_visit(struct rpc_loop *loop);
void rpc_loop_end_visit(struct rpc_loop *loop);
/* Leaves all work to the loop's own thread until `until_ns`. Only in a turn. */
void rpc_loop_refuse_visits(struct rpc_loop *loop, uint64_t until_ns);
/* A turn is long from this duration on. The default and the maximum are 25 ms, which an ordinary
 * turn of a busy node stays below even if it is preempted. */
void rpc_loop_set_long_turn(struct rpc_loop *loop, uint64_t duration_ns);
/* Returns the id of the loop's own thread, also to a visitor. Only in a turn. */
pid_t rpc_loop_thread_id(const struct rpc_loop *loop);

/* ---- client ---- */

struct rpc_channel;

struct rpc_metadata {
    const char *key; /* lower case */
    struct bytes value;
};

/* The most that a compressed message may become. Nodes compress nothing. */
#define RPC_INFLATED_BYTES_MAX (128u << 10)

/* TLS of a client. The texts are PEM, and are copied. */
struct rpc_client_tls {
    const char *ca;   /* of the server's certificate; NULL: the system's CAs */
    const char *cert; /* of the client; NULL: none */
    const char *key;
};

struct rpc_channel_options {
    const char *address; /* the server's name in requests */
    /* NULL, or what to dial, by rpc_name_target(). If NULL, gRPC looks `address` up within the time
     * of a dial, unless it is an IP address. */
    const char *target;
    /* NULL: plain. The certificate must be for the host of `address`. */
    const struct rpc_client_tls *tls;
    /* Or TLS between nodes: the certificate must be for `node_name`, or for any node if that is
     * NULL. NULL: plain. */
    struct tls_nodes *nodes;
    const char *node_name;
    const char *authorization; /* sent with every call; copied; NULL: none */
    uint32_t backoff_min_ms;   /* reconnect; 0: 50; gRPC 1.51 uses at least 100 (+-20 %) */
    uint32_t backoff_max_ms;   /* 0: 1000 */
    uint32_t keepalive_ms;     /* pings, also without calls; 0: none */
    uint32_t receive_bytes_max;
};

/* Creates a channel with its own subchannel pool. It connects when first used. Errors:
 * ERR_ACCESS (the node is isolated), ERR_NOMEM. */
int rpc_channel_create(struct rpc_loop *loop, const struct rpc_channel_options *options,
                       struct rpc_channel **out);
/* Requires that its calls are over. Accepts NULL. */
void rpc_channel_destroy(struct rpc_channel *channel);
/* Returns whether all its calls are over. */
bool rpc_channel_is_idle(const struct rpc_channel *channel);
/* Resets the reconnect backoff and dials. Calls that do not wait for readiness fail until the dial
 * has ended. */
void rpc_channel_reset_backoff(struct rpc_channel *channel);

/* The result of a client call. Views are valid during the callback only. */
struct rpc_result {
    int code; /* GRPC_STATUS_* */
    const char *message;
    struct bytes details;  /* grpc-status-details-bin, raw; empty when absent */
    struct bytes response; /* unary and OK: the message, data not NULL (OK without one is
                              reported as INTERNAL); otherwise data NULL */
};

struct rpc_client_events {
    /* Streams: the server established the stream by rpc_call_send_headers() or sent its first
     * message. Not called for a refused stream. May be NULL. */
    void (*on_headers)(void *context);
    /* Streams: one message. The next is read when this returns. */
    void (*on_message)(void *context, struct bytes message);
    /* Streams: the transport took the message of rpc_stream_send(). */
    void (*on_sent)(void *context);
    /* Called exactly once, as the last event. */
    void (*on_closed)(void *context, const struct rpc_result *result);
    void *context;
};

#define RPC_CLIENT_METADATA_MAX 16

struct rpc_client_call; /* one outgoing call; lives until on_closed returned and
                           rpc_client_release() */

/* Options of a call. A refused dial ends it at once. */
struct rpc_client_options {
    const char *path;                    /* /package.Service/Method */
    uint64_t deadline_ns;                /* monotonic; UINT64_MAX: none */
    const struct rpc_metadata *metadata; /* copied */
    size_t metadata_count;
};

/* Starts a call with one request and one answer. Sets `out` before the first callback. Errors (no
 * callback then): ERR_INVALID (metadata that HTTP/2 cannot carry, or too much). */
int rpc_unary(struct rpc_channel *channel, const struct rpc_client_options *options,
              struct bytes request, const struct rpc_client_events *events,
              struct rpc_client_call **out);
/* Opens a stream in both directions; client and server streaming are special cases. Otherwise as
 * rpc_unary(). */
int rpc_stream_open(struct rpc_channel *channel, const struct rpc_client_options *options,
                    const struct rpc_client_events *events, struct rpc_client_call **out);
/* Sends one message. The next may be sent after on_sent (CHECKed). `is_more_coming` lets the
 * transport wait for the next message (GRPC_WRITE_BUFFER_HINT). Errors: ERR_CLOSED. */
int rpc_stream_send(struct rpc_client_call *call, struct bytes message, bool is_more_coming);
/* Half-closes the stream after an outstanding send. Later sends return ERR_CLOSED. */
void rpc_stream_close_send(struct rpc_client_call *call);
/* Cancels the call. on_closed follows with GRPC_STATUS_CANCELLED, unless the call is already
 * over. */
void rpc_client_cancel(struct rpc_client_call *call);
/* Verifies the certificate of the node that has answered, and says what it is for. In on_closed
 * only. */
bool rpc_client_verify(struct rpc_client_call *call, struct tls_nodes *nodes,
                       struct tls_names *out);
/* Drops the caller's reference. Required once for each started call. */
void rpc_client_release(struct rpc_client_call *call);

#endif
