/* What server.c, call.c and handover.c share. Two threads work on a call: the port's (h2/h2.h)
 * reads and writes, and the loop's runs the handler.
 *
 * Locks: a call's lock may be held when that of the handover is taken, never the other way round.
 */
#ifndef RAFTOGRAM_PEER_SERVER_INTERNAL_H
#define RAFTOGRAM_PEER_SERVER_INTERNAL_H

#include "peer/server.h"

#include <pthread.h>

/* ---- handover.c ---- */

#define RPC_LANES 256

/* A call that has events for the loop's thread. */
struct rpc_due {
    struct list link;
    void (*run)(struct rpc_due *due);
    uint32_t address_hash; /* of its client; chooses the lane */
    bool has_run;          /* guarded by the handover's lock */
};

/* The strangers' calls of one address, and of those whose hashes collide with it. */
struct rpc_lane {
    struct list link;
    struct list dues; /* by rpc_due.link */
};

struct rpc_handover {
    struct rpc_loop *loop;
    pthread_mutex_t lock; /* guards all below */
    pthread_cond_t emptied;
    struct list trusted; /* by rpc_due.link */
    struct list waiting; /* lanes that take turns, by rpc_lane.link; some may be empty */
    struct rpc_lane lanes[RPC_LANES];
    bool is_posted; /* to the loop, or running there */
};

void rpc_handover_init(struct rpc_handover *handover, struct rpc_loop *loop);
void rpc_handover_finish(struct rpc_handover *handover);
/* Runs `due` once on the loop's thread. It may be added again when it runs. Any thread. */
void rpc_handover_add(struct rpc_handover *handover, struct rpc_due *due, bool is_trusted);
/* Removes `due`, unless it has ever run. Returns whether it did. So calls that come and go do not
 * pile up before a loop that is slow. */
bool rpc_handover_take_back(struct rpc_handover *handover, struct rpc_due *due);
/* Waits until nothing is due or running. */
void rpc_handover_wait(struct rpc_handover *handover);

/* ---- server.c ---- */

struct rpc_server {
    struct h2_server *h2;
    struct rpc_server_handler handler;
    struct tls_nodes *tls; /* NULL: plain */
    struct budget memory;  /* of calls that are not trusted */
    struct rpc_handover handover;
};

/* What a connection's certificate proves. */
struct rpc_proof {
    bool is_plain;
    bool is_good;
    struct tls_names names;            /* if it is good */
    char reason[TLS_REASON_BYTES_MAX]; /* if not */
};

/* ---- call.c ---- */

/* Accepts a call of the port and hands it to the loop. Port's thread. Errors: ERR_NOMEM. */
int rpc_call_begin(struct rpc_server *server, struct h2_call *h2, const struct rpc_proof *proof);

#endif
