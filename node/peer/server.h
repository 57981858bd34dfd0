/* The gRPC server for other nodes, whose calls are handled on a loop of rpc/rpc.h. It carries
 * bytes. The rest of this module interprets them.
 *
 * Threads: callbacks run on the loop's thread. Other functions may be called from any thread. No
 * callback runs inside one of these functions.
 * Shutdown: rpc_server_stop(), rpc_server_destroy(), then rpc_loop_destroy(). */
#ifndef RAFTOGRAM_PEER_SERVER_H
#define RAFTOGRAM_PEER_SERVER_H

#include "h2/h2.h"
#include "rpc/rpc.h"

/* A server reads, decrypts and checks on a thread of its own (h2/h2.h). A call is a stranger's
 * until rpc_call_trust(). Strangers share a bound of memory, must send a message within 10 s, and
 * lose their connections to newer ones. */
#define RPC_STRANGERS_BYTES_MAX \
    (80u << 20) /* a quarter for an address, an eighth for a connection */

struct rpc_server;
struct rpc_call; /* one incoming call; reference counted */

struct rpc_server_handler {
    /* A call arrived: its path, metadata and deadline are known. The handler sets the call's events
     * by rpc_call_accept() or answers with rpc_call_finish(), before it returns (CHECKed). */
    void (*on_call)(void *context, struct rpc_call *call);
    void *context;
};

struct rpc_server_options {
    const char *address;           /* host:port; port 0 picks one, see rpc_server_port() */
    uint32_t receive_bytes_max;    /* larger messages end their call with RESOURCE_EXHAUSTED */
    uint32_t metadata_bytes_max;   /* of all request headers */
    uint32_t keepalive_ms;         /* interval of the server's pings; 0: none */
    uint32_t ping_interval_min_ms; /* clients may ping this often, with or without calls */
    struct listen_fault *fault;    /* NULL, or receives why listening failed */
    /* NULL: plain. Otherwise TLS and plain connections are served, and the handler asks
     * rpc_call_verify() about each call. Outlives the server. */
    struct tls_nodes *tls;
};

/* Listens on all addresses of a name. Address reuse is off, so that a port in use is an error.
 * Calls may arrive before it returns. Errors: ERR_BUSY, ERR_ACCESS, ERR_INVALID (cannot listen; see
 * `fault`), ERR_NOMEM. */
[[nodiscard]] int rpc_server_create(struct rpc_loop *loop, const struct rpc_server_options *options,
                                    const struct rpc_server_handler *handler,
                                    struct rpc_server **out);
[[nodiscard]] int rpc_server_port(const struct rpc_server *server);
/* Refuses new connections and sends GOAWAY. Running calls continue. */
void rpc_server_close(struct rpc_server *server);
/* Closes, waits up to grace_ms for running calls, cancels the rest, waits for them. Blocks; not
 * from the loop's thread. */
void rpc_server_stop(struct rpc_server *server, uint32_t grace_ms);
/* After rpc_server_stop(). Accepts NULL. */
void rpc_server_destroy(struct rpc_server *server);

struct rpc_call_events {
    /* One request message (a view, valid during the callback); after rpc_call_receive(). */
    void (*on_message)(struct rpc_call *call, struct bytes message, void *context);
    /* The client half-closed: no more messages. */
    void (*on_half_close)(struct rpc_call *call, void *context);
    /* The message given to rpc_call_send() has left for the transport: the next may be sent.
     * May be NULL. */
    void (*on_sent)(struct rpc_call *call, void *context);
    /* Called exactly once, as the last event: the call is over (finished, cancelled by the client,
     * deadline passed, connection lost). The context may be freed. References to the call must
     * still be dropped. */
    void (*on_closed)(struct rpc_call *call, bool is_cancelled, void *context);
    void *context;
    /* The message is given only after the half-close. A second one ends the call with INTERNAL. */
    bool is_unary;
};

/* These are valid until on_closed or as long as a reference is held. */
/* The request, for its path, metadata and deadline. */
const struct h2_call *rpc_call_request(const struct rpc_call *call);
/* "ipv4:HOST:PORT" or "ipv6:[HOST]:PORT". */
const char *rpc_call_peer(const struct rpc_call *call);

/* Returns whether the other node's certificate was good when the call began. If not, also for a
 * plain connection, gives the reason. */
bool rpc_call_verify(const struct rpc_call *call, char reason[TLS_REASON_BYTES_MAX]);
/* True if its connection is not encrypted. */
bool rpc_call_is_plain(const struct rpc_call *call);
/* What the verified certificate is for; NULL: there is none. */
const struct tls_names *rpc_call_names(const struct rpc_call *call);

/* Starts the call's events. In on_call only (CHECKed). No message is read before
 * rpc_call_receive(). */
void rpc_call_accept(struct rpc_call *call, const struct rpc_call_events *events);
/* Says that the call is a member's: it is served first, is read ahead, and strangers cannot take
 * its connection or memory. The handler bounds the number of such calls. */
void rpc_call_trust(struct rpc_call *call);
/* Reads one more message. At most one receive is outstanding (CHECKed). Does nothing after the
 * half-close. */
void rpc_call_receive(struct rpc_call *call);
/* Sends the initial metadata, unless they were sent. The client then sees the stream as
 * established. */
void rpc_call_send_headers(struct rpc_call *call);
/* Sends one message. The next may be sent after on_sent (CHECKed). Copies `message`.
 * Errors: ERR_CLOSED (the call is over), ERR_FULL (it was ended for its memory), ERR_NOMEM. */
[[nodiscard]] int rpc_call_send(struct rpc_call *call, struct bytes message);
/* Ends the call. Later functions do nothing, and the only event left is on_closed. If several
 * threads finish the call, the first wins. `message` (may be NULL) is the unary answer, sent in one
 * batch. The status follows an outstanding send. Any thread. Copies everything. */
void rpc_call_finish(struct rpc_call *call, const struct bytes *message,
                     const struct h2_status *status);
/* References keep the object, not the call, alive for other threads. */
void rpc_call_ref(struct rpc_call *call);
void rpc_call_unref(struct rpc_call *call);

#endif
