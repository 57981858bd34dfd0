/* Puts a request's admin event into its command. Only the leader does that. Both functions return
 * false if there was no memory. */
#ifndef RAFTOGRAM_DRIVER_EVENTS_H
#define RAFTOGRAM_DRIVER_EVENTS_H

#include "driver/node.h"

bool node_add_event(struct node *node, struct node_request *request);
/* For a command that is forwarded after this node has tried to propose it. */
bool node_remove_event(struct node *node, struct node_request *request);

#endif
