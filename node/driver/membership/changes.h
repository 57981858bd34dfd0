/* Changes of members that operators ask for: one after the other, on the leader. */
#ifndef RAFTOGRAM_DRIVER_CHANGES_H
#define RAFTOGRAM_DRIVER_CHANGES_H

#include "driver/node.h"

/* A change waits so long for an earlier one, in election timeouts: the leader makes some itself. */
#define NODE_CHANGE_TIMEOUTS 4

void node_admit_change(struct node *node, struct node_request *request);
/* Appends the change that is next, if the core allows one. */
void node_push_changes(struct node *node);
/* Ends changes whose entries are applied. */
void node_settle_changes(struct node *node);
/* Logs who came, went, moved or votes now. */
void node_log_change(const struct node *node, const struct raft_config *before);

#endif
