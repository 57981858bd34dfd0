/* Runs `raftogram -isolated` in a drill's folder. The process never outlives this one.
 * Both functions return false after a message. */
#ifndef RAFTOGRAM_CTL_DRILL_NODE_H
#define RAFTOGRAM_CTL_DRILL_NODE_H

#include "backups/drill_folder.h"
#include "config/config.h"

#define DRILL_BACKUP_NAME "fetched.backup"
#define DRILL_NODE_BYTES (UINT64_C(32) << 20) /* a node's log and reserve */

/* Checks that the program is there, and knows the flag. */
[[nodiscard]] bool drill_node_check_program(const struct drill_folder *folder);
/* Restores the folder's backup, starts a single voter on it, waits until that is ready, and stops
 * it. Of `real`, the node gets only the limits that decide whether the data opens. */
[[nodiscard]] bool drill_node_run(const struct drill_folder *folder, const struct config *real);

#endif
