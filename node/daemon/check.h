/* For -check-config and reloads: checks what the configuration names. */
#ifndef RAFTOGRAM_DAEMON_CHECK_H
#define RAFTOGRAM_DAEMON_CHECK_H

#include "config/config.h"

#include <stddef.h>

/* Fails where a start or a reload would, in the same order, with one line in `error`. Creates,
 * changes and locks nothing, so the node may be running. Does not read the log or the store.
 * Last, it writes, reads and deletes an object in each bucket, which a start does not. */
[[nodiscard]] int daemon_check_config(const struct config *config, char *error, size_t error_size);
/* Within a node that was started with `running` and has reloaded `next`: checks the files and
 * addresses that only a restart would use. Touches no bucket, and no destination of backups. */
[[nodiscard]] int daemon_check_next_start(const struct config *running, const struct config *next,
                                          char *error, size_t error_size);
/* Loads a running node's configuration with this process's environment, and checks its files.
 * `config_path` is as for config_load(). Touches no address, bucket or destination of backups. */
[[nodiscard]] int daemon_check_beside_node(const char *config_path, char *error, size_t error_size);

#endif
