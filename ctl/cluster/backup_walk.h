/* Visits the records of one type in a backup's store. */
#ifndef RAFTOGRAM_CTL_BACKUP_WALK_H
#define RAFTOGRAM_CTL_BACKUP_WALK_H

#include "backup/backup.h"
#include "chat/files/file.h"

/* Gets copies, so it may read the store. Returns 0 to go on. */
typedef int (*backup_visit_fn)(void *context, struct bytes key, struct bytes value);

/* Ascends by key. Errors: ERR_CLOSED (after a signal), ERR_NOMEM, the store's, the visitor's. */
[[nodiscard]] int backup_walk(struct store *store, struct store_read *read,
                              struct record_key prefix, backup_visit_fn visit, void *context);

#endif
