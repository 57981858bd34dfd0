/* The connection layer under every port: event loops, listeners, TLS, output queues, deadlines,
 * eviction, memory charges and draining. Idle connections cost no CPU time: only a broadcast visits
 * them.
 *
 *   struct net_port        listeners, limits and one or more loops, each with a thread of its own
 *   struct net_connection  one socket; it stays on one loop
 *   struct net_protocol    the callbacks that interpret its bytes
 *
 * Callbacks run on the connection's loop, and never inside a function of this header. Functions of
 * a connection or a timer must be called on its loop. The others may be called on any thread.
 *
 * Reading order: port.c, listener.c, eviction.c (who is evicted), loop.c, life.c, input.c,
 * output.c; then connection.c, task.c and memory.c, which they all use. */
#ifndef RAFTOGRAM_NET_NET_H
#define RAFTOGRAM_NET_NET_H

#include "base/budget.h"
#include "base/buf.h"
#include "base/client_address.h"
#include "base/list.h"
#include "base/listen.h"
#include "tls/tls.h"

#include <ev.h>
#include <stdatomic.h>
#include <stdint.h>

#define NET_LOOPS_MAX 64
#define NET_READ_BYTES_MAX 65536
#define NET_KERNEL_UNSENT_BYTES_MAX 131072 /* of a socket, plus one packet of up to 64 KiB */
#define NET_LIFTED_MAX 16                  /* sockets of a loop that may exceed that limit */
#define NET_NEVER UINT64_MAX

struct net_connection;
struct net_loop;
struct net_port;

/* ---- tasks and timers ---- */

/* Work for a loop, embedded in the object that it is for. Zeroed, with `run` set. */
struct net_task {
    struct list link;
    void (*run)(struct net_task *task);
    atomic_bool is_posted;
};

/* Runs the task once, soon. A task that is posted and has not started is not posted again. */
void net_post(struct net_loop *loop, struct net_task *task);
/* As net_post(), but if the loop sleeps, runs the task and sends its output on this thread, which
 * saves a wake-up. The caller holds no lock. */
void net_run(struct net_loop *loop, struct net_task *task);
/* As net_post(), with fair scheduling, for work whose cost a client controls. Owners (see
 * net_set_owner()) take turns and are charged for the time, and all such tasks share one time slice
 * of each iteration. One owner's tasks run in order. Call it on the loop. Returns false if the task
 * was posted already. */
bool net_post_in_turn(struct net_loop *loop, uint32_t owner, struct net_task *task);
bool net_is_current(const struct net_loop *loop);
/* The monotonic time at which the current iteration began. On the loop. */
uint64_t net_now_ns(const struct net_loop *loop);
/* From 0 to the port's loop_count - 1. */
size_t net_loop_index(const struct net_loop *loop);

struct net_timer {
    ev_timer watcher;
    struct net_loop *loop;
    void (*run)(struct net_timer *timer);
    uint64_t due_ns;
    uint64_t armed_ns; /* when the watcher fires; never after due_ns */
};

void net_timer_init(struct net_timer *timer, struct net_loop *loop,
                    void (*run)(struct net_timer *timer));
/* Replaces the time at which it runs once. Postponing is free. NET_NEVER stops it, which is
 * required before it is freed. */
void net_timer_set(struct net_timer *timer, uint64_t due_ns);

/* ---- protocols ---- */

enum net_goodbye {
    NET_DRAIN,   /* finish the work in progress, and have the client go elsewhere */
    NET_EVICTED, /* closed after the callback; net_flush() can send a last message */
};

/* `state` is that of net_attach(). */
struct net_protocol {
    /* Returns how many bytes it has consumed. The rest is offered again after net_resume(). */
    size_t (*data)(void *state, struct bytes bytes);
    /* The client has closed its side. Repeated after each net_resume(). NULL: the connection is
     * closed when no input is left. */
    void (*ended)(void *state, bool has_input);
    /* The socket has taken all output, or net_wake() was called and there is none. */
    void (*writable)(void *state);
    void (*timeout)(void *state);
    void (*goodbye)(void *state, enum net_goodbye why);
    /* See net_port_notify(). May be NULL. */
    void (*notice)(void *state);
    /* The last callback. The connection must not be used in it or later. */
    void (*closed)(void *state);
    size_t read_bytes; /* in one iteration; at most NET_READ_BYTES_MAX */
    /* A client that takes no output for so long is closed. 0: only while memory is short. */
    uint32_t stall_ms;
    /* The protocol calls net_flush() after writing, so all its connections can share one large
     * buffer. */
    bool is_flushing;
};

