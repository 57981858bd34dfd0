/* The course of a backup: claim, chunks, index, origin, and the mark that lists it.
 *
 * Not all S3 stores have a conditional PUT, and a paused process outlives any lease. So concurrent
 * runs and prunings rely only on listings that show every completed write:
 *
 * 1. A run takes a number above all in the catalog, writes its claim, and lists again. It starts
 *    over unless its base is still the newest backup, so whoever sees a newer one sees the claim.
 * 2. It uses only its base's chunks, and those of runs after its base, which it reads back first.
 *    It writes anything else under its own name, which no pending deletion can have.
 * 3. A pruning never removes the newest backup, and touches nothing of later runs. If one of those
 *    has an older base, it frees no chunk at all.
 * 4. A pruning first removes the claims of what goes, and of unfinished runs before the newest
 *    backup. If such a run is still alive, its RUN_DONE lists nothing.
 *
 * A kill between any two steps leaves only objects that a pruning frees after the next backup. So
 * while an unfinished run follows the newest backup, the next one stores a backup even without a
 * change. In a directory, runs and prunings also hold a lock, and leftovers are freed at once. */
#include "backups/history.h"
#include "backups/manifest.h"
#include "backups/prune.h"
#include "backups/writer.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/random.h"

#include <stdlib.h>

#define CLAIMS_MAX 4

struct take {
    struct backups *backups;
    const struct backups_source *source;
    struct catalog catalog;
    struct run run;
    struct run base; /* zeroed: there is none */
    struct origin origin;
    bool has_leftovers; /* of other runs since the base, which only a newer backup ends */
    bool may_be_listed;
    struct writer writer;
    struct backups_taken result;
};

static int fail_overtaken(struct take *take)
{
    return errand_fail(&take->backups->errand, ERR_BUSY,
                       "%s%s: another process has stored a later backup meanwhile, or the "
                       "listing omits new objects",
                       take->backups->destination->shown, take->backups->cluster);
}

static uint64_t newest_id(const struct catalog *catalog)
{
    const struct run *newest = catalog_newest(catalog);
    return newest != NULL ? newest->id : 0;
}

/* The new manifest must not omit a backup that has vanished. */
static int read_whole_catalog(struct backups *backups, struct catalog *catalog)
{
    SCOPED(manifest) manifest = {};
    int rc = catalog_read(backups, catalog);
    if (rc == 0) {
        rc = manifest_read(backups, catalog, &manifest);
    }
    return rc == 0 ? manifest_relist(backups, &manifest, catalog) : rc;
}

/* If the base is still the newest after the claim is written, then whoever prunes it later sees the
 * claim. */
static int claim(struct take *take)
{
    struct catalog *catalog = &take->catalog;
    int rc = read_whole_catalog(take->backups, catalog);
    for (int i = 0; rc == 0 && i < CLAIMS_MAX; i++) {
        const uint64_t serial = catalog->count > 0 ? catalog->runs[catalog->count - 1].id >> 32 : 0;
        if (serial == UINT32_MAX) {
            return ERR_FULL;
        }
        uint32_t tag;
        random_bytes(&tag, sizeof(tag));
        take->run = (struct run){.id = (serial + 1) << 32 | tag,
                                 .is_encrypted = take->backups->key != NULL,
                                 .base = newest_id(catalog)};
        rc = run_mark(take->backups, &take->run, RUN_CLAIM);
        rc = rc == 0 ? catalog_read(take->backups, catalog) : rc;
        if (rc == 0 && newest_id(catalog) == take->run.base) {
            take->base = take->run.base != 0 ? *catalog_newest(catalog) : (struct run){0};
            for (size_t k = 0; k < catalog->count; k++) {
                const uint64_t id = catalog->runs[k].id;
                take->has_leftovers |= id > take->run.base && id != take->run.id;
            }
            return 0;
        }
        rc = rc == 0 ? run_unmark(take->backups, &take->run, RUN_CLAIM) : rc;
    }
    return rc == 0 ? fail_overtaken(take) : rc;
}

