/* `file usage` and `file purge`: who holds the file quota, and how an admin gets it back. Both
 * return an exit code. */
#ifndef RAFTOGRAM_CTL_FILE_USAGE_H
#define RAFTOGRAM_CTL_FILE_USAGE_H

#include "cli/arguments.h"
#include "client/cluster.h"

[[nodiscard]] int file_usage_list(struct cluster *cluster, const struct arguments *arguments);
[[nodiscard]] int file_usage_purge(struct cluster *cluster, const struct arguments *arguments);

#endif
