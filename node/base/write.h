/* Writes to a blocking descriptor. */
#ifndef RAFTOGRAM_BASE_WRITE_H
#define RAFTOGRAM_BASE_WRITE_H

#include <errno.h>
#include <unistd.h>

/* Continues after partial writes and signals. Returns 0 or an errno, which is also in `errno`. */
[[nodiscard]] static inline int write_all(int fd, const void *data, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t written = write(fd, (const char *)data + done, size - done);
        if (written < 0 && errno != EINTR) {
            return errno;
        }
        done += written > 0 ? (size_t)written : 0;
    }
    return 0;
}

#endif
