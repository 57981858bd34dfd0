/* Pruning: first the claims of what goes, which unlists it, and only then anything that it needs.
 */
#include "backups/prune.h"

#include "backups/index.h"
#include "backups/manifest.h"
#include "base/errors.h"

#include <stdlib.h>

#define ATTEMPTS_MAX 8

struct prune {
    struct backups *backups;
    struct catalog catalog;
    struct manifest manifest;
    bool drops_lost; /* backups without an index */
    bool *is_kept;
    uint64_t horizon; /* later runs may be running, and are left alone */
    struct chunks stock;
    bool is_stale; /* another pruning has removed a backup that this one keeps */
    struct backups_pruned result;
};

/* Under a lock no other run is alive. Without one, those after the newest backup may be. */
static void find_horizon(struct prune *prune)
{
    const struct run *newest = catalog_newest(&prune->catalog);
    const bool is_locked = prune->backups->destination->ops->lock != NULL;
    prune->horizon = is_locked ? UINT64_MAX : newest != NULL ? newest->id : 0;
    for (size_t i = 0; i < prune->catalog.count; i++) {
        const struct run *run = &prune->catalog.runs[i];
        prune->result.is_deferred |=
            run->id > prune->horizon && run->has[RUN_CLAIM] && run->base != prune->horizon;
        /* A series that has lost its empty files may have its latest backups unlisted. */
        if (newest == NULL ? run->has[RUN_INDEX] && !run->has[RUN_CLAIM]
                           : run > newest && run_has_lost_claim(run)) {
            prune->horizon = 0;
            prune->result.is_deferred = true;
        }
    }
}

/* Marks the chunks that a kept backup needs. */
static int mark_needed(struct prune *prune, size_t place)
{
    const struct run *run = &prune->catalog.runs[place];
    SCOPED(index) index = {};
    int rc = index_read(prune->backups, run, &index);
    for (size_t i = 0; rc == 0 && i < index.chunks.count; i++) {
        struct chunk *stored = chunks_find(&prune->stock, &index.chunks.items[i]);
        if (stored != NULL) {
            stored->is_marked = true;
        }
    }
    if (rc != ERR_CORRUPT) {
        return rc == 0 ? errand_look(&prune->backups->errand) : rc;
    }
    /* If another pruning has removed the newest, a later backup may need its chunks. */
    rc = run_find_unlisted(prune->backups, run, &prune->is_stale);
    if (rc != 0 || prune->is_stale) {
        return rc != 0 ? rc : ERR_BUSY;
    }
    /* Nothing can restore it, so its chunks go, but only once two readers have seen that. */
    if (run->has[RUN_DAMAGED] && run != catalog_newest(&prune->catalog)) {
        prune->is_kept[place] = !prune->drops_lost;
        return 0;
    }
    prune->result.is_deferred = true;
    return run->has[RUN_DAMAGED] ? 0 : run_mark(prune->backups, run, RUN_DAMAGED);
}

static int remove_parts(struct prune *prune, size_t from, enum run_part first, enum run_part last)
{
    struct batch batch = {0};
    int rc = 0;
    for (size_t i = from; i < prune->catalog.count && rc == 0; i++) {
        struct run *run = &prune->catalog.runs[i];
        for (enum run_part part = first; part <= last && rc == 0; part++) {
            if (!prune->is_kept[i] && run->id <= prune->horizon && run->has[part]) {
                run_add_keys(prune->backups, run, part, &batch);
                prune->result.freed_bytes += (uint64_t)run->sizes[part][0] + run->sizes[part][1];
                run->sizes[part][0] = run->sizes[part][1] = 0;
                rc = batch.count + RUN_TWINS > BATCH_OBJECTS_MAX
                         ? series_remove(prune->backups, &batch)
                         : 0;
            }
        }
    }
    return rc == 0 ? series_remove(prune->backups, &batch) : rc;
}

static int free_chunks(struct prune *prune)
{
    struct errand *errand = &prune->backups->errand;
    struct batch batch = {0};
    for (size_t i = 0; i < prune->stock.count; i++) {
        struct chunk *chunk = &prune->stock.items[i];
        chunk->is_marked |= chunk->run > prune->horizon;
        chunk->stored_size = chunk->stored_size == OBJECT_SIZE_UNREADABLE ? 0 : chunk->stored_size;
        errand->total += chunk->is_marked ? 0 : chunk->stored_size;
    }
    int rc = 0;
    for (size_t i = 0; i < prune->stock.count && rc == 0; i++) {
        const struct chunk *chunk = &prune->stock.items[i];
        if (chunk->is_marked) {
            continue;
        }
        chunk_write_key(prune->backups, chunk, batch_add(&batch)->key);
        errand->done += chunk->stored_size;
        prune->result.freed_bytes += chunk->stored_size;
        if (batch_is_full(&batch)) {
            rc = series_remove(prune->backups, &batch);
            rc = rc == 0 ? errand_look(errand) : rc;
        }
    }
    return rc == 0 ? series_remove(prune->backups, &batch) : rc;
}

/* So that what goes does not count as vanished. */
static int write_marks(struct prune *prune)
{
    const struct run *newest = catalog_newest(&prune->catalog);
    int rc = 0;
    for (size_t i = 0; newest != NULL && &prune->catalog.runs[i] < newest && rc == 0; i++) {
        const struct run *run = &prune->catalog.runs[i];
        const bool is_known =
            run_is_backup(run) ||
            (run->has[RUN_INDEX] && manifest_find(&prune->manifest, run->id) != NULL);
        if (!prune->is_kept[i] && is_known && !run->has[RUN_PRUNED]) {
            rc = run_mark(prune->backups, run, RUN_PRUNED);
        }
    }
    return rc;
}

