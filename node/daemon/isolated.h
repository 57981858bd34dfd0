/* What -isolated changes in the configuration. base/isolation.h is the gate. */
#ifndef RAFTOGRAM_DAEMON_ISOLATED_H
#define RAFTOGRAM_DAEMON_ISOLATED_H

#include "config/config.h"

/* An empty file in a data_dir that was restored in isolation. */
#define ISOLATED_MARK_NAME "isolated"

/* As config_load(). In isolation, every listener moves to loopback, and there is no audit file and
 * no destination for backups. */
[[nodiscard]] int daemon_load_config(const char *path, struct config **out, char *error,
                                     size_t error_size);
/* Refuses to start such a copy without the flag. Errors: ERR_INVALID. */
[[nodiscard]] int daemon_check_isolation(const struct config *config, char *error,
                                         size_t error_size);
/* Says in the log what is off, if the node is isolated. */
void daemon_log_isolation(const struct config *config);

#endif