/* Sets the protocol. Called again inside `data`, it upgrades the connection: the earlier protocol
 * gets `closed` when that callback has returned, and the new one gets the remaining input. */
void net_attach(struct net_connection *connection, const struct net_protocol *protocol,
                void *state);

/* ---- connections ---- */

struct net_peer {
    char address[CLIENT_ADDRESS_BYTES_MAX];
    uint16_t port;
    bool is_local;
};

const struct net_peer *net_peer(const struct net_connection *connection);
struct net_loop *net_loop_of(const struct net_connection *connection);
/* NULL: the listener has no TLS. */
const struct tls_connection *net_tls(const struct net_connection *connection);
/* Only to identify the connection: all I/O is this module's. */
[[nodiscard]] int net_descriptor(const struct net_connection *connection);

/* Queues a copy, which is sent at the end of the iteration. The protocol must limit how much it
 * queues. Without memory the connection is closed. */
void net_write(struct net_connection *connection, struct bytes bytes);
/* As net_write(), without a copy. The bytes must stay valid until `writable` or `closed`. */
void net_lend(struct net_connection *connection, struct bytes bytes);
/* Sends now. Returns true if nothing is left and the connection is open. What `writable` writes and
 * sends this way causes no further `writable`. */
bool net_flush(struct net_connection *connection);
size_t net_unsent(const struct net_connection *connection);
/* For how long there has been unsent output. */
uint64_t net_queued_ns(const struct net_connection *connection);
/* For real-time data: keeps little unsent output in the kernel, where it cannot be seen. */
void net_keep_queue_short(struct net_connection *connection);
/* True if the client has received all output, also what the kernel has taken. A system call. */
bool net_is_drained(const struct net_connection *connection);
/* Tells a slow client from a dead one, since a ping may be queued behind megabytes. True if output
 * was waiting in the kernel at the previous call, and the client has since received 16 KiB or the
 * rest of it. Call it before a ping, and again when the response is late. A system call. */
bool net_check_backlog(struct net_connection *connection);
/* Requests a call of `writable`. */
void net_wake(struct net_connection *connection);
/* Has `data` called again with the input that it did not consume. */
void net_resume(struct net_connection *connection);
/* Replaces the time of `timeout`. */
void net_set_deadline(struct net_connection *connection, uint64_t due_ns);
/* Closes the connection at the end of the iteration, and drops its output. */
void net_close(struct net_connection *connection);
/* Closes the connection after its output. Input is discarded for a few more seconds, since the
 * kernel would answer it with a reset, and the client might lose the output. */
void net_finish(struct net_connection *connection);
/* Lets net_finish() discard input for up to `ms` from now, as long as it keeps coming: many clients
 * read nothing before they have sent all of a large request. */
void net_extend_linger(struct net_connection *connection, uint32_t ms);
/* Sets the connection's *owner*, a hash that identifies the client; at first, that of its address.
 * Connections that take much of the loop's time are read in turns by owner, so that one client
 * cannot starve the others. The owner is also charged for the connection's queues. */
void net_set_owner(struct net_connection *connection, uint32_t owner);
uint32_t net_owner(const struct net_connection *connection);
bool net_is_closed(const struct net_connection *connection);

/* ---- admission: eviction.c ---- */

/* An idle connection may be evicted for a new one. Connections begin idle. */
void net_set_idle(struct net_connection *connection, bool is_idle);
/* Called before work is accepted: marks the connection as not idle. Returns false if it is beyond
 * the port's limit, so that only probes may be served. */
bool net_admit(struct net_connection *connection);
/* Exempts the connection from all limits on connections, or returns it to the reserve. */
void net_trust(struct net_connection *connection, bool is_trusted);

struct net_policy {
    uint32_t reserve_max;       /* connections beyond the limit, for probes; at most 64 */
    uint32_t reserve_short_max; /* those among them that use descriptors kept from clients */
    uint32_t reserve_ms;        /* how long they may stay; 0: no limit */
    uint32_t descriptors_kept;  /* one of ACCEPT_KEPT_BY_* */
    uint32_t accepts_max;       /* in one iteration */
    uint32_t handshakes_max;    /* of one address in a second; 0: no limit */
};

extern const struct net_policy net_policy_for_clients;
/* For the Raft port, where every connection stays in the reserve until the protocol has verified a
 * member of the cluster and calls net_trust(). */
extern const struct net_policy net_policy_for_peers;

/* ---- ports ---- */

