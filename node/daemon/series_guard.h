/* Keeps an empty node from bootstrapping a cluster while backups.dir or backups.s3 has backups.
 *
 * The data was probably lost, and a new cluster would serve an empty chat in its place. The node
 * still joins a cluster that lives, and a restored node bootstraps as always. */
#ifndef RAFTOGRAM_DAEMON_SERIES_GUARD_H
#define RAFTOGRAM_DAEMON_SERIES_GUARD_H

#include "config/config.h"

/* Reads the destination. A forbidden folder, or a bucket that cannot be listed, may have backups. A
 * node with cluster.join passes, since it never bootstraps. Errors: ERR_EXISTS. */
[[nodiscard]] int series_guard_check_bootstrap(const struct config *config, char *error,
                                               size_t error_size);
/* For the time before the data_dir is opened, so that it stays empty for -restore. Only a sole
 * voter knows then that it would bootstrap, and others get a warning. Errors: ERR_EXISTS. */
[[nodiscard]] int series_guard_check(const struct config *config, char *error, size_t error_size);

#endif
