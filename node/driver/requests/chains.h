/* Keeps the promise of a node_chain while many of its commands are on their way.
 *
 * A command that may fail after it has left is its chain's gate: later ones are held until it has
 * ended. That is one that is forwarded, one for a channel that may have been deleted, or one whose
 * mentions may reach too many people through a new group. Other chains and requests do not wait.
 * The first held command then moves to requests.released and is the gate, until it has ended or is
 * proposed without doubt. */
#ifndef RAFTOGRAM_DRIVER_CHAINS_H
#define RAFTOGRAM_DRIVER_CHAINS_H

#include "driver/node.h"

#define NODE_DELETION_BUCKETS 256

/* Where the leader's log may delete a channel. */
struct node_deletions {
    raft_term term;           /* of the last proposal */
    raft_index foreign_index; /* up to here the entries are not of this leader: any channel */
    raft_index group_index;   /* of the last entry that may have created a group */
    raft_index last_index;    /* the highest of all these */
    raft_index indexes[NODE_DELETION_BUCKETS]; /* of the last deletion, by the hash of the id */
};

/* True if the request must not be proposed, because one before it in its chain has failed. */
static inline bool node_is_chain_broken(const struct node_request *request)
{
    const struct node_chain *chain = request->chain;
    return chain != NULL && chain->is_broken && request->order >= chain->broken_order;
}

/* Inserts into a list that is in the order of arrival. Quick near both ends. */
void node_insert_in_order(struct list *requests, struct node_request *request);

/* All of these accept a command without a chain. */

/* The command has arrived. */
void node_chain_note_admitted(const struct node *node, struct node_request *request);
/* Takes a waiting command out of its list if it is behind a gate. Returns whether it did. */
bool node_chain_hold(struct node_request *request);
/* The command is about to be proposed at `index`. */
void node_chain_note_proposed(struct node *node, struct node_request *request, raft_index index);
void node_chain_note_forwarded(struct node_request *request);
/* The request has its outcome. */
void node_chain_note_finished(struct node *node, struct node_request *request);

#endif
