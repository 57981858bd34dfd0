/* What `import backup` does in place of the steps for another system's export. The people are this
 * cluster's own, under the same ids, and the channel is always a new one. */
#ifndef RAFTOGRAM_CTL_IMPORT_BACKUP_COMEBACK_H
#define RAFTOGRAM_CTL_IMPORT_BACKUP_COMEBACK_H

#include "import/importer.h"

/* Asks the cluster what has become of the channel and its people, and reads it from the backup.
 * Sets the importer's `comeback` and `source`. */
[[nodiscard]] int comeback_open(struct importer *importer, const char *path);
/* Accepts NULL. */
void comeback_close(struct comeback *comeback);

/* Finds the accounts, and creates the channel with its members, or finds that of an interrupted
 * run. A channel that is refused is reported, and is no error. */
[[nodiscard]] int comeback_prepare(struct importer *importer);

/* Writes a file that has a path to `fd`. Sets `*obstacle` to why it cannot be had, or to NULL. */
[[nodiscard]] int comeback_copy_file(struct comeback *comeback, const struct source_file *file,
                                     int fd, const char **obstacle);

#endif
