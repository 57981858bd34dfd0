/* The record is the log's salt, its frames, whether all of them were copied, and a checksum. */
#include "search/checkpoints.h"

#include "base/buf.h"
#include "base/checksum.h"
#include "base/errors.h"

#include <limits.h>
#include <unistd.h>

enum { FRAMES_OFFSET = 8, COMPLETE_OFFSET = 16, CHECKSUM_OFFSET = 24, RECORD_BYTES = 32 };
enum { CHECKPOINT_FRAMES = 1024 };

static bool save_record(const struct checkpoints *checkpoints, int frames, bool is_complete)
{
    uint8_t record[RECORD_BYTES];
    store_u64(record, atomic_load(&checkpoints->vfs->log_salt));
    store_u64(record + FRAMES_OFFSET, (uint64_t)frames);
    store_u64(record + COMPLETE_OFFSET, is_complete);
    store_u64(record + CHECKSUM_OFFSET, checksum64(record, CHECKSUM_OFFSET));
    return pwrite(checkpoints->fd, record, sizeof(record), 0) == (ssize_t)sizeof(record) &&
           fdatasync(checkpoints->fd) == 0;
}

/* Returns true if all `*frames` of the log were copied. A reader may hold some of them back. */
static bool copy_log(sqlite3 *database, int *frames)
{
    int copied = 0;
    return sqlite3_wal_checkpoint_v2(database, "main", SQLITE_CHECKPOINT_PASSIVE, frames,
                                     &copied) == SQLITE_OK &&
           copied == *frames;
}

bool checkpoints_run(struct checkpoints *checkpoints)
{
    int frames = checkpoints->frames;
    if (frames > 0 && save_record(checkpoints, frames, false) &&
        copy_log(checkpoints->database, &frames) && save_record(checkpoints, frames, true)) {
        checkpoints->frames = 0;
    }
    return checkpoints->frames == 0;
}

/* The next commit repeats a checkpoint that has failed. */
static int on_commit(void *context, sqlite3 *database, const char *name, int frames)
{
    struct checkpoints *checkpoints = context;
    checkpoints->frames = frames;
    if (frames >= CHECKPOINT_FRAMES) {
        (void)checkpoints_run(checkpoints);
    }
    return SQLITE_OK;
}

static int recover(const struct checkpoints *checkpoints, int *frames)
{
    uint8_t record[RECORD_BYTES];
    const ssize_t size = pread(checkpoints->fd, record, sizeof(record), 0);
    if (size != (ssize_t)sizeof(record) ||
        load_u64(record + CHECKSUM_OFFSET) != checksum64(record, CHECKSUM_OFFSET)) {
        return size == 0 ? ERR_FOREIGN : ERR_CORRUPT;
    }
    /* Only a checkpoint tells how many frames were recovered. Until then, no number is enough. */
    const uint64_t salt = atomic_load(&checkpoints->vfs->log_salt);
    if (salt != 0 &&
        (!save_record(checkpoints, INT_MAX, false) || !copy_log(checkpoints->database, frames))) {
        return ERR_IO;
    }
    const bool is_consistent = *frames > 0 && salt == load_u64(record)
                                   ? (uint64_t)*frames >= load_u64(record + FRAMES_OFFSET)
                                   : load_u64(record + COMPLETE_OFFSET) != 0;
    return is_consistent ? 0 : ERR_CORRUPT;
}

int checkpoints_start(struct checkpoints *checkpoints, bool is_new)
{
    int frames = 0;
    int rc = is_new ? 0 : recover(checkpoints, &frames);
    if (rc == 0 && (is_new || atomic_load(&checkpoints->vfs->log_salt) != 0) &&
        !save_record(checkpoints, frames, true)) {
        rc = ERR_IO;
    }
    (void)sqlite3_wal_hook(checkpoints->database, on_commit, checkpoints);
    return rc;
}
