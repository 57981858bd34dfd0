/* Reads what cluster_ask_members() has collected. Results point into `answers`. */
#ifndef RAFTOGRAM_CTL_STATUSES_H
#define RAFTOGRAM_CTL_STATUSES_H

#include "client/cluster.h"

#define STATUS_MS_MAX 2000 /* a node that does not respond in this time is unreachable */

/* Chooses the status that lists the members: the leader's, else the one of the highest term.
 * Returns NULL if no node has responded. */
const Raftogram__V1__StatusResponse *statuses_choose(const struct node_answer *answers,
                                                     size_t count);
/* Returns the member's own status from any address, else the error of its address, or NULL if it
 * was not asked. */
const struct node_answer *statuses_find_member(const struct node_answer *answers, size_t count,
                                               const Raftogram__V1__Member *member);
/* Says that a command for all nodes has left out this member, and returns the exit code. `answer`
 * is its error, or NULL if no address has led to it. */
[[nodiscard]] int statuses_report_left_out(const Raftogram__V1__Member *member,
                                           const struct node_answer *answer);

#endif
