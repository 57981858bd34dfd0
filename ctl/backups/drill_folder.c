/* Creates, watches and removes the folder. */
#include "backups/drill_folder.h"

#include "base/progress.h"
#include "cli/complain.h"
#include "cli/temporary.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#define PREFIX "raftogram-drill-"
#define MARK_NAME "drill.mark" /* tells our folders from an operator's with such a name */
#define FOLDER_FLAGS (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define DEPTH_MAX 8
#define WATCH_INTERVAL_MS 5
/* What stays free: twice the margin that a node keeps beside its own backups. */
#define KEPT_SHARE 8
#define KEPT_BYTES_MIN (UINT64_C(32) << 20)
#define KEPT_BYTES_MAX (UINT64_C(512) << 20)

/* Returns NULL on error. */
static DIR *open_listing(int parent, const char *name)
{
    const int fd = openat(parent, name, FOLDER_FLAGS);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    if (fd >= 0 && dir == NULL) {
        (void)close(fd);
    }
    return dir;
}

/* Follows no link. A failure shows when the folder itself is removed. */
static void empty_folder(int parent, const char *name, int depth)
{
    DIR *dir = depth < DEPTH_MAX ? open_listing(parent, name) : NULL;
    if (dir == NULL) {
        return;
    }
    const int fd = dirfd(dir);
    for (const struct dirent *entry; fd >= 0 && (entry = readdir(dir)) != NULL;) {
        const bool is_skipped = strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0;
        if (!is_skipped && unlinkat(fd, entry->d_name, 0) != 0) {
            empty_folder(fd, entry->d_name, depth + 1);
            (void)unlinkat(fd, entry->d_name, AT_REMOVEDIR);
        }
    }
    (void)closedir(dir);
}

static bool remove_folder(int fd, const char *path)
{
    empty_folder(fd, ".", 0);
    if (rmdir(path) != 0 && errno != ENOENT) {
        complain("cannot remove %s: %s; delete it, because it may hold the backup's data", path,
                 strerror(errno));
        return false;
    }
    return true;
}

static bool is_private(int fd)
{
    struct stat status;
    return fstat(fd, &status) == 0 && status.st_uid == geteuid() &&
           (status.st_mode & (S_IRWXG | S_IRWXO)) == 0;
}

static void remove_if_abandoned(const char *path)
{
    const int fd = open(path, FOLDER_FLAGS);
    if (fd < 0) {
        return;
    }
    if (is_private(fd) && faccessat(fd, MARK_NAME, F_OK, 0) == 0 &&
        flock(fd, LOCK_EX | LOCK_NB) == 0) {
        (void)remove_folder(fd, path);
    }
    (void)close(fd);
}

static void remove_abandoned(const char *parent)
{
    DIR *dir = opendir(parent);
    if (dir == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        char path[PATH_MAX];
        if (strncmp(entry->d_name, PREFIX, strlen(PREFIX)) == 0 &&
            snprintf(path, sizeof(path), "%s/%s", parent, entry->d_name) < (int)sizeof(path)) {
            remove_if_abandoned(path);
        }
    }
    (void)closedir(dir);
}

bool drill_folder_check_space(const struct drill_folder *folder, uint64_t bytes)
{
    struct statvfs volume;
    if (fstatvfs(folder->fd, &volume) != 0 || volume.f_blocks == 0) {
        return true;
    }
    uint64_t kept = (uint64_t)volume.f_blocks * volume.f_frsize / KEPT_SHARE;
    kept = kept < KEPT_BYTES_MIN ? KEPT_BYTES_MIN : kept;
    kept = kept > KEPT_BYTES_MAX ? KEPT_BYTES_MAX : kept;
    if ((uint64_t)volume.f_bavail * volume.f_frsize >= kept + bytes) {
        return true;
    }
    char size[PROGRESS_SIZE_BYTES];
    progress_size(kept, size);
    complain("not enough space for %s, where the drill leaves %s free; set TMPDIR to a folder with "
             "space for the data twice",
             folder->path, size);
    return false;
}

/* In a session of its own, so that a signal to the drill's process group does not reach it. */
static void watch(const struct drill_folder *folder, int alive_fd, pid_t drill)
{
    (void)setsid();
    struct pollfd alive = {.fd = alive_fd, .events = POLLIN};
    bool has_space = true;
    while (poll(&alive, 1, WATCH_INTERVAL_MS) <= 0) {
        has_space = has_space && drill_folder_check_space(folder, 0);
        if (!has_space && getppid() == drill) {
            (void)kill(drill, SIGTERM);
        }
    }
    (void)remove_folder(folder->fd, folder->path);
}

/* Returns false with errno. */
static bool start_watcher(struct drill_folder *folder)
{
    int ends[2];
    if (pipe(ends) != 0) {
        return false;
    }
    const pid_t drill = getpid();
    folder->watcher = fork();
    if (folder->watcher == 0) {
        (void)close(ends[1]);
        watch(folder, ends[0], drill);
        _exit(0);
    }
    (void)close(ends[0]);
    if (folder->watcher < 0) {
        (void)close(ends[1]);
    }
    folder->alive_fd = ends[1];
    return folder->watcher > 0;
}

/* The mark follows the lock, so no other drill takes the folder for abandoned. */
static bool take(struct drill_folder *folder)
{
    if (!is_private(folder->fd)) {
        complain("%s is not private to this user; set TMPDIR to a folder on a local disk",
                 folder->path);
        return false;
    }
    if (!drill_folder_check_space(folder, 0)) {
        return false;
    }
    if (flock(folder->fd, LOCK_EX) != 0 || mkdirat(folder->fd, MARK_NAME, S_IRWXU) != 0 ||
        !start_watcher(folder)) {
        complain("cannot prepare %s: %s", folder->path, strerror(errno));
        (void)unlinkat(folder->fd, MARK_NAME, AT_REMOVEDIR);
        return false;
    }
    return true;
}

static bool create(struct drill_folder *folder, const char *parent)
{
    const int size = snprintf(folder->path, sizeof(folder->path), "%s/" PREFIX "XXXXXX", parent);
    errno = ENAMETOOLONG;
    if (size >= (int)sizeof(folder->path) || mkdtemp(folder->path) == NULL) {
        complain("cannot create a folder in %s: %s; set TMPDIR to another one", parent,
                 strerror(errno));
        return false;
    }
    folder->fd = open(folder->path, FOLDER_FLAGS);
    if (folder->fd < 0) {
        complain("cannot open %s: %s", folder->path, strerror(errno));
    } else if (take(folder)) {
        return true;
    } else {
        (void)close(folder->fd);
    }
    (void)rmdir(folder->path);
    return false;
}

bool drill_folder_open(struct drill_folder *folder)
{
    const char *parent = temporary_folder();
    remove_abandoned(parent);
    (void)signal(SIGCHLD, SIG_DFL); /* if the caller has ignored it, no child can be waited for */
    /* Signals wait until there is a watcher, and the watcher never gets any. */
    sigset_t all, before;
    (void)sigfillset(&all);
    (void)sigprocmask(SIG_BLOCK, &all, &before);
    const bool is_open = create(folder, parent);
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    return is_open;
}

bool drill_folder_close(struct drill_folder *folder)
{
    const bool is_removed = remove_folder(folder->fd, folder->path);
    (void)kill(folder->watcher, SIGKILL);
    (void)waitpid(folder->watcher, NULL, 0);
    (void)close(folder->alive_fd);
    (void)close(folder->fd);
    return is_removed;
}
