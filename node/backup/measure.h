/* The manifest of a backup file that is being written. */
#ifndef RAFTOGRAM_BACKUP_MEASURE_H
#define RAFTOGRAM_BACKUP_MEASURE_H

#include "backup/backup.h"

/* Adds the file's bytes from manifest->size up to `end`. Only the last call may end inside a chunk.
 * Errors: ERR_IO with errno, ERR_FULL, ERR_NOMEM, the watch's. */
[[nodiscard]] int backup_measure(int fd, uint64_t end, const struct backup_watch *watch,
                                 struct snapshot_manifest *manifest);

#endif
