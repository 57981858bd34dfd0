/* Pruning, for the files of this module. */
#ifndef RAFTOGRAM_BACKUPS_PRUNE_H
#define RAFTOGRAM_BACKUPS_PRUNE_H

#include "backups/catalog.h"

/* Sets `is_kept` for each run of the catalog that is a backup which stays. */
void keep_choose(const struct catalog *catalog, const struct backups_keep *keep, bool *is_kept);

/* backups_prune() for a caller that has called series_lock(). */
[[nodiscard]] int prune_locked(struct backups *backups, const struct backups_keep *keep,
                               struct backups_pruned *out);

#endif
