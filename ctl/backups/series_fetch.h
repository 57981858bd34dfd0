/* raftogramctl backup fetch. */
#ifndef RAFTOGRAM_CTL_SERIES_FETCH_H
#define RAFTOGRAM_CTL_SERIES_FETCH_H

#include "cli/arguments.h"

/* Returns an exit code. */
int series_fetch(struct cluster *cluster, const struct arguments *arguments);

#endif
