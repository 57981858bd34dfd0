/* What the files of this module share. */
#ifndef RAFTOGRAM_NET_NET_INTERNAL_H
#define RAFTOGRAM_NET_NET_INTERNAL_H

#include "base/fair_queue.h"
#include "base/mailbox.h"
#include "net/net.h"

#include <pthread.h>

#define NET_DRAINED_BYTES_MIN 16384 /* less in one period of a slow client is no progress */
#define NET_LISTENERS_MAX (3 * LISTEN_ADDRESSES_MAX)

enum net_place {
    NET_NOWHERE, /* evicted or closed */
    NET_ADMITTED,
    NET_RESERVED,
    NET_TRUSTED,
};

struct net_listener {
    ev_io watcher;
    struct net_port *port;
    bool is_tls;
    bool is_plain; /* as in its options */
    void (*open)(void *context, struct net_connection *connection);
};

/* How long a finished connection waits for input or for its end. */
#define NET_LINGER_NS (5 * NS_PER_S)

struct net_connection {
    ev_io watcher;
    struct net_timer deadline;
    struct net_loop *loop;
    const struct net_listener *listener;
    const struct net_protocol *protocol; /* NULL: not attached yet, or not any more */
    void *state;
    struct tls_connection *tls; /* NULL: plain */
    struct list link;           /* in the loop's `arrivals`, then in its `connections` */
    struct list dirty_link;     /* in its `dirty` or `doomed` */
    struct list unread_link;    /* in its `unread` or `costly` */
    struct list blocked_link;
    struct list lifted_link;
    struct net_peer peer;
    bool is_paused; /* `input` waits for net_resume() */
    bool is_input_over;
    bool is_finishing;
    bool is_muted; /* its sending side is shut down */
    bool is_closed;
    bool may_divert;  /* its first bytes have not come yet */
    bool is_diverted; /* closed here, to continue on another port */
    bool has_short_queue;
    bool is_warned;   /* its time in the reserve is over */
    struct buf input; /* what the protocol has left */
    struct net_chunk *first;
    struct net_chunk *last;
    size_t unsent_bytes;
    size_t queued_bytes; /* since the queue was empty: what was lent is held until then */
    uint64_t queued_ns;  /* when the queue was last empty */
    size_t chunk_bytes;  /* allocated for the queue */
    struct budget_claim output_claim;
    struct budget_claim input_claim;
    uint64_t progress_ns;     /* when the socket last took bytes, or began to refuse them */
    uint64_t linger_end_ns;   /* see net_extend_linger() */
    uint64_t costly_until_ns; /* its reads wait for their turn until then */
    uint64_t acked_bytes;     /* at the last net_check_backlog() */
    uint64_t drained_ns;      /* while it is blocked: when kernel_bytes last fell */
    int kernel_bytes;         /* unacknowledged in the socket: the most since then */
    uint32_t owner;           /* 0: its address */
    bool had_backlog;         /* with acked_bytes */
    /* Set on arrival. */
    uint64_t born_ns;
    uint32_t address_hash;
    bool is_short; /* its descriptor is one of those that are kept from clients */
    /* Written under the port's lock. */
    bool is_idle;
    _Atomic enum net_place place;
    struct list eviction_link; /* in the port's `idle` or `reserve`, or in the loop's `evicted` */
};

struct net_loop {
    struct net_port *port;
    pthread_t thread;
    bool has_thread;
    struct mailbox mailbox;      /* of net_task.link */
    struct net_task settle_task; /* handles `arrivals`, `evicted` and the port's requests */
    struct net_task notify_task;
    /* Under the port's lock. */
    struct list arrivals;
    struct list evicted;
    /* Guards everything below, and the connections. Its holder counts as the loop. The loop's
     * thread holds it except while it polls. */
    pthread_mutex_t lock;
    struct ev_loop *ev;
    ev_io mailbox_watcher;
    bool is_changed; /* a watcher was changed, which a polling thread has not seen */
    bool is_drained;
    uint64_t now_ns;
    struct net_timer tick;
    uint64_t refused_total; /* of the budget, at the last tick */
    bool was_refused;       /* it had grown since the tick before */
    bool maps_large_blocks; /* see net_tune_allocator() */
    struct tls_port *tls;
    struct send_ring *ring;
    bool is_ring_tried;
    struct list tasks;
    struct list connections;
    struct list dirty;   /* have output, or wait for `writable` */
    struct list unread;  /* have input for which the socket does not become readable */
    struct list blocked; /* their sockets are full */
    struct list lifted;  /* exempt from NET_KERNEL_UNSENT_BYTES_MAX */
    size_t lifted_count;
    struct list doomed;
    struct fair_queue costly;             /* have input, and wait for their turn */
    struct fair_queue turns;              /* of net_post_in_turn() */
    const struct net_connection *writing; /* whose `writable` runs */
    struct net_chunk *spare;              /* a free one of the largest size */
    uint8_t *scratch;                     /* NET_READ_BYTES_MAX */
};

