/* The real file system with every change left out. A change returns the error that permissions or a
 * read-only mount would cause, and otherwise succeeds without effect. Locks are not taken, so code
 * can run on it beside the process that uses the files. */
#ifndef RAFTOGRAM_STORAGE_FS_DRY_RUN_H
#define RAFTOGRAM_STORAGE_FS_DRY_RUN_H

#include "storage/fs.h"

/* A static object, never freed. */
struct fs *fs_dry_run(void);

#endif
