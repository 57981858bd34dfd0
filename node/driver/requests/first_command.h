/* The first command of a leader whose cluster is below COMMAND_FORMAT_FLOOR. It raises a new
 * cluster to the newest format, and any other to the floor, which the previous release can still
 * read. No other command is proposed before it is applied, so only apply knows the older formats.
 */
#ifndef RAFTOGRAM_DRIVER_FIRST_COMMAND_H
#define RAFTOGRAM_DRIVER_FIRST_COMMAND_H

#include "base/log_limit.h"
#include "driver/node.h"

/* Written by first_command.c alone. */
struct node_first_command {
    bool has_started_empty;
    struct node_request request;
    struct buf command; /* empty unless `request` is in flight */
    uint64_t retry_ns;
    struct log_limit failures;
};

void node_first_command_init(struct node *node);
void node_first_command_finish(struct node *node);
/* Returns when the command is due; UINT64_MAX: not before another event. */
uint64_t node_first_command_due_ns(const struct node *node);
/* If the command is due, puts it in front of all waiting ones. */
void node_push_first_command(struct node *node);
/* Returns whether the leader must not propose the request yet. */
bool node_awaits_first_command(const struct node *node, const struct node_request *request);

#endif