static int write_index(struct take *take)
{
    SCOPED(buf) data = {};
    index_encode(&take->writer.index, &data);
    return part_write(take->backups, &take->run, RUN_INDEX, &data);
}

/* A pruning may have withdrawn the claim, or a verification found the base damaged. */
static int confirm(struct take *take)
{
    int rc = catalog_read(take->backups, &take->catalog);
    if (rc != 0) {
        return rc;
    }
    const struct run *run = catalog_find(&take->catalog, take->run.id);
    const struct run *base = catalog_find(&take->catalog, take->base.id);
    if (run == NULL || !run_is_backup(run)) {
        return fail_overtaken(take);
    }
    if (base == NULL || !base->has[RUN_DAMAGED] || take->base.has[RUN_DAMAGED]) {
        return 0;
    }
    rc = run_mark(take->backups, run, RUN_DAMAGED);
    return rc == 0 ? errand_fail(&take->backups->errand, ERR_CORRUPT,
                                 "%s%s: damage was found during the backup; the next one avoids it",
                                 take->backups->destination->shown, take->backups->cluster)
                   : rc;
}

static int publish(struct take *take)
{
    const int64_t unix_ms = take->source->unix_ms;
    take->run.unix_ms = (uint64_t)(unix_ms < 0                 ? 0
                                   : unix_ms < RUN_TIME_MS_MAX ? unix_ms
                                                               : RUN_TIME_MS_MAX);
    take->run.log_index = take->writer.index.head.meta.applied_index;
    take->run.state_hash = take->run.is_encrypted ? index_lineage(&take->writer.index)
                                                  : take->writer.index.head.state_hash;
    take->run.flags = (take->source->is_foreign ? RUN_IS_FOREIGN : 0) |
                      (take->source->is_extra ? RUN_IS_EXTRA : 0) |
                      (take->run.label != 0 ? RUN_HAS_LABEL : 0);
    take->may_be_listed = true;
    int rc = write_index(take);
    if (rc == 0) {
        rc = history_write_origin(take->backups, &take->catalog, &take->run, &take->origin);
    }
    rc = rc == 0 ? run_mark(take->backups, &take->run, RUN_DONE) : rc;
    return rc == 0 ? confirm(take) : rc;
}

/* A base with a date in the future would look younger than an erasure that follows. */
static bool is_base_enough(const struct take *take)
{
    const struct run *base = &take->base;
    const bool is_continued = take->run.label == base->history && take->run.epoch != take->run.id;
    const bool is_own = is_continued &&
                        (take->source->is_foreign || (base->flags & RUN_IS_FOREIGN) == 0) &&
                        (take->source->is_extra || (base->flags & RUN_IS_EXTRA) == 0);
    const bool is_past = (int64_t)base->unix_ms - BACKUPS_CLOCK_SKEW_MS <= take->source->unix_ms;
    return writer_is_unchanged(&take->writer) && !take->has_leftovers && is_own && is_past;
}

/* Sending the chunks again would hide the damage, which older backups may have too. */
static int check_base(struct take *take)
{
    if (take->base.has[RUN_DAMAGED] || !writer_misses_chunks(&take->writer)) {
        return 0;
    }
    take->base.has[RUN_DAMAGED] = take->writer.is_base_suspect = true;
    bool is_pruned;
    const int rc = run_find_unlisted(take->backups, &take->base, &is_pruned);
    take->result.has_found_damage = rc == 0 && !is_pruned;
    return take->result.has_found_damage ? run_mark(take->backups, &take->base, RUN_DAMAGED) : rc;
}

/* One transaction gives everything that the backup needs from the store. */
static int read_store(struct take *take)
{
    struct source_read read;
    int rc = source_read_begin(take->source, true, &read);
    if (rc == 0) {
        rc = writer_read_store(&take->writer, &read);
        rc = rc == 0 ? writer_read_files(&take->writer, &read) : rc;
        rc = rc == 0 ? history_make_origin(&read, &take->origin) : rc;
        source_read_end(&read);
    }
    return rc;
}

