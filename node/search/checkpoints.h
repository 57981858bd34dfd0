/* Runs SQLite's checkpoints, and records the last one in a small file.
 *
 * Recovery silently ends a log at its first damaged frame. If later frames were copied to the
 * database already, the result mixes pages of different commits, each with a valid checksum. The
 * record says how much of the log the database depends on. */
#ifndef RAFTOGRAM_SEARCH_CHECKPOINTS_H
#define RAFTOGRAM_SEARCH_CHECKPOINTS_H

#include "search/checked_vfs.h"

struct checkpoints {
    sqlite3 *database; /* the writer */
    struct checked_vfs *vfs;
    int fd;     /* of the record; stays the caller's */
    int frames; /* in the log; 0 once the database has them all */
};

/* Checks the recovered log against the record, and takes over the automatic checkpoints.
 * Errors: ERR_FOREIGN (there is no record), ERR_CORRUPT, ERR_IO. */
[[nodiscard]] int checkpoints_start(struct checkpoints *checkpoints, bool is_new);
/* Returns true if the database has all of the log afterwards. */
bool checkpoints_run(struct checkpoints *checkpoints);

#endif
