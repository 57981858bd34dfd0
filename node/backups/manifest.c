/* Encodes manifests, and compares the catalog with the newest. */
#include "backups/manifest.h"

#include "backups/index.h"
#include "base/errors.h"

#include <stdlib.h>

static_assert(sizeof(struct manifest_entry) == 48, "stored as it is");
static_assert(MANIFEST_ENTRIES_MAX * sizeof(struct manifest_entry) + 2 * sizeof(struct origin) <=
                  ORIGIN_BYTES_MAX,
              "an origin fits with its seal");

/* ---- the encoding: entries, and then one of zeros ---- */

static void append_entry(const struct run *run, struct buf *out)
{
    const struct manifest_entry entry = {.id = run->id,
                                         .base = run->base,
                                         .unix_ms = run->unix_ms,
                                         .log_index = run->log_index,
                                         .state_hash = run->state_hash,
                                         .flags = (uint32_t)run->flags,
                                         .has_index_twin = run->sizes[RUN_INDEX][1] != 0};
    buf_append(out, &entry, sizeof(entry));
}

void manifest_encode(const struct catalog *catalog, const struct run *run, struct buf *out)
{
    for (size_t i = 0, count = 1; i < catalog->count && count < MANIFEST_ENTRIES_MAX; i++) {
        if (run_is_backup(&catalog->runs[i])) {
            append_entry(&catalog->runs[i], out);
            count++;
        }
    }
    append_entry(run, out);
    append_entry(&(struct run){0}, out);
}

int manifest_decode(struct bytes data, struct manifest *out)
{
    struct bytes_reader reader = bytes_reader_of(data);
    struct origin origin;
    if (data.size > ORIGIN_BYTES_MAX || origin_decode(&reader, &origin) != 0) {
        return ERR_CORRUPT;
    }
    struct manifest_entry *entries = calloc(data.size / sizeof(*entries) + 1, sizeof(*entries));
    if (entries == NULL) {
        return ERR_NOMEM;
    }
    for (size_t i = 0; !reader.failed; i++) {
        struct manifest_entry *entry = &entries[i];
        part_take(&reader, entry, sizeof(*entry));
        if (!reader.failed && entry->id == 0) {
            *out = (struct manifest){entries, i};
            return 0;
        }
        reader.failed |= (i > 0 && entry->id <= entry[-1].id) || entry->unix_ms > RUN_TIME_MS_MAX ||
                         entry->flags > RUN_FLAGS_MAX;
    }
    free(entries);
    return ERR_CORRUPT;
}

static int read_from(struct backups *backups, const struct run *run, struct manifest *out)
{
    SCOPED(buf) data = {};
    int rc = run->has[RUN_ORIGIN] ? part_read(backups, run, RUN_ORIGIN, &data) : ERR_CORRUPT;
    if (rc == 0) {
        rc = manifest_decode(buf_bytes(&data), out);
    }
    return rc == ERR_CORRUPT ? 0 : rc;
}

/* The marks of what was pruned since an earlier manifest are gone. So one of those helps only if it
 * has lost its claim, since marks are then not relied on. */
int manifest_read(struct backups *backups, const struct catalog *catalog, struct manifest *out)
{
    bool is_newest = true;
    int rc = 0;
    *out = (struct manifest){0};
    for (size_t i = catalog->count; rc == 0 && out->entries == NULL && i-- > 0;) {
        const struct run *run = &catalog->runs[i];
        if (run_is_backup(run)) {
            return is_newest ? read_from(backups, run, out) : 0;
        }
        if (run_has_lost_claim(run)) {
            is_newest = false;
            rc = read_from(backups, run, out);
        }
    }
    return rc;
}

void manifest_finish(struct manifest *manifest)
{
    free(manifest->entries);
    *manifest = (struct manifest){0};
}

/* ---- vanished backups ---- */

const struct manifest_entry *manifest_find(const struct manifest *manifest, uint64_t id)
{
    for (size_t i = 0; i < manifest->count; i++) {
        if (manifest->entries[i].id == id) {
            return &manifest->entries[i];
        }
    }
    return NULL;
}

/* A copy of the series without its empty objects also lacks those of RUN_PRUNED. */
static bool has_lost_marks(const struct manifest *manifest, const struct catalog *catalog)
{
    const struct run *own = catalog_find(catalog, manifest->entries[manifest->count - 1].id);
    return own == NULL || !own->has[RUN_CLAIM];
}

bool manifest_has_vanished(const struct manifest *manifest, const struct catalog *catalog,
                           const struct manifest_entry *entry)
{
    const struct run *run = catalog_find(catalog, entry->id);
    if (run != NULL && (run_is_backup(run) || run->has[RUN_PRUNED])) {
        return false;
    }
    /* A pruning by 0.2.0 writes no mark. It leaves only the twin of the index, if there is one. */
    if (run != NULL && run->has[RUN_INDEX]) {
        return run->has[RUN_CLAIM] || run_has_lost_claim(run);
    }
    return entry->has_index_twin && !has_lost_marks(manifest, catalog);
}

void manifest_complete_run(const struct manifest_entry *entry, struct run *run)
{
    run->has[RUN_CLAIM] = run->has[RUN_DONE] = run->is_unlisted = true;
    run->base = entry->base;
    run->unix_ms = entry->unix_ms;
    run->log_index = entry->log_index;
    run->state_hash = entry->state_hash;
    run->flags = entry->flags;
}

static int relist(struct backups *backups, const struct run *run)
{
    static const enum run_part parts[] = {RUN_DAMAGED, RUN_DONE, RUN_CLAIM};
    int rc = errand_look(&backups->errand);
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]) && rc == 0; i++) {
        rc = run_mark(backups, run, parts[i]);
    }
    return rc;
}

/* The manifest's own run comes last, so an interrupted call still shows that marks are lost. */
static int relist_named(struct backups *backups, const struct manifest *manifest,
                        struct catalog *catalog)
{
    bool has_changed = false;
    int rc = 0;
    for (size_t i = 0; i < manifest->count && rc == 0; i++) {
        const struct manifest_entry *entry = &manifest->entries[i];
        struct run run = {.id = entry->id, .is_encrypted = backups->key != NULL};
        manifest_complete_run(entry, &run);
        if (manifest_has_vanished(manifest, catalog, entry)) {
            rc = relist(backups, &run);
            has_changed = true;
        } else if (has_lost_marks(manifest, catalog) && catalog_find(catalog, run.id) == NULL) {
            rc = run_mark(backups, &run, RUN_PRUNED);
        }
    }
    return rc == 0 && has_changed ? catalog_read(backups, catalog) : rc;
}

/* Backups without an origin, such as those of 0.2.0, are in a manifest only once a later one
 * follows. */
static int relist_latest(struct backups *backups, struct catalog *catalog)
{
    const struct run *newest = catalog_newest(catalog);
    bool has_changed = false;
    int rc = 0;
    for (size_t i = 0; i < catalog->count && rc == 0; i++) {
        struct run run = catalog->runs[i];
        if ((newest == NULL || run.id > newest->id) && run_has_lost_claim(&run)) {
            rc = index_recover_run(backups, &run);
        }
        if (rc == 0 && run.is_unlisted) {
            rc = relist(backups, &run);
            has_changed = true;
        }
    }
    return rc == 0 && has_changed ? catalog_read(backups, catalog) : rc;
}

int manifest_relist(struct backups *backups, const struct manifest *manifest,
                    struct catalog *catalog)
{
    const int rc = relist_named(backups, manifest, catalog);
    return rc == 0 ? relist_latest(backups, catalog) : rc;
}
