/* Prints what a backup file is. */
#ifndef RAFTOGRAM_CTL_BACKUP_INFO_H
#define RAFTOGRAM_CTL_BACKUP_INFO_H

#include "backup/backup.h"

/* `members` is as for backup_print(). */
void backup_print_info(struct backup_file *backup, bool is_json, const char *members);

#endif
