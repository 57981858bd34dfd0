/* -restore: puts the store of a backup into an empty data_dir.
 *
 * The store is copied into a file without a name, checked, and separated from its cluster and its
 * credentials. Only then it gets its name, in one step: until that moment the data_dir is empty,
 * whatever happens. The next start puts the store in its place (data_dir_take_restored()). */
#include "daemon/restore.h"

#include "backup/backup.h"
#include "backups/backups.h"
#include "base/errors.h"
#include "base/isolation.h"
#include "base/progress.h"
#include "base/write.h"
#include "chat/files/file_queries.h"
#include "chat/records/record_restore.h"
#include "daemon/isolated.h"
#include "daemon/restore_objects.h"
#include "services/backups/backups.h"
#include "storage/data_dir.h"
#include "store/copy.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHECKED_ROWS 1000 /* between two calls of a struct backup_watch */

struct restore {
    const char *data_dir;
    int dir_fd;
    int fd;        /* of the new file */
    char path[64]; /* it, for LMDB */
    struct backup_file backup;
    bool keeps_credentials;
    bool stays_with_root;
    uint64_t removed_records;
    char *error;
    size_t error_size;
};

static int fail(struct restore *restore, int rc, const char *reason)
{
    snprintf(restore->error, restore->error_size, "%s: %s", restore->data_dir, reason);
    return rc;
}

static int fail_errno(struct restore *restore)
{
    return fail(restore, errno == ENOSPC || errno == EDQUOT ? ERR_NO_SPACE : ERR_IO,
                strerror(errno));
}

/* ---- the data_dir ---- */

static int find_entry(struct restore *restore)
{
    int fd = openat(restore->dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    if (dir == NULL) {
        return fail_errno(restore);
    }
    int rc = 0;
    struct dirent *entry;
    while (rc == 0 && (entry = readdir(dir)) != NULL) {
        /* A file system of its own has lost+found. */
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
            strcmp(entry->d_name, "lost+found") != 0) {
            rc = fail(restore, ERR_EXISTS,
                      "not empty: a backup fills an empty data_dir only; move it away");
        }
    }
    closedir(dir);
    return rc;
}