static int write_backup(struct take *take)
{
    struct writer *writer = &take->writer;
    struct backups_taken *result = &take->result;
    int rc = writer_init(writer, take->backups, take->source, take->run.id,
                         take->base.id != 0 ? &take->base : NULL);
    rc = rc == 0 ? check_base(take) : rc;
    rc = rc == 0 && writer->is_base_suspect ? writer_verify_base(writer) : rc;
    rc = rc == 0 ? read_store(take) : rc;
    rc = rc == 0 ? writer_add_store(writer) : rc;
    rc = rc == 0 ? writer_add_files(writer, take->source, &result->missing_file_count) : rc;
    rc = rc == 0 ? writer_flush(writer) : rc;
    if (rc != 0) {
        return rc;
    }
    result->is_unchanged = is_base_enough(take);
    rc = result->is_unchanged ? run_unmark(take->backups, &take->run, RUN_CLAIM) : publish(take);
    const struct run *run = result->is_unchanged ? &take->base : &take->run;
    result->backup = run_describe(run);
    result->sent_bytes = writer->sent_bytes + run_bytes(&take->run);
    result->read_bytes = writer->read_bytes;
    result->total_bytes = run_bytes(run);
    for (size_t i = 0; i < writer->index.chunks.count; i++) {
        result->total_bytes += writer->index.chunks.items[i].stored_size;
    }
    return rc;
}

/* An overtaken run misses its chunks, which is no damage. */
static int explain_loss(struct take *take)
{
    const struct errand errand = take->backups->errand;
    if (catalog_read(take->backups, &take->catalog) == 0) {
        const struct run *run = catalog_find(&take->catalog, take->run.id);
        if (run == NULL || !run->has[RUN_CLAIM]) {
            return fail_overtaken(take);
        }
    }
    take->backups->errand = errand;
    return ERR_CORRUPT;
}

/* A claim stays with what was written under it, for the next run to use. But a disk that is full
 * gets its space back at once. */
static void clean_up(struct take *take, int rc)
{
    struct backups *backups = take->backups;
    const struct errand errand = backups->errand;
    if (rc == ERR_NO_SPACE && backups->destination->ops->lock != NULL) {
        struct backups_pruned pruned;
        backups->errand.watch = (struct backups_watch){0};
        (void)prune_locked(backups, &(struct backups_keep){.last = UINT64_MAX}, &pruned);
    } else if (take->run.id != 0 && !take->writer.has_written && !take->may_be_listed) {
        (void)run_unmark(backups, &take->run, RUN_CLAIM);
    }
    backups->errand = errand;
}

static int take_backup(struct take *take)
{
    struct backups *backups = take->backups;
    struct store_meta *meta = &take->writer.index.head.meta;
    int rc = source_read_meta(take->source, meta);
    if (rc != 0) {
        return rc;
    }
    const struct backups_series series = backups_series_of(backups, meta->cluster_id);
    backups_select(backups, series.id);
    rc = series_lock(backups);
    if (rc != 0) {
        return rc;
    }
    rc = claim(take);
    if (rc == 0) {
        rc =
            history_choose(backups, &take->catalog, take->source, &take->run, &take->origin.parent);
        rc = rc == ERR_BUSY ? fail_overtaken(take) : rc;
    }
    rc = rc == 0 ? write_backup(take) : rc;
    rc = rc == ERR_CORRUPT ? explain_loss(take) : rc;
    if (rc != 0) {
        clean_up(take, rc);
    }
    series_unlock(backups);
    return rc;
}

int backups_take(struct backups *backups, const struct backups_source *source,
                 struct backups_taken *out)
{
    series_begin(backups);
    struct take *take = NEW(struct take);
    take->backups = backups;
    take->source = source;
    const int rc = take_backup(take);
    if (rc == 0) {
        *out = take->result;
    }
    writer_finish(&take->writer);
    catalog_finish(&take->catalog);
    free(take);
    return series_end(backups, rc);
}
