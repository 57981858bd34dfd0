/* `backup export`: prints what a backup holds, as one JSON object a line. */
#ifndef RAFTOGRAM_CTL_BACKUP_EXPORT_H
#define RAFTOGRAM_CTL_BACKUP_EXPORT_H

#include "backup/backup.h"

/* Also writes the messages' files to `files_path`, unless that is NULL. With `has_records`, the
 * lines of backup_records.h follow the others. On failure, `error` says why. */
[[nodiscard]] int backup_export(struct backup_file *backup, const char *files_path,
                                bool has_records, char *error, size_t error_size);

#endif
