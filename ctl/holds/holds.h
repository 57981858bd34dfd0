/* Reads the legal holds. */
#ifndef RAFTOGRAM_CTL_HOLDS_H
#define RAFTOGRAM_CTL_HOLDS_H

#include "accounts/accounts.h"

/* Finds whether the person's erasure has skipped a conversation that is on hold. Returns as
 * cluster_call() does. */
[[nodiscard]] int holds_delay_erasure(struct cluster *cluster, const char *user_id,
                                      bool *is_waiting);

#endif
