/* The section `backups` that `init` writes: a folder on each node, or the bucket of -backup-s3.
 * Functions that return int return 0, or an exit code after a line on stderr. */
#ifndef RAFTOGRAM_CTL_INIT_BACKUPS_H
#define RAFTOGRAM_CTL_INIT_BACKUPS_H

#include "base/buf.h"
#include "cli/arguments.h"
#include "init/init_node.h"

#define INIT_BACKUPS_DIRECTORY "/var/lib/raftogram-backups" /* as in raftogram.service */
#define INIT_BACKUPS_FOLDER "backups"                       /* of a node that runs in place */
#define INIT_BACKUP_CREDENTIALS_FILE "backup-credentials"
#define INIT_BACKUP_KEY_FILE "backup.key"

/* Zeroed memory stands for a folder on each node. */
struct init_backups {
    struct buf bucket;      /* the lines of backups.s3, without credentials_file */
    struct buf credentials; /* as in their file; empty: the operator brings them */
    struct buf key;         /* as in its file; empty: no encryption */
};

/* Takes the flags, which are for a new cluster. */
[[nodiscard]] int init_backups_take(struct init_backups *backups, const struct arguments *arguments,
                                    const struct init_cluster *cluster);
void init_backups_finish(struct init_backups *backups);

bool init_backups_use_s3(const struct init_backups *backups);
void init_backups_append(const struct init_backups *backups, const struct init_node *node,
                         struct buf *out);

#endif
