/* token list, create and revoke: the tokens that the cluster stores. */
#ifndef RAFTOGRAM_CTL_ACCOUNT_TOKENS_H
#define RAFTOGRAM_CTL_ACCOUNT_TOKENS_H

#include "cli/arguments.h"
#include "client/cluster.h"

/* True if the first operand is one of the three. */
bool account_tokens_are_meant(const struct arguments *arguments);
/* Requires account_tokens_are_meant(). Returns an exit code. */
[[nodiscard]] int account_tokens_run(struct cluster *cluster, const struct arguments *arguments);

#endif
