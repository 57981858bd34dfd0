/* Keeps each owner's commands in order across a change of leader.
 *
 * A command is stranded if it was forwarded to a node that no longer leads, and has no response.
 * It may have to be sent again, so its owner's later commands are held. A former leader whose disk
 * hangs keeps its streams open and responds to nothing, so stranded commands are recalled:
 * - after NODE_ORDER_WAIT_NS, if all of the owner's are sends with client message ids;
 * - otherwise after NODE_STRANDED_WAIT_NS or an election timeout, whichever is longer. Those that
 *   cannot be repeated then end with NODE_COMMIT_UNKNOWN. */
#ifndef RAFTOGRAM_DRIVER_STRANDED_H
#define RAFTOGRAM_DRIVER_STRANDED_H

#include "driver/node.h"

#define NODE_STRANDED_WAIT_NS NS_PER_S
/* Owners who share a bucket are treated as one. */
#define NODE_STRANDED_BUCKETS 4096u

struct stranded_owner {
    bool is_held : 1;
    bool has_other_than_sends : 1;
    bool has_later_stored : 1;
};

struct node_stranded {
    raft_term settled_term; /* nothing is stranded in it */
    struct stranded_owner owners[NODE_STRANDED_BUCKETS];
};

/* Recalls what is due, and releases the commands that were held behind it. Called every turn before
 * commands are pushed, so at most a heartbeat interval late. */
void node_settle_stranded(struct node *node);
/* Moves a waiting command to requests.behind_stranded if its owner has a stranded one. Returns
 * whether it did. */
bool node_hold_behind_stranded(struct node *node, struct node_request *request);

#endif
