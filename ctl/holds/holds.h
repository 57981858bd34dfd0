/* Reads the legal holds. Each function returns as cluster_call() does. */
#ifndef RAFTOGRAM_CTL_HOLDS_H
#define RAFTOGRAM_CTL_HOLDS_H

#include "accounts/accounts.h"

/* Reads the page after a hold, or the first one for "". */
[[nodiscard]] int holds_read_page(struct cluster *cluster, const char *after_id,
                                  Raftogram__V1__ListHoldsResponse **out);
/* Finds whether the person's erasure has skipped a conversation that is on hold. */
[[nodiscard]] int holds_delay_erasure(struct cluster *cluster, const char *user_id,
                                      bool *is_waiting);

#endif
