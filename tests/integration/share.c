/* Preloaded, it makes the folder $SHARE refuse what network shares do. SHARE_FOLDER_SYNC,
 * SHARE_LOCK and SHARE_CLOSE (of a written file) each give the errno of that operation. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool refuses(int fd, const char *variable)
{
    const char *share = getenv("SHARE");
    const char *number = getenv(variable);
    char link[32];
    char path[PATH_MAX] = "";
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    if (share == NULL || number == NULL || readlink(link, path, sizeof(path) - 1) < 0 ||
        strncmp(path, share, strlen(share)) != 0) {
        return false;
    }
    errno = (int)strtol(number, NULL, 10);
    return true;
}

int fsync(int fd)
{
    struct stat status;
    const bool is_folder = fstat(fd, &status) == 0 && S_ISDIR(status.st_mode);
    return is_folder && refuses(fd, "SHARE_FOLDER_SYNC") ? -1 : (int)syscall(SYS_fsync, fd);
}

int flock(int fd, int operation)
{
    return refuses(fd, "SHARE_LOCK") ? -1 : (int)syscall(SYS_flock, fd, operation);
}

int close(int fd)
{
    const bool fails = (fcntl(fd, F_GETFL) & O_ACCMODE) != O_RDONLY && refuses(fd, "SHARE_CLOSE");
    return syscall(SYS_close, fd) != 0 || fails ? -1 : 0;
}
