/* Copies a data_dir. Every descriptor of the original is read-only, also that of its lock. */
#include "daemon/work_copy.h"

#include "base/errors.h"
#include "storage/data_dir.h"
#include "store/file.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define PIECE_BYTES (8u << 20) /* between two calls of the watch */
#define WALK_DESCRIPTORS_MAX 8
#define NAME_BYTES_MAX (NAME_MAX + 16) /* of a path inside the data_dir */

struct copier {
    const char *data_dir;
    struct work_copy *copy;
    int from_fd; /* the two directories */
    int to_fd;
    const struct backup_watch *watch;
    char *error;
    size_t error_size;
};

static int fail_read(const struct copier *copier, const char *name)
{
    snprintf(copier->error, copier->error_size, "%s%s%s: cannot be read: %s; %s", copier->data_dir,
             name[0] != '\0' ? "/" : "", name, strerror(errno),
             errno == EACCES                       ? "run this as the node's user"
             : errno == ENOENT || errno == ENOTDIR ? "check cluster.data_dir"
                                                   : "check its disk");
    return ERR_IO;
}

static int fail_write(const struct copier *copier, const char *path)
{
    snprintf(copier->error, copier->error_size,
             "%s: cannot be written: %s; choose a writable directory with room for twice the "
             "data_dir",
             path, strerror(errno));
    return ERR_IO;
}

static int copy_bytes(const struct copier *copier, const char *name, int from, int to,
                      uint64_t *bytes)
{
    int rc = 0;
    for (ssize_t size = 1; rc == 0 && size != 0;) {
        size = sendfile(to, from, NULL, PIECE_BYTES);
        if (size < 0) {
            bool is_full = errno == ENOSPC || errno == EDQUOT || errno == EFBIG;
            return is_full ? fail_write(copier, copier->copy->path) : fail_read(copier, name);
        }
        *bytes += (uint64_t)size;
        rc = copier->watch->look(copier->watch->context);
    }
    return rc;
}

/* Skips a file that is absent. Adds its size to `bytes`. */
static int copy_file(const struct copier *copier, const char *name, uint64_t *bytes)
{
    int from = openat(copier->from_fd, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (from < 0) {
        return errno == ENOENT ? 0 : fail_read(copier, name);
    }
    int to = openat(copier->to_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int rc =
        to < 0 ? fail_write(copier, copier->copy->path) : copy_bytes(copier, name, from, to, bytes);
    if (to >= 0 && close(to) != 0 && rc == 0) {
        rc = fail_write(copier, copier->copy->path);
    }
    close(from);
    return rc;
}

static int copy_log_file(void *context, const char *name)
{
    const struct copier *copier = context;
    if (strncmp(name, "log-", strlen("log-")) != 0 && strcmp(name, "begun") != 0) {
        return 0; /* spare segments hold no entries */
    }
    char path[NAME_BYTES_MAX];
    snprintf(path, sizeof(path), "log/%s", name);
    return copy_file(copier, path, &copier->copy->log_bytes);
}

static int copy_log(struct copier *copier)
{
    char path[PATH_MAX + NAME_BYTES_MAX];
    snprintf(path, sizeof(path), "%s/log", copier->data_dir);
    if (faccessat(AT_FDCWD, path, R_OK | X_OK, AT_EACCESS) != 0) {
        return errno == ENOENT ? 0 : fail_read(copier, "log");
    }
    snprintf(copier->error, copier->error_size, "%s: cannot be listed; check its disk", path);
    return fs_posix()->ops->list_dir(fs_posix(), path, copy_log_file, copier);
}

/* See storage/data_dir.h for the names. */
static int copy_all(struct copier *copier)
{
    static const char *const directories[] = {"log", "store", "incoming"};
    static const char *const marks[] = {"identity", "install", ("store/" STORE_OUTVOTED_FILE)};
    static const char *const stores[] = {DATA_DIR_RESTORED_NAME, "store/" SNAPSHOT_DATA_NAME};
    for (size_t i = 0; i < sizeof(directories) / sizeof(directories[0]); i++) {
        if (mkdirat(copier->to_fd, directories[i], 0700) != 0) {
            return fail_write(copier, copier->copy->path);
        }
    }
    int rc = copy_log(copier);
    uint64_t mark_bytes = 0;
    for (size_t i = 0; rc == 0 && i < sizeof(marks) / sizeof(marks[0]); i++) {
        rc = copy_file(copier, marks[i], &mark_bytes);
    }
    for (size_t i = 0; rc == 0 && i < sizeof(stores) / sizeof(stores[0]); i++) {
        rc = copy_file(copier, stores[i], &copier->copy->store_bytes);
    }
    /* Without the mark, a snapshot in incoming/ may be incomplete. */
    if (rc == 0 && faccessat(copier->to_fd, "install", F_OK, 0) == 0) {
        rc = copy_file(copier, "incoming/" SNAPSHOT_DATA_NAME, &copier->copy->store_bytes);
    }
    return rc;
}

static int copy_beside(struct copier *copier, const char *beside)
{
    struct work_copy *copy = copier->copy;
    if (snprintf(copy->path, sizeof(copy->path), "%s.tmp-XXXXXX", beside) >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return fail_write(copier, beside);
    }
    if (mkdtemp(copy->path) == NULL) {
        return fail_write(copier, beside);
    }
    copier->to_fd = open(copy->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = copier->to_fd < 0 ? fail_write(copier, copy->path) : copy_all(copier);
    if (copier->to_fd >= 0) {
        close(copier->to_fd);
    }
    if (rc != 0) {
        work_copy_destroy(copy);
    }
    return rc;
}

/* A shared lock conflicts with a node's exclusive one, and needs no write access. */
static int copy_locked(struct copier *copier, const char *beside)
{
    int fd = openat(copier->from_fd, "LOCK", O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return errno == ENOENT ? copy_beside(copier, beside) : fail_read(copier, "LOCK");
    }
    struct flock lock = {.l_type = F_RDLCK, .l_whence = SEEK_SET};
    int rc;
    if (fcntl(fd, F_OFD_SETLK, &lock) == 0) {
        rc = copy_beside(copier, beside);
    } else if (errno == EAGAIN || errno == EACCES) {
        snprintf(copier->error, copier->error_size,
                 "%s: in use by a running raftogram process; stop the node first",
                 copier->data_dir);
        rc = ERR_LOCKED;
    } else {
        rc = fail_read(copier, "LOCK");
    }
    close(fd);
    return rc;
}

int work_copy_create(struct work_copy *copy, const char *data_dir, const char *beside,
                     const struct backup_watch *watch, char *error, size_t error_size)
{
    *copy = (struct work_copy){0};
    struct copier copier = {
        .data_dir = data_dir,
        .copy = copy,
        .from_fd = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
        .watch = watch,
        .error = error,
        .error_size = error_size,
    };
    if (copier.from_fd < 0) {
        return fail_read(&copier, "");
    }
    int rc = copy_locked(&copier, beside);
    close(copier.from_fd);
    return rc;
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    if (place->level > 0) {
        (void)remove(path);
    }
    return 0;
}

void work_copy_clear(const struct work_copy *copy)
{
    (void)nftw(copy->path, remove_entry, WALK_DESCRIPTORS_MAX, FTW_DEPTH | FTW_PHYS);
}

void work_copy_destroy(const struct work_copy *copy)
{
    work_copy_clear(copy);
    (void)rmdir(copy->path);
}
