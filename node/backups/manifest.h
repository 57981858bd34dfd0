/* Finds the backups that have left the catalog without a pruning, and lists them again. The newest
 * origin has a manifest of the series, and a pruning marks what it removes as RUN_PRUNED.
 *
 * A pruning writes that mark before it removes a claim, and removes it once the newest manifest
 * lacks the backup and no later run has begun. So a backup of the manifest that is neither listed
 * nor marked has vanished. */
#ifndef RAFTOGRAM_BACKUPS_MANIFEST_H
#define RAFTOGRAM_BACKUPS_MANIFEST_H

#include "backups/origin.h"

#define MANIFEST_ENTRIES_MAX 4096

/* The fields of `struct run` that make the names of its claim and its RUN_DONE. */
struct manifest_entry {
    uint64_t id;
    uint64_t base;
    uint64_t unix_ms;
    uint64_t log_index;
    uint64_t state_hash;
    uint32_t flags;
    uint32_t has_index_twin;
};

struct manifest {
    struct manifest_entry *entries; /* ascending; the last is that of its own run */
    size_t count;
};

/* Appends the catalog's backups, and then `run`, which is about to become one. */
void manifest_encode(const struct catalog *catalog, const struct run *run, struct buf *out);
/* Takes a whole origin, and ignores what a later release may append.
 * Errors: ERR_CORRUPT, ERR_NOMEM. */
[[nodiscard]] int manifest_decode(struct bytes data, struct manifest *out);
/* Reads the newest manifest. `out` is zeroed if that backup has none. */
[[nodiscard]] int manifest_read(struct backups *backups, const struct catalog *catalog,
                                struct manifest *out);
void manifest_finish(struct manifest *manifest);

/* Returns NULL if there is none. */
const struct manifest_entry *manifest_find(const struct manifest *manifest, uint64_t id);
bool manifest_has_vanished(const struct manifest *manifest, const struct catalog *catalog,
                           const struct manifest_entry *entry);
/* Gives `run` its claim and its RUN_DONE, in memory. */
void manifest_complete_run(const struct manifest_entry *entry, struct run *run);
/* Lists the vanished backups again, also those after the manifest's that have an intact index, and
 * updates `catalog`. They count as damaged until they are verified. */
[[nodiscard]] int manifest_relist(struct backups *backups, const struct manifest *manifest,
                                  struct catalog *catalog);

#endif
