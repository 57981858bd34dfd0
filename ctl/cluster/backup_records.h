/* The lines that `backup export -all` adds: one for each record whose type's row says EXPORTED.
 * Names and forms follow from the rows (chat/records/record_type.h); docs/operate/backup.md has the
 * rules.
 */
#ifndef RAFTOGRAM_CTL_BACKUP_RECORDS_H
#define RAFTOGRAM_CTL_BACKUP_RECORDS_H

#include "cluster/backup_names.h"

/* `names` must have all channels. The user ids in the records are added to it. Errors: those of the
 * store, ERR_CORRUPT, ERR_NOMEM, ERR_CLOSED (stdout). */
[[nodiscard]] int backup_records_export(struct store *store, struct store_read *read,
                                        struct backup_names *names);

#endif
