/* Keeps the log for voters that are absent or behind, so that they need no snapshot of a large
 * store. Every voter does, because any of them may lead when the absent one returns.
 *
 * Only the regular compaction asks here. An erasure and a disk that is short of space cut the log
 * regardless, and a voter whose entries are gone holds back nothing until it connects again. */
#ifndef RAFTOGRAM_DRIVER_OUTAGES_H
#define RAFTOGRAM_DRIVER_OUTAGES_H

#include "driver/node.h"

/* Limits of the log that is kept, however large the store is: a start reads all of the log, and
 * each entry takes 40 bytes of memory. */
#define NODE_OUTAGE_BYTES_MAX (UINT64_C(8) << 30)
#define NODE_OUTAGE_ENTRIES_MAX (1u << 21)

struct outage {
    bool is_kept;     /* the last compaction has left entries for it */
    bool is_given_up; /* entries that it may need were cut */
};

struct node_outages {
    struct outage voters[CLUSTER_MEMBERS_MAX];
    uint64_t kept_entries;
};

/* True if a store or snapshot of that size is large (node_options.large_store_bytes). */
bool node_is_large(const struct node *node, uint64_t bytes);
/* Returns how far the log may be cut, `target` at most. */
raft_index node_keep_for_outages(struct node *node, raft_index target);
/* Returns the last entry that this node has applied, and that no voter it knows to be behind lacks.
 * It is unlikely to read the log up to there again. */
raft_index node_consumed_index(const struct node *node);
/* Notes that the log's first index has moved, for whatever reason. */
void node_note_log_cut(struct node *node);
/* Keeps the log for a peer that has connected, even if it was given up: it needs what follows its
 * snapshot. */
void node_renew_outage(struct node *node, raft_member peer);

#endif
