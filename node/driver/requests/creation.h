/* What the leader adds to a CREATE_CHANNEL. It goes into the command, so that all nodes agree. */
#ifndef RAFTOGRAM_DRIVER_CREATION_H
#define RAFTOGRAM_DRIVER_CREATION_H

#include "driver/node.h"

/* Adds the default retention, and resets the time of a channel whose predecessor was dated after
 * `log_time_ms`. Leaves the command as it is if memory runs out. */
void node_complete_creation(struct node *node, struct node_request *request, int64_t log_time_ms);

#endif
