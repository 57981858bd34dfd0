/* Writes the files of `init` into a temporary directory, and moves them into place. */
#include "init/init_stage.h"

#include "base/check.h"
#include "base/write.h"
#include "cli/complain.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define DEPTH_MAX 4

const char *init_path(char out[static PATH_MAX], const char *directory, const char *folder,
                      const char *file)
{
    int size = snprintf(out, PATH_MAX, "%s%s%s%s%s", directory, folder[0] == '\0' ? "" : "/",
                        folder, file[0] == '\0' ? "" : "/", file);
    CHECK(size < PATH_MAX);
    return out;
}

static int fail(const struct init_stage *stage, const char *folder, const char *file, int number)
{
    char path[PATH_MAX];
    complain("cannot create %s: %s", init_path(path, stage->target, folder, file),
             strerror(number));
    return EXIT_REFUSED;
}

int init_stage_open(struct init_stage *stage, const char *target, bool is_new)
{
    static const int delayed[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGPIPE, SIGXFSZ};
    sigset_t signals;
    sigemptyset(&signals);
    for (size_t i = 0; i < sizeof(delayed) / sizeof(delayed[0]); i++) {
        sigaddset(&signals, delayed[i]);
    }
    sigprocmask(SIG_BLOCK, &signals, &stage->signals);
    umask(S_IRWXG | S_IRWXO);
    stage->target = target;
    snprintf(stage->path, sizeof(stage->path), "%s%s.tmp-XXXXXX", target, is_new ? "" : "/");
    if (mkdtemp(stage->path) == NULL) {
        complain("cannot %s %s: %s", is_new ? "create" : "write to", target, strerror(errno));
        sigprocmask(SIG_SETMASK, &stage->signals, NULL);
        return EXIT_REFUSED;
    }
    return 0;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
    return remove(path);
}

void init_stage_close(struct init_stage *stage)
{
    if (nftw(stage->path, remove_entry, DEPTH_MAX, FTW_DEPTH | FTW_PHYS) != 0 && errno != ENOENT) {
        complain("cannot remove %s: %s; delete it yourself", stage->path, strerror(errno));
    }
    sigprocmask(SIG_SETMASK, &stage->signals, NULL);
}

/* Best effort, because some file systems cannot sync a directory. */
static void sync_parent(const char *path)
{
    char copy[PATH_MAX];
    snprintf(copy, sizeof(copy), "%s", path);
    int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0) {
        (void)fsync(fd);
        close(fd);
    }
}

/* Creates the directories that `path` names after its first `start` bytes. Returns an errno. */
static int create_parents(char *path, size_t start)
{
    for (char *slash = strchr(path + start, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(path, S_IRWXU) == 0) {
            sync_parent(path);
        } else if (errno != EEXIST) {
            return errno;
        }
        *slash = '/';
    }
    return 0;
}

/* Returns an errno. */
static int create_file(const char *path, struct bytes text)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd < 0) {
        return errno;
    }
    int number = write_all(fd, text.data, text.size) != 0 || fsync(fd) != 0 ? errno : 0;
    close(fd);
    sync_parent(path);
    return number;
}

int init_stage_write(const struct init_stage *stage, const char *folder, const char *file,
                     struct buf *text)
{
    char path[PATH_MAX];
    init_path(path, stage->path, folder, file);
    int number = buf_failed(text) ? ENOMEM : create_parents(path, strlen(stage->path) + 1);
    if (number == 0) {
        number = create_file(path, buf_bytes(text));
    }
    buf_finish(text);
    return number == 0 ? 0 : fail(stage, folder, file, number);
}

int init_stage_create_folder(const struct init_stage *stage, const char *folder, const char *name)
{
    char directory[PATH_MAX];
    char path[PATH_MAX];
    init_path(path, init_path(directory, stage->path, folder, name), "", ".");
    int number = create_parents(path, strlen(stage->path) + 1);
    return number == 0 ? 0 : fail(stage, folder, name, number);
}

int init_stage_move(const struct init_stage *stage, const char *folder, const char *file)
{
    char from[PATH_MAX];
    char to[PATH_MAX];
    if (rename(init_path(from, stage->path, folder, file),
               init_path(to, stage->target, folder, file)) != 0) {
        return fail(stage, folder, file, errno);
    }
    sync_parent(to);
    return 0;
}

void init_stage_undo(const struct init_stage *stage, const char *folder)
{
    char from[PATH_MAX];
    char to[PATH_MAX];
    if (rename(init_path(from, stage->target, folder, ""),
               init_path(to, stage->path, folder, "")) != 0) {
        complain("cannot remove %s: %s; delete it yourself", from, strerror(errno));
    }
}
