/* Where a download is saved. The file gets its name only when it is complete.
 *
 * Functions that return an int return 0, or an exit code after a line on stderr. A process has one
 * destination at a time. */
#ifndef RAFTOGRAM_CTL_DESTINATION_H
#define RAFTOGRAM_CTL_DESTINATION_H

#include "base/buf.h"

#include <limits.h>

struct destination {
    bool may_replace;
    int directory_fd;
    int fd;
    size_t name_offset;                 /* in `path` */
    char path[PATH_MAX + NAME_MAX + 1]; /* the directory, and the name once it is known */
};

/* `target` is a file, a directory, or NULL for the current one. Close it in every case. */
[[nodiscard]] int destination_open(struct destination *destination, const char *target,
                                   bool may_replace);
/* Creates the file. In a directory, its name is a harmless form of `uploaded_name`. */
[[nodiscard]] int destination_begin(struct destination *destination, const char *uploaded_name);
[[nodiscard]] int destination_write(struct destination *destination, struct bytes data);
/* Syncs the file, and gives it its name. */
[[nodiscard]] int destination_commit(struct destination *destination);
/* Removes a file that was not committed. */
void destination_close(struct destination *destination);

#endif
