/* Reads through fs_posix(), and asks the kernel whether each change would be allowed. */
#include "storage/fs_dry_run.h"

#include "base/errors.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int check_access(const char *path, int mode)
{
    if (faccessat(AT_FDCWD, path, mode, AT_EACCESS) == 0) {
        return 0;
    }
    return errno == ENOENT                     ? ERR_NOT_FOUND
           : errno == EROFS                    ? ERR_READ_ONLY
           : errno == EACCES || errno == EPERM ? ERR_ACCESS
                                               : ERR_IO;
}

/* Checks the nearest ancestor that exists: the others would have been created by now. */
static int check_creation(const char *path)
{
    char ancestor[PATH_MAX];
    snprintf(ancestor, sizeof(ancestor), "%s", path);
    struct stat status;
    size_t size;
    do {
        if (lstat(ancestor, &status) == 0) {
            bool is_directory = stat(ancestor, &status) == 0 && S_ISDIR(status.st_mode);
            return is_directory ? check_access(ancestor, W_OK | X_OK) : ERR_EXISTS;
        }
        size = strlen(ancestor);
        const char *parent = dirname(ancestor);
        memmove(ancestor, parent, strlen(parent) + 1);
    } while (strlen(ancestor) < size || access(ancestor, F_OK) == 0);
    return ERR_ACCESS;
}

static int dry_open(struct fs *fs, const char *path, enum fs_open_mode mode, struct fs_file **out)
{
    int rc = mode == FS_OPEN_READ ? 0 : check_access(path, R_OK | W_OK);
    if (mode == FS_OPEN_CREATE && rc == ERR_NOT_FOUND) {
        rc = check_creation(path);
        path = "/dev/null";
    }
    return rc == 0 ? fs_posix()->ops->open(fs_posix(), path, FS_OPEN_READ, out) : rc;
}

static void dry_close(struct fs *fs, struct fs_file *file)
{
    fs_posix()->ops->close(fs_posix(), file);
}

static int dry_read_at(struct fs *fs, struct fs_file *file, uint64_t offset, void *data,
                       size_t size)
{
    return fs_posix()->ops->read_at(fs_posix(), file, offset, data, size);
}

static int dry_write_at(struct fs *fs, struct fs_file *file, uint64_t offset, const void *data,
                        size_t size)
{
    return 0;
}

static int dry_sync(struct fs *fs, struct fs_file *file)
{
    return 0;
}

static int dry_size(struct fs *fs, struct fs_file *file, uint64_t *out)
{
    return fs_posix()->ops->size(fs_posix(), file, out);
}

static int dry_truncate(struct fs *fs, struct fs_file *file, uint64_t size)
{
    return 0;
}

static int dry_rename(struct fs *fs, const char *from, const char *to)
{
    return 0;
}

static int dry_change(struct fs *fs, const char *path)
{
    return 0;
}

static int dry_make_dir(struct fs *fs, const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISDIR(status.st_mode) ? 0 : check_creation(path);
}

static int dry_list_dir(struct fs *fs, const char *path, fs_name_fn each, void *context)
{
    return fs_posix()->ops->list_dir(fs_posix(), path, each, context);
}

static int dry_lock(struct fs *fs, const char *path, struct fs_file **out)
{
    return dry_open(fs, path, FS_OPEN_CREATE, out);
}

struct fs *fs_dry_run(void)
{
    static const struct fs_ops ops = {
        .open = dry_open,
        .close = dry_close,
        .read_at = dry_read_at,
        .write_at = dry_write_at,
        .sync = dry_sync,
        .size = dry_size,
        .truncate = dry_truncate,
        .rename = dry_rename,
        .remove = dry_change,
        .make_dir = dry_make_dir,
        .list_dir = dry_list_dir,
        .sync_dir = dry_change,
        .lock = dry_lock,
        .unlock = dry_close,
    };
    static struct fs fs = {.ops = &ops};
    return &fs;
}
