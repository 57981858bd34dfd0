/* A command may have parts that need a newer format, and that it can go without: the sender_id of
 * messages, their mentions, and a channel's creator. The receiving node adds them, and they are
 * removed while a member is too old. Until their format is in use, they are also removed where they
 * change nothing, so that a rollback stays possible. The share of reactions goes with the
 * sender_id, and is needed only for a message that has many. The is_here of a mention is
 * removed where it would end a rollback: everyone is mentioned instead. */
#ifndef RAFTOGRAM_DRIVER_SENDERS_H
#define RAFTOGRAM_DRIVER_SENDERS_H

#include "driver/node.h"

#define NODE_OPTIONAL_PARTS 3 /* of one command */

/* For a follower whose leader is too old. */
void node_drop_newest_part(struct node *node, struct node_request *request);
/* For the leader, before it proposes a command. False: it must not, because memory ran out. */
bool node_drop_early_here(struct node *node, struct node_request *request);
/* For the leader, before it proposes the command at `index`. */
void node_drop_needless_parts(struct node *node, struct node_request *request, raft_index index);

#endif
