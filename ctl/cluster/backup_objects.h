/* Fetches the contents of a backup's files in S3 through a node, with Cluster.BackupFiles. */
#ifndef RAFTOGRAM_CTL_BACKUP_OBJECTS_H
#define RAFTOGRAM_CTL_BACKUP_OBJECTS_H

#include "chat/files/bucket.h"
#include "cli/arguments.h"

#define BACKUP_OBJECTS_MAX 256 /* of one call */

enum backup_objects_state {
    BACKUP_OBJECT_WANTED,
    BACKUP_OBJECT_FETCHED, /* and it has its SHA-256 */
    BACKUP_OBJECT_LOST,    /* it is missing or damaged */
};

struct backup_objects_item {
    struct file_object object;
    uint8_t sha256[FILE_HASH_BYTES];
    uint64_t size_bytes;
    uint64_t offset; /* where it is to be written */
    enum backup_objects_state state;
};

/* Writes the objects to `fd`, and sets their states. It continues at another node if one fails.
 * Errors: ERR_IO with errno (of `fd`), ERR_CLOSED (after a signal, or after a line on stderr that
 * says why no node sends them). */
[[nodiscard]] int backup_objects_fetch(struct cluster *cluster, const struct arguments *arguments,
                                       struct backup_objects_item *items, size_t count, int fd);

#endif
