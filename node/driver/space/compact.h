/* Compacts the log: decides when and how far, and what is kept for followers. */
#ifndef RAFTOGRAM_DRIVER_COMPACT_H
#define RAFTOGRAM_DRIVER_COMPACT_H

#include "driver/node.h"

#define NODE_HOLD_NS (30 * NS_PER_S) /* how long entries are kept for a peer without progress */
/* Growth after which compaction is checked before its interval ends. */
#define NODE_COMPACT_BYTES (64u << 20)
/* Size of the log on disk above which fewer entries than trailing_logs are kept. */
#define NODE_LOG_BYTES_MAX (256u << 20)
/* Size of the log on disk above which nothing is kept for peers, except by outages.h. */
#define NODE_HOLD_BYTES_MAX (1u << 30)
#define NODE_CUT_BYTES_MAX (256u << 20) /* removed from the log in one step */

/* Entries that are kept for a peer: all after `index`. */
struct log_hold {
    raft_index index;
    uint64_t until_ns;
    bool is_transfer; /* the peer receives a snapshot that ends at `index` */
    uint64_t lag;     /* entries that it lacked at the last check */
};

struct node_compaction {
    uint64_t at_ns;          /* time of the next check, */
    uint64_t at_bytes;       /* or size of the log at which it is made earlier */
    raft_index last_index;   /* applied_index at the last compaction */
    raft_index trailing_max; /* entries; as of the last check, so that it holds for all slices */
    bool is_due;
    bool is_overdue; /* it was due at the check before the last one already */
    bool is_flush_asked;
    struct log_hold holds[CLUSTER_MEMBERS_MAX];
};

void node_compaction_init(struct node *node);

/* Compacts the log if that is due. Called at the end of each turn. */
void node_compact(struct node *node);
/* Compacts at once, because the disk is full. Does nothing while entries are staged. */
void node_cut_for_room(struct node *node, bool keeps_trailing);
/* Removes the sealed segments that neither the store nor a follower needs, and creates the spare.
 */
void node_cut_sealed(struct node *node);
/* Takes a step toward a log that has nothing up to `index`, which the store must hold: seals the
 * segment that has it, or removes that one once the store holds all of it. If `spares_followers`,
 * keeps what followers need. */
void node_cut_through(struct node *node, raft_index index, bool spares_followers);
/* Keeps the entries after `index` for a peer that makes progress, for NODE_HOLD_NS. */
void node_hold_log(struct node *node, raft_member member, raft_index index, bool is_transfer);
void node_release_log(struct node *node, raft_member member); /* keeps nothing for it any more */
/* Notes that a snapshot up to `index` has replaced the log. */
void node_note_log_replaced(struct node *node, raft_index index);

#endif
