/* A destination in a directory. All objects of a batch are in one folder. */
#include "backups/destination.h"

#include "base/errors.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/sync_folder.h"
#include "base/write.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>

#define PATH_BYTES (CONFIG_PATH_BYTES_MAX + KEY_BYTES + 32)
#define LOCK_POLL_MS 20

struct dir {
    struct destination base;
    int lock_fd;
};

static int fail(struct destination *destination, const char *path)
{
    const int number = errno;
    const int rc = number == ENOSPC || number == EDQUOT  ? ERR_NO_SPACE
                   : number == EACCES || number == EPERM ? ERR_ACCESS
                   : number == EROFS                     ? ERR_READ_ONLY
                                                         : ERR_IO;
    return errand_fail(destination->errand, rc, "%s: %s", path, strerror(number));
}

/* The errors of one bad entry, such as an inode with a wrong checksum. */
static bool is_damage(int number)
{
    return number == EIO || number == EBADMSG || number == EUCLEAN || number == ELOOP;
}

static void write_path(const struct destination *destination, const char *key, char out[PATH_BYTES])
{
    (void)snprintf(out, PATH_BYTES, "%s%s", destination->shown, key);
}

static int sync_parent(struct destination *destination, const char *path)
{
    char copy[PATH_BYTES];
    (void)snprintf(copy, sizeof(copy), "%s", path);
    const char *parent = dirname(copy);
    return sync_folder(parent) == 0 ? 0 : fail(destination, parent);
}

/* Makes every folder that ends at a slash in `path`. */
static int make_folders(struct destination *destination, char *path)
{
    int rc = 0;
    for (char *end = strchr(path + 1, '/'); rc == 0 && end != NULL; end = strchr(end + 1, '/')) {
        *end = '\0';
        if (mkdir(path, 0700) == 0) {
            rc = sync_parent(destination, path);
        } else if (errno != EEXIST) {
            rc = fail(destination, path);
        }
        *end = '/';
    }
    return rc;
}

static int write_file(struct destination *destination, char *path, struct bytes data, int *fd)
{
    const struct backups_watch *watch = &destination->errand->watch;
    int rc =
        watch->reserve != NULL && data.size > 0 ? watch->reserve(watch->context, data.size) : 0;
    if (rc != 0) {
        return rc;
    }
    const int flags = O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
    *fd = open(path, flags, 0600);
    if (*fd < 0 && errno == ENOENT) {
        rc = make_folders(destination, path);
        *fd = rc == 0 ? open(path, flags, 0600) : -1;
    }
    if (rc == 0 && (*fd < 0 || write_all(*fd, data.data, data.size) != 0)) {
        rc = fail(destination, path);
    }
    if (rc == 0) {
        /* Once all are on their way, the first fsync commits the journal for the others too. */
        (void)sync_file_range(*fd, 0, 0, SYNC_FILE_RANGE_WRITE);
    }
    return rc;
}

/* Closes `fd`, and first syncs it unless `rc` is an error. A share may upload only at the close. */
static int finish_file(struct destination *destination, const char *path, int fd, int rc)
{
    if (fd < 0) {
        return rc;
    }
    if (rc == 0 && fsync(fd) != 0) {
        rc = fail(destination, path);
    }
    /* The verification then reads the disk, and the store keeps its share of the cache. */
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    return close(fd) != 0 && rc == 0 ? fail(destination, path) : rc;
}

static int put_atomically(struct destination *destination, const struct transfer *item)
{
    char path[PATH_BYTES], partial[PATH_BYTES + 16];
    uint32_t tag;
    random_bytes(&tag, sizeof(tag));
    write_path(destination, item->key, path);
    (void)snprintf(partial, sizeof(partial), "%s.%08" PRIx32, path, tag);
    int fd = -1;
    int rc = write_file(destination, partial, buf_bytes(&item->data), &fd);
    rc = finish_file(destination, path, fd, rc);
    if (rc == 0 && rename(partial, path) != 0) {
        rc = fail(destination, path);
    }
    if (rc != 0) {
        (void)unlink(partial);
    }
    return rc;
}

static int put(struct destination *destination, struct batch *batch)
{
    char path[PATH_BYTES] = "";
    int fds[BATCH_OBJECTS_MAX];
    size_t count = 0;
    int rc = 0;
    for (; count < batch->count && rc == 0; count++) {
        const struct transfer *item = &batch->items[count];
        fds[count] = -1;
        write_path(destination, item->key, path);
        rc = item->is_atomic ? put_atomically(destination, item)
                             : write_file(destination, path, buf_bytes(&item->data), &fds[count]);
    }
    for (size_t i = 0; i < count; i++) {
        write_path(destination, batch->items[i].key, path);
        rc = finish_file(destination, path, fds[i], rc);
    }
    return rc == 0 && count > 0 ? sync_parent(destination, path) : rc;
}

