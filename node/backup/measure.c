/* Reads back what was written, so that a writer may fill the file in any order. */
#include "backup/measure.h"

#include "backup/backup_limit.h"
#include "base/errors.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

int backup_measure(int fd, uint64_t end, const struct backup_watch *watch,
                   struct snapshot_manifest *manifest)
{
    uint8_t *data = malloc(SNAPSHOT_CHUNK_BYTES);
    int rc = data != NULL ? 0 : ERR_NOMEM;
    while (rc == 0 && manifest->size < end) {
        const uint64_t left = end - manifest->size;
        const size_t size = left < SNAPSHOT_CHUNK_BYTES ? (size_t)left : SNAPSHOT_CHUNK_BYTES;
        errno = EIO; /* for a short read */
        rc = pread(fd, data, size, (off_t)manifest->size) == (ssize_t)size
                 ? snapshot_manifest_add_within(manifest, (struct bytes){data, size},
                                                BACKUP_FILE_CHUNKS_MAX)
                 : ERR_IO;
        rc = rc == 0 ? watch->look(watch->context) : rc;
    }
    free(data);
    return rc;
}
