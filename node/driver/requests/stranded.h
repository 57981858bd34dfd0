/* Keeps each owner's commands in order across a change of leader.
 *
 * A command is stranded if it was forwarded to a node that no longer leads, and has no response.
 * It may have to be sent again, so its owner's later commands are held. A former leader whose disk
 * hangs keeps its streams open and responds to nothing, so there are two limits:
 * - Plain messages with client message ids are recalled and sent to the new leader after
 *   NODE_ORDER_WAIT_NS, but not before their owner's other stranded commands have ended.
 * - Those could take effect twice. They end with NODE_COMMIT_UNKNOWN after NODE_STRANDED_WAIT_NS.
 *
 * The first attempt of a send may have been refused while its owner's next one was stored. So
 * before it repeats such a send, also for a lost stream, the node applies an entry of the leader's
 * term. If the send was overtaken, it ends with NODE_COMMIT_UNKNOWN. With an unchanged leader, no
 * entry marks the end of the first attempts, and the node allows NODE_ORDER_WAIT_NS for them.
 *
 * Commands without an owner are never held. */
#ifndef RAFTOGRAM_DRIVER_STRANDED_H
#define RAFTOGRAM_DRIVER_STRANDED_H

#include "driver/node.h"

/* From the change of leader, and at least two election timeouts. By then the streams of a node that
 * is dead or cut off have ended, and node_peer_lost() has dealt with its commands. */
#define NODE_STRANDED_WAIT_NS (2 * NS_PER_S)

/* Part of the owner's window. */
struct stranded_owner {
    uint64_t held_pass;      /* the last pass that left a command stranded */
    uint64_t unsafe_pass;    /* the last that found one which cannot be recalled */
    uint64_t after_deletion; /* the order that follows its last stranded or lost DELETE */
    uint64_t last_watched;   /* the order of its last forward that may be repeated */
    uint64_t last_stored;    /* and of the last that was seen to store a message */
};

struct node_stranded {
    raft_term settled_term;    /* nothing is stranded in it */
    raft_term classified_term; /* of the last pass */
    uint64_t pass;             /* counts the passes of node_settle_stranded() over the forwards */
    uint64_t caught_up_ns;     /* NODE_ORDER_WAIT_NS after a stream of the leader ended or began */
};

/* Recalls what is due, and releases the commands that were held behind it. Called every turn before
 * commands are pushed and after entries are applied, so at most a heartbeat interval late. */
void node_settle_stranded(struct node *node);
/* When the wait after a lost stream ends; UINT64_MAX: nothing waits for that. */
uint64_t node_stranded_due_ns(const struct node *node);
/* Moves a waiting command to requests.behind_stranded if its owner has a stranded one, or ends
 * it if it was overtaken. Returns whether it did either. */
bool node_hold_behind_stranded(struct node *node, struct node_request *request);
/* For the commands of a lost stream, the latest first. Before format 12, a redundant reaction
 * leaves no id behind, so none is repeated if its owner may have removed it since. */
bool node_may_repeat_lost(const struct node_request *request);

#endif