static int open_data_dir(struct restore *restore)
{
    int rc = fs_posix()->ops->make_dir(fs_posix(), restore->data_dir);
    if (rc != 0) {
        return fail(restore, rc, error_text(rc));
    }
    restore->dir_fd = open(restore->data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return restore->dir_fd < 0 ? fail_errno(restore) : find_entry(restore);
}

/* ---- the file ---- */

/* All chunks are checked, also those of the objects behind the store. */
static int copy_store(struct restore *restore)
{
    struct backup_file *backup = &restore->backup;
    uint8_t *data = malloc(SNAPSHOT_CHUNK_BYTES);
    int rc = data == NULL ? fail(restore, ERR_NOMEM, error_text(ERR_NOMEM)) : 0;
    struct progress progress;
    progress_begin(&progress, "copying", backup->bytes);
    for (uint32_t i = 0; rc == 0 && i < backup->manifest.chunk_count; i++) {
        const uint64_t offset = (uint64_t)i * SNAPSHOT_CHUNK_BYTES;
        const uint64_t left = offset < backup->store_bytes ? backup->store_bytes - offset : 0;
        const size_t size = snapshot_chunk_bytes(&backup->manifest, i);
        rc = snapshot_read_chunk(&backup->manifest, backup->fs, backup->file, i, data);
        if (rc != 0) {
            snprintf(restore->error, restore->error_size, "%s: damaged: chunk %" PRIu32 ": %s",
                     backup->path, i, error_text(rc));
        } else if (write_all(restore->fd, data, left < size ? left : size) != 0) {
            rc = fail_errno(restore);
        }
        progress_advance(&progress, size);
    }
    progress_end(&progress);
    free(data);
    return rc;
}

/* Only the messages are counted beforehand, so the bar waits at its end for the other rows. */
static int show_checking(void *context)
{
    progress_advance(context, CHECKED_ROWS);
    return 0;
}

static int check_store(struct restore *restore)
{
    const struct backup_info *info = &restore->backup.info;
    struct progress progress;
    progress_begin_count(&progress, "checking", info->message_count + info->value_count);
    int rc =
        backup_check_store(restore->path, info, &(struct backup_watch){show_checking, &progress},
                           restore->error, restore->error_size);
    progress_end(&progress);
    return rc;
}

static int void_credentials(struct restore *restore)
{
    struct record_key prefix;
    int rc = 0;
    for (size_t i = 0; rc == 0 && record_voided_prefix_at(i, &prefix); i++) {
        uint64_t count = 0;
        rc = store_copy_remove_records(restore->path, record_key_bytes(&prefix), &count,
                                       restore->error, restore->error_size);
        restore->removed_records += count;
    }
    return rc;
}

/* The node runs as the owner of its data_dir, and could not open a file of root's. A failure is no
 * error, because a root without capabilities may be the node's own user. */
static void give_to_owner(struct restore *restore, int fd)
{
    struct stat dir;
    if (geteuid() == 0 && fstat(restore->dir_fd, &dir) == 0 && dir.st_uid != 0) {
        restore->stays_with_root |= fchown(fd, dir.st_uid, dir.st_gid) != 0;
    }
}

static int make_file(struct restore *restore)
{
    restore->fd = openat(restore->dir_fd, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (restore->fd < 0) {
        return fail_errno(restore);
    }
    snprintf(restore->path, sizeof(restore->path), "/proc/self/fd/%d", restore->fd);
    int rc = copy_store(restore);
    if (rc == 0) {
        rc = store_copy_detach(restore->path, restore->error, restore->error_size);
    }
    if (rc == 0) {
        rc = check_store(restore);
    }
    if (rc == 0 && !restore->keeps_credentials) {
        rc = void_credentials(restore);
    }
    if (rc == 0) {
        give_to_owner(restore, restore->fd);
    }
    return rc == 0 && fsync(restore->fd) != 0 ? fail_errno(restore) : rc;
}

/* It precedes the data, so that no crash leaves a copy without it. */
static int mark_isolated(struct restore *restore)
{
    const int fd =
        openat(restore->dir_fd, ISOLATED_MARK_NAME, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return fd >= 0 && close(fd) == 0 && fsync(restore->dir_fd) == 0 ? 0 : fail_errno(restore);
}

/* From here on the data_dir is filled. */
static int name_file(struct restore *restore)
{
    if (linkat(AT_FDCWD, restore->path, restore->dir_fd, DATA_DIR_RESTORED_NAME,
               AT_SYMLINK_FOLLOW) != 0) {
        return fail_errno(restore);
    }
    if (fsync(restore->dir_fd) != 0) {
        int rc = fail_errno(restore);
        (void)unlinkat(restore->dir_fd, DATA_DIR_RESTORED_NAME, 0);
        return rc;
    }
    return 0;
}

/* Lets the new cluster remove the backup's series in time. After a failure that series just stays.
 */
static void note_former_series(struct restore *restore, const struct config_backups *config)
{
    char text[BACKUPS_ERROR_BYTES];
    struct backups *backups;
    if (backups_open(config, NULL, &backups, text, sizeof(text)) != 0) {
        return;
    }
    const struct backups_series series =
        backups_series_of(backups, restore->backup.info.cluster_id);
    backups_close(backups);
    cluster_id_to_hex(series.id, text);
    const int fd =
        openat(restore->dir_fd, BACKUPS_FORMER_NAME, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0) {
        give_to_owner(restore, fd);
        (void)write_all(fd, text, strlen(text));
        (void)close(fd);
    }
}

/* The store has been checked, and the node reports missing objects anyway, so errors are ignored.
 */
static void read_bucket(struct restore *restore, struct restore_result *out)
{
    struct store *store;
    struct store_read *read;
    struct file_bucket bucket;
    if (backup_open_store(&restore->backup, &store, restore->error, restore->error_size) != 0) {
        return;
    }
    if (store->ops->read_begin(store, &read) == 0) {
        if (file_bucket_read(store, read, &bucket) == 0) {
            out->bucket_file_count = bucket.file_count;
            (void)snprintf(out->bucket, sizeof(out->bucket), "%.*s", (int)bucket.name.size,
                           (const char *)bucket.name.data);
        }
        store->ops->read_end(read);
    }
    store->ops->close(store);
}

int daemon_restore(const struct config *config, const char *backup, bool keeps_credentials,
                   struct restore_result *out, char *error, size_t error_size)
{
    struct restore restore = {.data_dir = config->cluster.data_dir,
                              .dir_fd = -1,
                              .fd = -1,
                              .keeps_credentials = keeps_credentials,
                              .error = error,
                              .error_size = error_size};
    int rc = backup_open(fs_posix(), backup, &restore.backup, error, error_size);
    if (rc != 0) {
        return rc;
    }
    rc = open_data_dir(&restore);
    if (rc == 0) {
        rc = make_file(&restore);
    }
    uint64_t stored_count = 0;
    if (rc == 0 && !isolation_is_on()) {
        rc = restore_objects(&restore.backup, &config->files.s3, restore.dir_fd, &stored_count,
                             error, error_size);
    }
    if (rc == 0) {
        rc = isolation_is_on() ? mark_isolated(&restore) : 0;
        rc = rc == 0 ? name_file(&restore) : rc;
        if (rc != 0) {
            (void)unlinkat(restore.dir_fd, ISOLATED_MARK_NAME, 0);
        }
    }
    if (rc == 0 && !isolation_is_on()) {
        note_former_series(&restore, &config->backups);
    }
    if (rc == 0) {
        *out = (struct restore_result){.backup = restore.backup.info,
                                       .has_voided = restore.removed_records > 0,
                                       .stays_with_root = restore.stays_with_root,
                                       .object_count = restore.backup.object_count,
                                       .stored_count = stored_count};
        read_bucket(&restore, out);
    }
    if (restore.fd >= 0) {
        close(restore.fd);
    }
    if (restore.dir_fd >= 0) {
        close(restore.dir_fd);
    }
    backup_close(&restore.backup);
    return rc;
}
