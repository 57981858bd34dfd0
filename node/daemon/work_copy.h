/* A temporary copy of a stopped node's data_dir, which may be repaired, converted and written to
 * while the original is only read. */
#ifndef RAFTOGRAM_DAEMON_WORK_COPY_H
#define RAFTOGRAM_DAEMON_WORK_COPY_H

#include "backup/backup.h"

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

struct work_copy {
    char path[PATH_MAX];
    uint64_t log_bytes;
    uint64_t store_bytes;
};

/* Copies what a start reads into the new directory `beside`.tmp-XXXXXX. No node can start on
 * `data_dir` meanwhile. After an error nothing is left, and `error` has one line.
 * Errors: ERR_LOCKED (the node is running), ERR_IO, the watch's (without a line). */
[[nodiscard]] int work_copy_create(struct work_copy *copy, const char *data_dir, const char *beside,
                                   const struct backup_watch *watch, char *error,
                                   size_t error_size);
/* Removes the directory's contents. */
void work_copy_clear(const struct work_copy *copy);
/* Removes the directory with its contents. */
void work_copy_destroy(const struct work_copy *copy);

#endif
