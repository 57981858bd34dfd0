/* Adds the contents of its files in S3 to a backup that a node has sent. */
#ifndef RAFTOGRAM_CTL_BACKUP_COMPLETE_H
#define RAFTOGRAM_CTL_BACKUP_COMPLETE_H

#include "cli/arguments.h"

#define BACKUP_COMPLETE_ADVICE "-without-s3-files saves all but the contents of files in S3"

struct backup_completed {
    uint32_t format;
    uint64_t size_bytes;
    uint64_t file_count; /* in S3, and their size */
    uint64_t file_bytes;
    uint64_t lost_count; /* of those: missing or damaged there, and named on stderr */
};

/* Rewrites the backup in `fd`, whose place errors call `name`. With `is_for_stdout`, the result
 * goes there instead, and `fd` is left with holes. The caller has called stop_catch(). Returns an
 * exit code, which is 0 even if files are lost. */
[[nodiscard]] int backup_complete(struct cluster *cluster, const struct arguments *arguments,
                                  const char *name, int fd, bool is_for_stdout,
                                  struct backup_completed *out);

#endif
