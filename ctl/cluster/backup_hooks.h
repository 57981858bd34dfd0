/* The webhooks of a backup, for `backup export`. */
#ifndef RAFTOGRAM_CTL_BACKUP_HOOKS_H
#define RAFTOGRAM_CTL_BACKUP_HOOKS_H

#include "backup/contents.h"

/* Prints one JSON object for each hook, ascending by id, without its secret and with only the
 * origin of its URL. Errors: ERR_CORRUPT, ERR_NOMEM, those of the store. */
[[nodiscard]] int backup_hooks_export(struct store *store, struct store_read *read);

#endif
