/* Detects diverging state: nodes exchange the hashes of what they have applied. */
#ifndef RAFTOGRAM_DRIVER_CHECKPOINT_H
#define RAFTOGRAM_DRIVER_CHECKPOINT_H

#include "base/log_limit.h"
#include "driver/node.h"

#ifndef NODE_CHECKPOINT_ENTRIES
#define NODE_CHECKPOINT_ENTRIES CHAT_HASH_ENTRIES /* entries between two checkpoints */
#endif
#define NODE_CHECKPOINTS_MAX 64u
/* A leader that keeps its term for so many election timeouts has a quorum (check-quorum). */
#define NODE_CONTRADICTION_TIMEOUTS 10

/* The hashes of one checkpoint. `results` covers all results since the first entry. `contents`
 * covers what was written since the previous checkpoint. A node that started in between
 * does not know `contents`; 0 matches every value. */
struct checkpoint {
    raft_index index;
    uint64_t hash;
    uint64_t contents; /* 0: not known */
};

/* An unbroken series of messages from one leader that contradict entries committed here. */
struct node_contradiction {
    raft_member leader;
    raft_term term; /* 0: there was none */
    uint64_t first_ns;
    uint64_t last_ns;
};

struct node_checkpoints {
    /* Checkpoints of each member, this node included. Rings, by index / NODE_CHECKPOINT_ENTRIES. */
    struct checkpoint kept[CLUSTER_MEMBERS_MAX][NODE_CHECKPOINTS_MAX];
    raft_index sent;
    struct node_contradiction contradiction;
    bool is_diverged;
    bool is_outvoted;
    struct log_limit news; /* limits log lines about the state */
};

/* Records the hashes at applied_index, which is a checkpoint. */
void node_take_checkpoint(struct node *node);
/* At the end of a turn: sends the checkpoints taken since the last call to the other members. */
void node_send_checkpoints(struct node *node);
/* Compares a checkpoint of a member with the checkpoint of this node. */
void node_compare_checkpoint(struct node *node, raft_member from, const struct checkpoint *said);
/* Notes a message for which raft_is_contradicted() holds. Such a node reaches no further
 * checkpoint. It is outvoted if a leader goes on without it, and it has no other leader. */
void node_note_contradiction(struct node *node, raft_member from, raft_term term);
void node_forget_checkpoints(struct node *node, raft_member member);
/* Returns the newest index that the member has reported as applied; 0: none. */
raft_index node_last_checkpoint(const struct node *node, raft_member member);

#endif
