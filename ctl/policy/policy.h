/* The action `channel policy`. */
#ifndef RAFTOGRAM_CTL_POLICY_H
#define RAFTOGRAM_CTL_POLICY_H

#include "cli/arguments.h"

/* The operands are the action's name, the channel's id, and the changes. Returns an exit code. */
[[nodiscard]] int policy_run(struct cluster *cluster, const struct arguments *arguments);

#endif
