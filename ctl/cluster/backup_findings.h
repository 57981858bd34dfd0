/* Runs the checker of records (chat/records/checker.h) on a backup. */
#ifndef RAFTOGRAM_CTL_BACKUP_FINDINGS_H
#define RAFTOGRAM_CTL_BACKUP_FINDINGS_H

#include "backup/backup.h"

/* Prints a warning for each of the first findings, and counts the rest. They are no error, since
 * the backup is a true copy and can be restored. Errors: those of the store; `error` gets a line.
 */
[[nodiscard]] int backup_warn_of_findings(struct backup_file *backup, char *error,
                                          size_t error_size);

#endif
