/* Calls that may need a code of the account's second factor. */
#ifndef RAFTOGRAM_CTL_SECOND_FACTOR_CODE_H
#define RAFTOGRAM_CTL_SECOND_FACTOR_CODE_H

#include "cli/arguments.h"
#include "client/cluster.h"

/* As cluster_call(), for a CALL_ONCE. `field` is the request's field for the code, which gets that
 * of -code. Without the flag, a terminal is asked if the cluster needs a code. `out` is not NULL.
 */
[[nodiscard]] int second_factor_call(struct cluster *cluster, const struct arguments *arguments,
                                     const struct cluster_call *call, char **field, void *out);

#endif
