/* Makes a backup file from one backup of a series. The rules of backups.h apply. */
#ifndef RAFTOGRAM_BACKUPS_FETCH_H
#define RAFTOGRAM_BACKUPS_FETCH_H

#include "backups/backups.h"

/* Writes a backup file (backup/backup.h) into `fd`, an empty regular file that is open for reading
 * and writing. Does not sync it. Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_NO_SPACE. */
int backups_fetch(struct backups *backups, const char *id, int fd, const char *scratch_dir,
                  struct backup_info *out);

#endif