/* A mark stays while a manifest may name its run, also that of a run which has not finished. */
static int remove_old_marks(struct prune *prune)
{
    const struct catalog *catalog = &prune->catalog;
    const bool is_settled =
        prune->manifest.count > 0 && run_is_backup(&catalog->runs[catalog->count - 1]);
    int rc = 0;
    for (size_t i = 0; is_settled && i < catalog->count && rc == 0; i++) {
        const struct run *run = &catalog->runs[i];
        if (run->has[RUN_PRUNED] && !run_is_backup(run) &&
            manifest_find(&prune->manifest, run->id) == NULL) {
            rc = run_unmark(prune->backups, run, RUN_PRUNED);
        }
    }
    return rc;
}

static int remove_unkept(struct prune *prune)
{
    /* A full destination may take the marks only afterwards. */
    int rc = write_marks(prune);
    bool has_marks = rc == 0;
    if (rc == ERR_CLOSED) {
        return rc;
    }
    prune->backups->errand.error[0] = '\0';
    /* An unfinished run after the newest backup must never look as if it had lost its claim. */
    const struct run *newest = catalog_newest(&prune->catalog);
    const size_t later = newest != NULL ? (size_t)(newest - prune->catalog.runs) + 1 : 0;
    rc = remove_parts(prune, later, RUN_INDEX, RUN_INDEX);
    if (rc == 0) {
        rc = remove_parts(prune, 0, RUN_CLAIM, RUN_CLAIM);
    }
    if (rc == 0) {
        rc = remove_parts(prune, 0, RUN_INDEX, RUN_UNREPAIRED);
    }
    if (rc == 0 && !has_marks) { /* freeing the chunks takes long, and may be interrupted */
        has_marks = write_marks(prune) == 0;
        prune->backups->errand.error[0] = '\0';
    }
    if (rc == 0 && !prune->result.is_deferred) {
        rc = free_chunks(prune);
    }
    if (rc == 0 && !has_marks) {
        rc = write_marks(prune);
    }
    return rc == 0 ? remove_old_marks(prune) : rc;
}

/* Backups that have lost only their empty objects count like the others. This writes nothing, since
 * the destination may be full. */
static void include_unlisted(struct prune *prune)
{
    struct catalog *catalog = &prune->catalog;
    for (size_t i = 0; i < catalog->count; i++) {
        struct run *run = &catalog->runs[i];
        const struct manifest_entry *entry = manifest_find(&prune->manifest, run->id);
        if (entry != NULL && run->has[RUN_INDEX] &&
            manifest_has_vanished(&prune->manifest, catalog, entry)) {
            manifest_complete_run(entry, run);
        }
    }
    catalog_find_histories(catalog);
}

static int prune_catalog(struct prune *prune, const struct backups_keep *keep)
{
    include_unlisted(prune);
    keep_choose(&prune->catalog, keep, prune->is_kept);
    find_horizon(prune);
    int rc = chunks_list(prune->backups, &prune->stock);
    for (size_t i = 0; i < prune->catalog.count && rc == 0; i++) {
        rc = prune->is_kept[i] ? mark_needed(prune, i) : 0;
    }
    for (size_t i = 0; i < prune->catalog.count; i++) {
        const struct run *run = &prune->catalog.runs[i];
        prune->is_kept[i] |= run_is_backup(run) && run->id > prune->horizon;
        /* The caller could not see in a list that such a backup has stayed. */
        prune->result.is_deferred |= keep->before_ms != 0 && prune->is_kept[i] && run->is_unlisted;
        prune->result.kept_count += prune->is_kept[i];
        prune->result.removed_count += !prune->is_kept[i] && run_is_backup(run);
    }
    return rc == 0 ? remove_unkept(prune) : rc;
}

static int attempt(struct backups *backups, const struct backups_keep *keep,
                   struct backups_pruned *out, bool *is_stale)
{
    struct prune prune = {.backups = backups, .drops_lost = keep->drops_lost};
    int rc = catalog_read(backups, &prune.catalog);
    if (rc == 0) {
        rc = manifest_read(backups, &prune.catalog, &prune.manifest);
    }
    if (rc == 0) {
        prune.is_kept = calloc(prune.catalog.count + 1, sizeof(*prune.is_kept));
        rc = prune.is_kept != NULL ? prune_catalog(&prune, keep) : ERR_NOMEM;
    }
    if (rc == 0) {
        *out = prune.result;
    }
    *is_stale = rc == ERR_BUSY && prune.is_stale;
    free(prune.is_kept);
    manifest_finish(&prune.manifest);
    chunks_finish(&prune.stock);
    catalog_finish(&prune.catalog);
    return rc;
}

int prune_locked(struct backups *backups, const struct backups_keep *keep,
                 struct backups_pruned *out)
{
    int rc = 0;
    bool is_stale = true;
    for (int i = 0; i < ATTEMPTS_MAX && is_stale; i++) {
        rc = attempt(backups, keep, out, &is_stale);
    }
    return rc;
}

int backups_prune(struct backups *backups, const struct backups_keep *keep,
                  struct backups_pruned *out)
{
    series_begin(backups);
    backups->accepts_unencrypted = true;
    int rc = series_lock(backups);
    if (rc == 0) {
        rc = prune_locked(backups, keep, out);
        series_unlock(backups);
    }
    return series_end(backups, rc);
}
