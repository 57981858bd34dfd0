/* The part of -restore that brings files in S3 back. */
#ifndef RAFTOGRAM_DAEMON_RESTORE_OBJECTS_H
#define RAFTOGRAM_DAEMON_RESTORE_OBJECTS_H

#include "backup/backup.h"
#include "config/config.h"

/* Stores each object of the backup that the bucket lacks or has cut short, and counts those. The
 * caller has checked the backup's chunks. Objects pass through unnamed files in `dir_fd`. Without
 * an endpoint it does nothing. Errors: those of s3_poll() and of the backup; `error` gets one line.
 */
[[nodiscard]] int restore_objects(struct backup_file *backup, const struct config_s3 *config,
                                  int dir_fd, uint64_t *stored_count, char *error,
                                  size_t error_size);

#endif
