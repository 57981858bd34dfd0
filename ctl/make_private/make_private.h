/* The action `channel private`. */
#ifndef RAFTOGRAM_CTL_MAKE_PRIVATE_H
#define RAFTOGRAM_CTL_MAKE_PRIVATE_H

#include "cli/arguments.h"

/* The operands are the action's name and the channel's id. Returns an exit code. */
[[nodiscard]] int make_private_run(struct cluster *cluster, const struct arguments *arguments);

#endif
