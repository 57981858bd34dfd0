/* Apply follows the rules for leavers only in commands that have minds_leavers. The leader sets it,
 * because the previous release forwards commands without it. */
#ifndef RAFTOGRAM_DRIVER_LEAVERS_H
#define RAFTOGRAM_DRIVER_LEAVERS_H

#include "driver/node.h"

/* For any command that the leader is about to propose. */
void node_mind_leavers(struct node *node, struct node_request *request);

#endif
