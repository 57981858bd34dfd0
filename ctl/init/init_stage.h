/* A temporary directory in which `init` writes its files before it moves them into place, so that
 * a failure leaves nothing half-written. Only the owner has access to them.
 * Functions that return int return 0, or an exit code after a line on stderr. */
#ifndef RAFTOGRAM_CTL_INIT_STAGE_H
#define RAFTOGRAM_CTL_INIT_STAGE_H

#include "base/buf.h"

#include <limits.h>
#include <signal.h>

/* Leaves room in PATH_MAX for the longest name below the directory. */
#define INIT_DIRECTORY_BYTES_MAX (PATH_MAX - 256)

struct init_stage {
    const char *target; /* where the files go */
    char path[PATH_MAX];
    sigset_t signals; /* the mask to restore */
};

/* Joins a directory of at most INIT_DIRECTORY_BYTES_MAX, a folder and a file. The last two may be
 * empty. Returns `out`. */
const char *init_path(char out[static PATH_MAX], const char *directory, const char *folder,
                      const char *file);

/* The stage lies beside a target that is new, and inside one that exists. Signals that would end
 * the process are delayed until it is closed. `target` must outlive it. */
[[nodiscard]] int init_stage_open(struct init_stage *stage, const char *target, bool is_new);
/* Deletes whatever was not moved. */
void init_stage_close(struct init_stage *stage);

/* Writes and syncs FOLDER/FILE, with its directories. Empties `text`, which may have failed. */
[[nodiscard]] int init_stage_write(const struct init_stage *stage, const char *folder,
                                   const char *file, struct buf *text);

/* Creates the directory FOLDER/NAME, with its parents, unless it exists. */
[[nodiscard]] int init_stage_create_folder(const struct init_stage *stage, const char *folder,
                                           const char *name);

/* Moves FOLDER/FILE to the same place in the target. It replaces a file, but never a directory
 * that has contents. With both names empty, the stage becomes the target. */
[[nodiscard]] int init_stage_move(const struct init_stage *stage, const char *folder,
                                  const char *file);
/* Takes back a folder that was moved. */
void init_stage_undo(const struct init_stage *stage, const char *folder);

#endif
