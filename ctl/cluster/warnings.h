/* The lines of `status` on what is wrong with one node. */
#ifndef RAFTOGRAM_CTL_WARNINGS_H
#define RAFTOGRAM_CTL_WARNINGS_H

#include "client/cluster.h"

/* True if the node has responded, but has not accepted the caller. */
bool warnings_is_refusal(const struct node_answer *answer);
/* `has_leader`: the cluster has one. */
void warnings_print(const char *node_id, const struct node_answer *answer, bool has_leader);

#endif
