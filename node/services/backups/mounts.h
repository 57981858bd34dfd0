/* Tells a folder on a disk from the bare mount point that is left when that disk is missing. */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_MOUNTS_H
#define RAFTOGRAM_SERVICES_BACKUPS_MOUNTS_H

#include <stddef.h>

/* True, with a line in `error`, if `fstab` puts `folder` on a file system that is not mounted. Bind
 * mounts and those that also hold `data_dir` are ignored. Blocks if the folder's disk hangs. */
bool mounts_is_missing(const char *fstab, const char *folder, const char *data_dir, char *error,
                       size_t error_size);

#endif
