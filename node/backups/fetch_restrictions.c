/* Reads the newest backup of a history, and gives its restrictions to the store that was fetched.
 * If records of it are damaged, the backups before it help out. */
#include "backups/fetch_internal.h"
#include "base/errors.h"
#include "store/copy.h"

#define ATTEMPTS_MAX 4 /* at a newest backup that a running cluster keeps replacing */
#define READINGS_MAX 4 /* of later backups whose records are all damaged */

struct reading {
    struct errand *errand;
    struct later_state later;
    bool is_damaged;
};

struct readings {
    struct reading items[READINGS_MAX]; /* the newest first */
    size_t count;
    bool is_pruned; /* one of them was, meanwhile */
};

static int take_row(void *later, const struct store_dump_row *row)
{
    return later_add_row(later, row);
}

static int take_chunk(void *context, struct chunk *chunk, int rc, struct bytes contents)
{
    struct reading *reading = context;
    reading->errand->done += chunk->size;
    if (rc == 0) {
        return chunk_visit_rows(contents, take_row, &reading->later);
    }
    reading->is_damaged = true;
    later_skip_rows(&reading->later);
    return 0;
}

/* Without its index, all of it is unknown. */
static int read_backup(struct backups *backups, const struct run *run, struct reading *reading)
{
    SCOPED(index) index = {};
    int rc = index_read(backups, run, &index);
    if (rc == ERR_CORRUPT) {
        reading->is_damaged = true;
        later_skip_rows(&reading->later);
        return later_complete(&reading->later);
    }
    size_t count = 0;
    while (rc == 0 && count < index.chunks.count && !index.chunks.items[count].is_piece) {
        backups->errand.total += index.chunks.items[count++].size;
    }
    reading->later.meta = index.head.meta;
    rc = rc == 0 ? chunks_read(backups, index.chunks.items, count, NULL, take_chunk, reading) : rc;
    return rc == 0 ? later_complete(&reading->later) : rc;
}

/* Reads the later backups, newest first, up to one that has all its records. */
static int read_later(struct backups *backups, const struct run *fetched, struct readings *out)
{
    SCOPED(catalog) catalog = {};
    int rc = index_read_catalog(backups, &catalog);
    bool is_enough = false;
    for (size_t i = catalog.count; rc == 0 && !is_enough && i-- > 0;) {
        const struct run *run = &catalog.runs[i];
        /* After a rollback of the machine, a later backup can have an earlier state. */
        if (run->id <= fetched->id || run->log_index <= fetched->log_index || !run_is_backup(run) ||
            run->history != fetched->history) {
            continue;
        }
        struct reading *reading = &out->items[out->count++];
        reading->errand = &backups->errand;
        reading->later.taken_ms = (int64_t)(run->unix_ms != 0 ? run->unix_ms : fetched->unix_ms);
        rc = read_backup(backups, run, reading);
        if (rc == 0 && reading->is_damaged) {
            rc = run_find_unlisted(backups, run, &out->is_pruned);
        }
        is_enough = reading->later.gaps.size == 0 || out->is_pruned || out->count == READINGS_MAX;
    }
    return rc;
}

static void readings_finish(struct readings *readings)
{
    for (size_t i = 0; i < readings->count; i++) {
        later_finish(&readings->items[i].later);
    }
    *readings = (struct readings){0};
}

static int change_store(struct fetch *fetch, struct readings *readings,
                        const struct carry_options *options)
{
    struct store_dump_head *head = &fetch->index.head;
    struct store *store;
    struct store_read *read;
    int rc = store_loaded_change(fetch->fd, fetch->store_bytes, &store);
    if (rc != 0) {
        return rc;
    }
    for (size_t i = readings->count; rc == 0 && i-- > 0;) {
        rc =
            restrictions_carry(store, head->meta.applied_index, &readings->items[i].later, options);
    }
    rc = rc == 0 ? store->ops->read_begin(store, &read) : rc;
    if (rc == 0) {
        rc = store->ops->read_meta(read, &head->meta);
        store->ops->read_end(read);
        head->state_hash = store_copy_state_hash(store);
    }
    const int closed = store_loaded_close(store, fetch->fd, &fetch->store_bytes);
    fetch->file_bytes = fetch->store_bytes;
    return rc == 0 ? closed : rc;
}

int fetch_carry_restrictions(struct fetch *fetch, const struct run *run,
                             const struct carry_options *options)
{
    SCOPED(readings) readings = {.is_pruned = true};
    for (int i = 0; readings.is_pruned && i < ATTEMPTS_MAX; i++) {
        readings_finish(&readings);
        const int rc = read_later(fetch->backups, run, &readings);
        if (rc != 0) {
            return rc;
        }
    }
    const int rc = readings.count > 0 ? change_store(fetch, &readings, options) : 0;
    if (rc != 0) {
        /* ERR_CORRUPT would pass for damage of the backup. */
        return errand_fail(&fetch->backups->errand, rc == ERR_CORRUPT ? ERR_INVALID : rc,
                           "the newest backup's restrictions cannot be applied: %s; "
                           "-as-it-was leaves them out",
                           error_text(rc));
    }
    bool is_incomplete = false;
    for (size_t i = 0; i < readings.count; i++) {
        is_incomplete |= readings.items[i].later.is_incomplete;
    }
    if (is_incomplete) {
        const struct bytes text = bytes_of_text("the newest backup is damaged, so restrictions may "
                                                "be missing: repeat the latest after the restore");
        options->report(options->context,
                        &(struct restriction){"damaged", text, .is_warning = true});
    }
    return 0;
}
