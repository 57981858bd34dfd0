/* The directory that holds all data of a node. One process locks it; it belongs to one node id.
 *
 *   LOCK        locked while a process uses it
 *   identity    format version and node id
 *   formats     what the other members support (driver/requests/formats.h)
 *   location    with files in S3: its path and the node's address (services/files/location.h)
 *   surveyed    no object was missing from S3 at the last check (services/files/survey.h)
 *   log/        the Raft log (wal.h)
 *   store/      the state machine
 *   snapshots/  the file that this node serves to others; created when it is needed
 *   incoming/   a snapshot that this node is receiving
 *   backup/     the copy that a backup is read from
 *   compacted/  a compact copy of the store, until it takes the store's place
 *   removed     this node was removed from its cluster: it does not start any more
 *   bootstrap   this node bootstrapped its cluster without a backup (daemon/wipe_guard.h)
 *   wiped       a member of an earlier cluster still has the data: this node does not start
 *   install     while the snapshot in incoming/ replaces log and store
 *   restored    the store of a backup, until the next start puts it in its place
 *   damaged-<time>/  what was set aside
 *
 * Threads: one at a time. The daemon opens and closes it while nothing else runs. In between only
 * the node's thread calls functions; other threads may read the paths, which do not change, and
 * read and write files of their own. */
#ifndef RAFTOGRAM_STORAGE_DATA_DIR_H
#define RAFTOGRAM_STORAGE_DATA_DIR_H

#include "base/buf.h"
#include "storage/fs.h"

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

/* 2: the identity has a checksum. */
#define DATA_DIR_FORMAT_VERSION 2
/* A version from this one on is a *fence*: the newest command format that the directory may hold.
 * Every release refuses a version that is higher than those it knows. */
#define DATA_DIR_FENCE_MIN 4

#define DATA_DIR_RESTORED_NAME "restored"
/* Says which erasures have reached this store. An installed one may lack them. */
#define DATA_DIR_ERASED_NAME "erased"
#define DATA_DIR_RESERVE_NAME "reserve"

struct data_dir {
    struct fs *fs;
    struct fs_file *lock;
    char path[PATH_MAX - 64];
    char log_path[PATH_MAX];
    char store_path[PATH_MAX];
    char snapshots_path[PATH_MAX];
    char incoming_path[PATH_MAX];
    char backup_path[PATH_MAX];
    char compacted_path[PATH_MAX];
    /* What data_dir_open() repaired in the identity of a directory in use, in a word or two; "":
     * nothing. */
    const char *identity_mended;
    bool is_older_format; /* until data_dir_upgrade() */
    unsigned fence;       /* 0: none */
};

/* Creates the directory with its parents (mode 0700) if absent, locks it, and checks or writes
 * the identity. A damaged identity is rewritten unless its readable part names another node. On
 * error `error` gets one line: path, reason, remedy. Errors: ERR_LOCKED, ERR_FOREIGN (another
 * node's), ERR_VERSION (also for a fence beyond `format_max`), ERR_CORRUPT (not a data_dir),
 * ERR_INVALID (path too long), those of fs. A failed open owes no close. */
int data_dir_open(struct data_dir *dir, struct fs *fs, const char *path, const char *node_id,
                  unsigned format_max, char *error, size_t error_size);
void data_dir_close(struct data_dir *dir);
/* Gives a directory of an older format the present identity, durably; older releases refuse it from
 * then on. Call it before writing anything that they would take for damage. Errors: those of fs. */
int data_dir_upgrade(struct data_dir *dir, const char *node_id);
/* Sets the fence, durably. Needs no free space, except on a copy-on-write file system. Errors:
 * those of fs. */
int data_dir_set_fence(struct data_dir *dir, const char *node_id, unsigned format);

bool data_dir_has_file(struct data_dir *dir, const char *name);
/* Reads a whole file, and appends a 0 byte. Errors: ERR_CORRUPT (it does not fit), those of fs. */
int data_dir_read_file(struct data_dir *dir, const char *name, char *text, size_t text_size,
                       size_t *out_size);
/* Replaces a file durably, in one step. Errors: those of fs. */
int data_dir_write_file(struct data_dir *dir, const char *name, struct bytes data);

/* Moves log and store into damaged-<wall_ms>/, durably; both are absent afterwards. Only the log
 * when `is_store_kept`, only the store when `is_log_kept`. */
int data_dir_set_aside(struct data_dir *dir, int64_t wall_ms, bool is_log_kept, bool is_store_kept);

/* Marks the data as that of a node that was removed from its cluster. Errors: those of fs. */
int data_dir_mark_removed(struct data_dir *dir);
bool data_dir_is_removed(struct data_dir *dir);

/* A snapshot takes the place of log and store in steps that each survive a crash:
 *   1. incoming/data.mdb is whole and durable (snapshot_incoming_complete());
 *   2. data_dir_begin_install() leaves the mark: from now on there is no way back;
 *   3. the log is reset to begin behind the snapshot (wal_reset());
 *   4. data_dir_swap_store() renames the file over the store's;
 *   5. data_dir_end_install() takes the mark away.
 * After a crash between 2 and 5 boot.c does 4, 3 and 5 again: each may be repeated. */

/* Begins to install the store of a backup, if there is one. The mark comes first, so that a crash
 * leads here again or to step 4. Errors: those of fs. */
int data_dir_take_restored(struct data_dir *dir);
/* Errors: ERR_NO_SPACE (there is no mark), others: the process must end. */
int data_dir_begin_install(struct data_dir *dir);
bool data_dir_is_installing(struct data_dir *dir);
/* Errors: ERR_NOT_FOUND (nothing to rename: an earlier call did it), those of fs; the process
 * must end. */
int data_dir_swap_store(struct data_dir *dir);
/* Renames compacted/data.mdb over the store's file, which has the same contents. Errors: those of
 * fs. ERR_IO: which of both a power cut would leave is not known, and the process must end. */
int data_dir_swap_compacted(struct data_dir *dir);
/* Also reverts a data_dir_begin_install() that no other step followed. Errors: as above. */
int data_dir_end_install(struct data_dir *dir);

#endif
