/* Stops a cluster that was bootstrapped only because its voters had lost their data.
 *
 * Empty nodes cannot tell a first start from a wipe. They learn of it when a member of the earlier
 * cluster, such as a replica, misses them at their addresses. The guard applies only to a node that
 * has bootstrapped without a backup, which the file `bootstrap` records. The file `wiped` then
 * keeps the node from starting again. No data is changed.
 *
 * A cluster that was started afresh on purpose, with the old ids and addresses, looks the same and
 * stops too. */
#ifndef RAFTOGRAM_DAEMON_WIPE_GUARD_H
#define RAFTOGRAM_DAEMON_WIPE_GUARD_H

#include "base/log_limit.h"
#include "driver/node.h"
#include "peer/transport.h"
#include "storage/data_dir.h"

#include <stdatomic.h>

#define WIPE_GUARD_TEXT_BYTES (CLUSTER_NODE_ID_BYTES_MAX + CLUSTER_ADDRESS_BYTES_MAX + 8)

struct wipe_guard {
    struct data_dir *dir;
    const char *raft_addr;
    bool is_bootstrap_noted;
    char bootstrap[WIPE_GUARD_TEXT_BYTES]; /* "CLUSTER_ID RAFT_ADDR"; "": none */
    char survivor[WIPE_GUARD_TEXT_BYTES];  /* "NODE_ID at RAFT_ADDR"; constant once is_wiped */
    atomic_bool is_wiped;
    struct log_limit warnings;
};

/* `raft_addr` is this node's in cluster.peers, or "". Both pointers must outlive the guard. */
void wipe_guard_init(struct wipe_guard *guard, struct data_dir *dir, const char *raft_addr);
/* The node's thread, after each turn. */
void wipe_guard_note_bootstrap(struct wipe_guard *guard, const struct node *node);
/* The node's thread; see peer_options.note_missed. Returns true if the process must end. */
bool wipe_guard_note_missed(struct wipe_guard *guard, const struct node *node, const char *asker_id,
                            const char *asker_addr, const struct peer_missing *missing);

/* Any thread. Errors: ERR_FOREIGN (the process must end; `error` says what to do). */
[[nodiscard]] int wipe_guard_check(const struct wipe_guard *guard, char *error, size_t error_size);
/* The same before a start, for what an earlier process has found. */
[[nodiscard]] int wipe_guard_check_dir(struct data_dir *dir, char *error, size_t error_size);

#endif
