/* The private temporary folder of a drill.
 *
 * A small process watches over it. It sends the drill SIGTERM before the disk is full, and removes
 * the folder once the drill and its children are gone, however they have ended. If that process is
 * killed too, the user's next drill removes the folder.
 *
 * Each function returns false after a message. */
#ifndef RAFTOGRAM_CTL_DRILL_FOLDER_H
#define RAFTOGRAM_CTL_DRILL_FOLDER_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

struct drill_folder {
    char path[PATH_MAX];
    int fd;       /* locked */
    int alive_fd; /* of a pipe, which children inherit: the watcher waits for its end */
    pid_t watcher;
};

/* Forks, so no thread may be running. */
[[nodiscard]] bool drill_folder_open(struct drill_folder *folder);
/* Checks that `bytes` more leave enough of the disk to others. */
[[nodiscard]] bool drill_folder_check_space(const struct drill_folder *folder, uint64_t bytes);
/* Removes it. All other children must have ended. */
[[nodiscard]] bool drill_folder_close(struct drill_folder *folder);

#endif
