/* Where an export is written. It is private, gets its name only when it is complete and on disk,
 * and never replaces anything. Until then a folder is called OUT.partial-XXXXXX. A file has no name
 * at all, if the file system allows that. */
#ifndef RAFTOGRAM_CTL_EXPORT_TARGET_H
#define RAFTOGRAM_CTL_EXPORT_TARGET_H

#include <limits.h>

struct export_target {
    char path[PATH_MAX];
    char parent[PATH_MAX];  /* the folder that it is in */
    char partial[PATH_MAX]; /* empty: none */
    int fd;
    bool is_folder;
};

/* These return 0 or an errno, which is EEXIST if the name is taken. */
[[nodiscard]] int export_target_open(struct export_target *target, const char *path,
                                     bool is_folder);
[[nodiscard]] int export_target_commit(struct export_target *target);
/* Removes everything unless it was committed. Also after a failed open. */
void export_target_close(struct export_target *target);

#endif
