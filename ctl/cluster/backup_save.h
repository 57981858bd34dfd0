/* backup save: writes the stream of Cluster.Backup, and the files in S3, to a file or to stdout. */
#ifndef RAFTOGRAM_CTL_BACKUP_SAVE_H
#define RAFTOGRAM_CTL_BACKUP_SAVE_H

#include "verbs.h"

/* `path` "-" is stdout. Returns an exit code. */
int backup_save(struct cluster *cluster, const struct arguments *arguments, const char *path);
/* Writes a backup without files in S3 to an open file, unchecked, and prints only errors. These
 * call the file `name`. The caller has called stop_catch(). Returns an exit code. */
int backup_save_to(struct cluster *cluster, const struct arguments *arguments, const char *name,
                   int fd);
/* Has `write` fill a new private file, checks it, and only then gives it the name `path`. `write`
 * and this return an exit code. */
int backup_write_file(const char *path, int (*write)(void *context, int fd), void *context);
/* Prints what a backup is: a table, or JSON. It has the contents of `included_count` files in S3.
 * `path` may be NULL. With a path, the JSON object also gets `members`, unless that is empty. */
void backup_print(const Raftogram__V1__BackupHeader *header, uint64_t included_count,
                  const char *path, bool is_json, const char *members, FILE *file);

#endif
