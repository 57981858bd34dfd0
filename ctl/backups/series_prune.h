/* raftogramctl backup prune. */
#ifndef RAFTOGRAM_CTL_SERIES_PRUNE_H
#define RAFTOGRAM_CTL_SERIES_PRUNE_H

#include "cli/arguments.h"

/* Returns an exit code. */
[[nodiscard]] int series_prune(struct cluster *cluster, const struct arguments *arguments);

#endif
