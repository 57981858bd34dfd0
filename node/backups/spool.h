/* Holds what a backup has read from the store until it is sent, so that the store never waits for
 * the destination. Up to 4 MiB stay in memory, and the rest goes to an unnamed file. */
#ifndef RAFTOGRAM_BACKUPS_SPOOL_H
#define RAFTOGRAM_BACKUPS_SPOOL_H

#include "backups/destination.h"

struct backup_spool {
    const struct backups_source *source;
    struct errand *errand;
    struct buf tail; /* what follows the file */
    int fd;          /* only if file_bytes > 0 */
    uint64_t file_bytes;
    uint64_t taken_bytes;
    uint64_t freed_bytes;
};

/* Errors, for both: ERR_NO_SPACE, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int backup_spool_put(struct backup_spool *spool, struct bytes data);
/* Appends what the puts have given, in their order and sizes. No put may follow. */
[[nodiscard]] int backup_spool_take(struct backup_spool *spool, size_t size, struct buf *out);
void backup_spool_finish(struct backup_spool *spool);

#endif
