/* Tells a cluster from its copies, which have the same id and so the same series.
 *
 * Backups that continue each other form a *history*, and its newest is its *head*. A node prunes
 * only the history whose head it has just stored or confirmed. A run continues a head unless:
 *
 * - the head's log index is above the node's, although it was listed before the read barrier;
 * - the store has never had one of the head's witnesses (origin.h); or
 * - the node is the only voter, and the head has its id, but it has not taken that backup.
 *
 * Host names and clocks take no part. A copy of several voters goes unnoticed only if its log is as
 * long, and it has all the witnesses or has already removed the messages of their sequences.
 * `backup own` stores a backup whose epoch is its own run, which joins all earlier ones into one
 * history. */
#ifndef RAFTOGRAM_BACKUPS_HISTORY_H
#define RAFTOGRAM_BACKUPS_HISTORY_H

#include "backups/origin.h"
#include "backups/source.h"

/* Sets the label and the epoch of a new run, and `*parent`. If the source's state
 * continues none of the catalog's heads, it begins a history.
 * Errors: ERR_BUSY (another node's backup is too recent to tell), the store's. */
[[nodiscard]] int history_choose(struct backups *backups, const struct catalog *catalog,
                                 const struct backups_source *source, struct run *run,
                                 uint64_t *parent);
/* Sets all of `origin` but its parent. */
[[nodiscard]] int history_make_origin(struct source_read *read, struct origin *origin);
[[nodiscard]] int history_write_origin(struct backups *backups, const struct catalog *catalog,
                                       struct run *run, const struct origin *origin);
/* Sets `host` and `parent`, unless the backup has no intact origin. */
[[nodiscard]] int history_describe(struct backups *backups, const struct run *run,
                                   struct backups_entry *entry);

#endif
