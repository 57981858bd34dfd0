/* Syncs a folder that may be on a network share. Not for a data_dir, which needs the real thing. */
#ifndef RAFTOGRAM_BASE_SYNC_FOLDER_H
#define RAFTOGRAM_BASE_SYNC_FOLDER_H

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/* SMB and some FUSE file systems lack this operation, and leave the names' durability to their
 * server. That is no error. Returns 0 or an errno, which is also in `errno`. */
[[nodiscard]] static inline int sync_folder(const char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    const int number = fsync(fd) == 0 ? 0 : errno;
    close(fd);
    errno = number == EINVAL || number == ENOTSUP || number == ENOSYS ? 0 : number;
    return errno;
}

#endif
