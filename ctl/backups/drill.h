/* raftogramctl backup drill. */
#ifndef RAFTOGRAM_CTL_DRILL_H
#define RAFTOGRAM_CTL_DRILL_H

#include "cli/arguments.h"

/* Forks, so no thread may be running. Returns an exit code. */
[[nodiscard]] int drill_run(struct cluster *cluster, const struct arguments *arguments);

#endif