struct net_port_options {
    const char *name; /* of its threads, and in log lines */
    size_t loop_count;
    struct tls *tls; /* NULL: none; outlives the port */
    enum tls_protocol tls_protocol;
    const struct net_policy *policy;
    /* Admitted connections. Lowered, with a log line, to what descriptors and memory allow. */
    uint32_t connections_max;
    bool is_limited_to_half;   /* of the descriptors; else to seven eighths */
    uint32_t connection_bytes; /* memory of an idle connection, without TLS */
    struct budget *memory;     /* NULL: unlimited */
    /* Around the reads of one iteration. May be NULL. */
    void (*on_round)(void *context, bool is_begin);
    void *context;
};

struct net_listener_options {
    const char *address; /* host:port; port 0 picks one */
    bool is_plain;       /* without the port's TLS */
    /* Calls net_attach(), or else the connection is closed. `context` is the port's. */
    void (*open)(void *context, struct net_connection *connection);
};

/* Errors: ERR_NOMEM, ERR_IO. */
[[nodiscard]] int net_port_create(const struct net_port_options *options, struct net_port **out);
/* Before net_port_start(), at most three times. `number` may be NULL.
 * Errors: those of listen_sockets_open(). */
[[nodiscard]] int net_port_listen(struct net_port *port, const struct net_listener_options *options,
                                  struct listen_fault *fault, int *number);
/* Moves each connection whose first bytes, after TLS, pass `test` to the first loop of `target`.
 * There `open` gets it, with the target's context, and the bytes are offered again. Listeners with
 * `is_plain` are exempt. Before net_port_start(). Both ports have the same TLS and memory, and the
 * target stops last. */
void net_port_divert(struct net_port *port, bool (*test)(struct bytes first),
                     struct net_port *target,
                     void (*open)(void *context, struct net_connection *connection));
/* Starts the threads. Errors: ERR_NOMEM. */
[[nodiscard]] int net_port_start(struct net_port *port);
struct net_loop *net_port_loop(struct net_port *port, size_t index);
size_t net_port_connections(const struct net_port *port);
/* Calls `notice` for every connection, soon. */
void net_port_notify(struct net_port *port);
/* Between these two no callback of the port runs. Not on one of its loops. */
void net_port_pause(struct net_port *port);
void net_port_continue(struct net_port *port);
/* A hold keeps net_port_stop() waiting until it is released. Use it for work that outlives its
 * connection. Call both on a loop of the port. */
void net_port_hold(struct net_port *port);
void net_port_release(struct net_port *port);

/* Stops accepting, and says NET_DRAIN to all connections. Returns at once. */
void net_port_close(struct net_port *port);
/* Shuts down the sending side of all connections before the process ends. Returns at once. */
void net_port_hang_up(struct net_port *port);
/* Closes the port, waits up to grace_ms for connections that are not idle, closes all, and waits
 * for the holds. Tasks still run afterwards. Not on one of its loops. */
void net_port_stop(struct net_port *port, uint32_t grace_ms);
/* True once that grace is over: no response reaches a client any more. Any thread. */
bool net_port_is_stopping(const struct net_port *port);
/* After net_port_stop() and the last post, or if it was not started. Accepts NULL. */
void net_port_destroy(struct net_port *port);

/* ---- memory: memory.c ---- */

/* Kinds of partly received input. Each kind may use only a share of the memory budget. */
enum net_arriving {
    NET_HEADS,
    NET_BODIES,
    NET_MESSAGES,
    NET_UPLOADS,
    NET_ARRIVING_KINDS,
};

/* Never NULL. */
struct budget *net_memory(const struct net_port *port);
/* True if output that has waited since `since_ns`, and last moved at `progress_ns`, is to be
 * dropped because its memory is needed. On the loop. */
bool net_must_reclaim(const struct net_loop *loop, uint32_t owner, uint64_t since_ns,
                      uint64_t progress_ns);
/* Charges the budget for `bytes` more of an input that holds `held_bytes` so far. False:
 * refused. */
bool net_take_arriving(struct net_port *port, enum net_arriving kind, size_t held_bytes,
                       size_t bytes);
/* The same for a connection. An owner who holds little may exceed the kind's share. */
bool net_take_input(struct net_connection *connection, enum net_arriving kind, size_t held_bytes,
                    size_t bytes);
/* Tells the budget that the connection's owner holds `bytes` in total from net_take_input(). */
void net_attribute_input(struct net_connection *connection, size_t bytes);
void net_give_arriving(struct net_port *port, enum net_arriving kind, size_t bytes);
/* True if the budget is short, or large inputs have used up the share. */
bool net_is_short_for(const struct net_port *port, enum net_arriving kind);

#endif