struct net_port {
    struct net_port_options options;
    struct budget *memory;
    struct budget unlimited;
    atomic_size_t arriving_bytes[NET_ARRIVING_KINDS];
    atomic_size_t connection_count;
    atomic_size_t holds; /* each connection has one, and the listeners have one together */
    atomic_bool is_closing;
    atomic_bool is_hanging_up;
    atomic_bool is_stopping;                   /* all connections are closed */
    atomic_bool is_over;                       /* the threads end */
    bool (*should_divert)(struct bytes first); /* of net_port_divert(); may be NULL */
    struct net_listener diversion;             /* of the target, without a socket */
    /* The first loop's. */
    struct net_listener listeners[NET_LISTENERS_MAX];
    size_t listener_count;
    size_t next_loop;
    uint8_t visits[4096]; /* new connections until visits_until_ns, by a hash of the address */
    uint64_t visits_until_ns;
    uint64_t peak_bytes; /* since memory was returned to the system */

    pthread_mutex_t lock;
    pthread_cond_t changed; /* while closing: `holds` or `busy_count` became 0 */
    struct list idle;       /* admitted and idle, the longest idle first */
    struct list reserve;    /* the oldest first */
    size_t admitted_count;
    size_t busy_count;
    struct net_loop loops[];
};

/* ---- task.c ---- */

/* Makes this thread count as `loop`, which may be NULL. Returns the previous one. */
struct net_loop *net_enter(struct net_loop *loop);
/* Runs the tasks that are queued at its start. */
void net_run_tasks(struct net_loop *loop);
/* Runs the tasks that wait for their owner's turn, for a limited time. */
void net_run_turns(struct net_loop *loop);

/* ---- memory.c ---- */

/* The memory of an idle connection of this port. */
uint64_t net_connection_bytes(const struct net_port *port);
/* While clients hold much, has large blocks returned to the system as soon as they are freed. */
void net_tune_allocator(struct net_loop *loop);
/* Returns freed memory to the system if much has been freed. On the first loop. */
void net_trim_memory(struct net_port *port, bool may_trim);

/* ---- eviction.c ---- */

/* Finds a place for a new connection. Returns true if another one is evicted for it. */
bool net_eviction_enter(struct net_connection *connection);
/* Evicts an idle connection to free its descriptor. Returns false if there is none. */
bool net_eviction_shed(struct net_port *port);
void net_eviction_leave(struct net_connection *connection);
/* Admits or evicts the loop's connections whose time in the reserve is over. */
void net_eviction_tick(struct net_loop *loop);

/* ---- connection.c ---- */

/* Returns a connection that has no loop yet, and holds its port; NULL without memory. */
struct net_connection *net_connection_create(const struct net_listener *listener,
                                             const struct net_peer *peer, uint32_t address_hash);
/* Polls for what the connection waits for. */
void net_watch(struct net_connection *connection);
bool net_wants_input(const struct net_connection *connection);

/* ---- output.c ---- */

/* Sends for the dirty connections, and calls `writable`. */
void net_flush_dirty(struct net_loop *loop, bool may_use_ring);
void net_drop_output(struct net_connection *connection);
/* Drops the output and shuts down the sending side. */
void net_mute(struct net_connection *connection);
void net_close_stalled(struct net_loop *loop);

/* ---- kernel_queue.c ---- */

void net_limit_kernel_queue(const struct net_port *port, int fd);
/* For a full socket. Returns whether it may take more now. */
bool net_lift_kernel_limit(struct net_connection *connection);
void net_restore_kernel_limit(struct net_connection *connection);
void net_restore_drained(struct net_loop *loop);
/* Makes the close a reset. The kernel would otherwise keep the output for minutes. */
void net_discard_kernel_queue(const struct net_connection *connection);

/* ---- input.c ---- */

/* Reads now, unless the connection has to wait for its turn. */
void net_read(struct net_connection *connection);
/* Reads those that wait, for a limited time. */
void net_read_costly(struct net_loop *loop);
void net_drop_input(struct net_connection *connection);

/* ---- life.c ---- */

/* Adopts arrivals, closes evicted connections, and carries out the port's requests. */
void net_settle(struct net_loop *loop);
void net_destroy_doomed(struct net_loop *loop);

/* ---- loop.c ---- */

/* A failed init owes a finish too. Errors: ERR_NOMEM, ERR_IO. */
[[nodiscard]] int net_loop_init(struct net_loop *loop, struct net_port *port);
void net_loop_finish(struct net_loop *loop);
void *net_loop_main(void *context);

#endif