static int read_file(struct destination *destination, struct transfer *item)
{
    char path[PATH_BYTES];
    write_path(destination, item->key, path);
    buf_reset(&item->data);
    uint8_t *data = buf_extend(&item->data, item->size);
    if (data == NULL) {
        return ERR_NOMEM;
    }
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        item->rc = errno == ENOENT ? ERR_NOT_FOUND : ERR_CORRUPT;
        return errno == ENOENT || is_damage(errno) ? 0 : fail(destination, path);
    }
    item->rc = 0;
    int rc = 0;
    for (size_t done = 0; done < item->size && item->rc == 0 && rc == 0;) {
        const ssize_t size =
            pread(fd, data + done, item->size - done, (off_t)(item->offset + done));
        if (size > 0) {
            done += (size_t)size;
        } else if (size == 0 || is_damage(errno)) {
            item->rc = ERR_CORRUPT;
        } else if (errno != EINTR) {
            rc = fail(destination, path);
        }
    }
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    close(fd);
    return rc;
}

static int get(struct destination *destination, struct batch *batch)
{
    int rc = 0;
    for (size_t i = 0; i < batch->count && rc == 0; i++) {
        rc = read_file(destination, &batch->items[i]);
    }
    return rc;
}

static int remove_files(struct destination *destination, struct batch *batch)
{
    char path[PATH_BYTES];
    bool has_removed = false;
    for (size_t i = 0; i < batch->count; i++) {
        write_path(destination, batch->items[i].key, path);
        if (unlink(path) == 0) {
            has_removed = true;
        } else if (errno != ENOENT && (errno == EIO || !is_damage(errno))) {
            /* A bad inode stays until fsck. EIO may be the whole disk's, and leave data. */
            return fail(destination, path);
        }
    }
    return has_removed ? sync_parent(destination, path) : 0;
}

static int list(struct destination *destination, const char *folder, listed_fn each, void *context)
{
    char path[PATH_BYTES];
    write_path(destination, folder, path);
    DIR *dir = opendir(path);
    if (dir == NULL) {
        return errno == ENOENT ? 0 : fail(destination, path);
    }
    const int fd = dirfd(dir);
    int rc = fd < 0 ? fail(destination, path) : 0;
    while (fd >= 0 && rc == 0) {
        errno = 0;
        const struct dirent *entry = readdir(dir);
        struct stat status;
        if (entry == NULL) {
            rc = errno != 0 ? fail(destination, path) : 0;
            break;
        }
        if (fstatat(fd, entry->d_name, &status, 0) != 0) {
            rc = is_damage(errno)  ? each(context, entry->d_name, OBJECT_SIZE_UNREADABLE)
                 : errno == ENOENT ? 0
                                   : fail(destination, path);
        } else if (folder[0] == '\0' ? S_ISDIR(status.st_mode) : S_ISREG(status.st_mode)) {
            rc = each(context, entry->d_name, (uint64_t)status.st_size);
        }
    }
    closedir(dir);
    return rc;
}

static void unlock(struct destination *destination)
{
    struct dir *dir = (struct dir *)destination;
    if (dir->lock_fd >= 0) {
        close(dir->lock_fd);
    }
    dir->lock_fd = -1;
}

/* Going on without the lock is unsafe: a pruning that gets it takes all other runs for dead. */
static int fail_to_lock(struct destination *destination, const char *path)
{
    return errand_fail(destination->errand, ERR_IO,
                       "%s: cannot be locked: %s; if no other host writes there, mount the share "
                       "with nolock (NFS) or nobrl (SMB)",
                       path, strerror(errno));
}

/* The lock is on a file, since NFS locks only what is open for writing. */
static int lock(struct destination *destination, const char *cluster)
{
    struct dir *dir = (struct dir *)destination;
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof(path), "%s%s/lock", destination->shown, cluster);
    int rc = make_folders(destination, path);
    if (rc != 0) {
        return rc;
    }
    dir->lock_fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    rc = dir->lock_fd < 0 ? fail(destination, path) : 0;
    while (rc == 0 && flock(dir->lock_fd, LOCK_EX | LOCK_NB) != 0) {
        rc = errno == EWOULDBLOCK ? errand_look(destination->errand)
                                  : fail_to_lock(destination, path);
        (void)poll(NULL, 0, LOCK_POLL_MS);
    }
    if (rc != 0) {
        unlock(destination);
    }
    return rc;
}

static void close_dir(struct destination *destination)
{
    unlock(destination);
    free(destination);
}

struct destination *destination_open_dir(const char *path, struct errand *errand)
{
    static const struct destination_ops ops = {.put = put,
                                               .get = get,
                                               .remove = remove_files,
                                               .list = list,
                                               .lock = lock,
                                               .unlock = unlock,
                                               .close = close_dir};
    struct dir *dir = NEW(struct dir);
    *dir = (struct dir){.base = {.ops = &ops, .errand = errand}, .lock_fd = -1};
    (void)snprintf(dir->base.shown, sizeof(dir->base.shown), "%s%s", path,
                   path[strlen(path) - 1] == '/' ? "" : "/");
    return &dir->base;
}
