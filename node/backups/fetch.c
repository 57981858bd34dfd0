/* Makes a backup file: the store from its rows, the objects from their pieces, and the end. */
#include "backups/fetch.h"

#include "backup/measure.h"
#include "backups/fetch_internal.h"
#include "base/array.h"
#include "base/random.h"
#include "base/write.h"

#include <stdio.h>

static int fail_output(struct fetch *fetch)
{
    const int number = errno;
    return errand_fail(&fetch->backups->errand,
                       number == ENOSPC || number == EDQUOT ? ERR_NO_SPACE : ERR_IO,
                       "cannot write the backup file: %s", strerror(number));
}

static int fail_loading(struct fetch *fetch, int rc)
{
    return rc == 0 ? 0
                   : errand_fail(&fetch->backups->errand, rc, "%s: %s",
                                 rc == ERR_CORRUPT || rc == ERR_VERSION
                                     ? "the backup's rows make no store"
                                     : "cannot write the backup file",
                                 error_text(rc));
}

static int append(struct fetch *fetch, struct bytes data)
{
    if (lseek(fetch->fd, (off_t)fetch->file_bytes, SEEK_SET) < 0 ||
        write_all(fetch->fd, data.data, data.size) != 0) {
        return fail_output(fetch);
    }
    fetch->file_bytes += data.size;
    return 0;
}

static int fail_damaged(struct fetch *fetch, const struct chunk *chunk, int rc)
{
    struct backups *backups = fetch->backups;
    char key[KEY_BYTES];
    chunk_write_key(backups, chunk, key);
    fetch->damaged = chunk;
    return errand_fail(&backups->errand, ERR_CORRUPT, "%s%s is %s", backups->destination->shown,
                       key, rc == ERR_NOT_FOUND ? "missing" : "damaged");
}

/* ---- the store ---- */

static int take_rows(void *context, struct chunk *chunk, int rc, struct bytes contents)
{
    struct fetch *fetch = context;
    fetch->backups->errand.done += chunk->size;
    return rc == 0 ? fail_loading(fetch, chunk_load_rows(contents, fetch->loader))
                   : fail_damaged(fetch, chunk, rc);
}

static int rescue_store(struct fetch *fetch)
{
    char *error = fetch->backups->errand.error;
    error[0] = '\0';
    store_loader_destroy(fetch->loader);
    fetch->loader = NULL;
    const int rc = ftruncate(fetch->fd, 0) == 0 ? fetch_rescue_store(fetch) : fail_output(fetch);
    return error[0] != '\0' || rc == ERR_CLOSED ? rc : fail_loading(fetch, rc);
}

static int write_store(struct fetch *fetch)
{
    struct backups *backups = fetch->backups;
    const struct chunks *chunks = &fetch->index.chunks;
    for (size_t i = 0; i < chunks->count; i++) {
        fetch->row_chunk_count += chunks->items[i].is_piece ? 0 : 1;
        fetch->row_bytes += chunks->items[i].is_piece ? 0 : chunks->items[i].size;
        backups->errand.total += chunks->items[i].size;
    }
    int rc =
        fail_loading(fetch, store_loader_create(fetch->fd, fetch->scratch_dir, &fetch->index.head,
                                                fetch->row_bytes, &fetch->loader));
    if (rc == 0) {
        rc = chunks_read(backups, chunks->items, fetch->row_chunk_count, &fetch->stock, take_rows,
                         fetch);
    }
    if (rc == 0) {
        rc = chunk_load_rows(buf_bytes(&fetch->index.rows), fetch->loader);
        rc = rc == 0 ? store_loader_complete(fetch->loader, &fetch->store_bytes) : rc;
        rc = fail_loading(fetch, rc);
    } else if (fetch->damaged != NULL && fetch->skipping != NULL) {
        rc = rescue_store(fetch);
    }
    fetch->file_bytes = fetch->store_bytes;
    return rc;
}

/* ---- the objects ---- */

static uint64_t number_of(const struct chunk *piece)
{
    return load_u64_be(piece->source + BACKUP_OBJECT_NAME_BYTES);
}

/* The object of a file that a repair has left out would stay in the bucket forever. */
static int begin_object(struct fetch *fetch, const struct chunk *piece)
{
    const int rc = fetch->store != NULL ? fetch_find_file(fetch, piece) : 0;
    fetch->is_object_skipped = rc == ERR_NOT_FOUND;
    if (rc != 0) {
        return fetch->is_object_skipped ? 0 : fail_loading(fetch, rc);
    }
    if (ARRAY_RESERVE(&fetch->objects, fetch->object_count, &fetch->object_capacity) != 0) {
        return ERR_NOMEM;
    }
    struct backup_object *object = &fetch->objects[fetch->object_count++];
    *object = (struct backup_object){.offset = fetch->file_bytes};
    memcpy(object->name, piece->source, sizeof(object->name));
    return 0;
}

static int drop_object(struct fetch *fetch, const struct chunk *piece)
{
    fetch->damaged = piece;
    fetch->is_object_skipped = true;
    fetch->file_bytes = fetch->objects[--fetch->object_count].offset;
    return ftruncate(fetch->fd, (off_t)fetch->file_bytes) == 0 ? 0 : fail_output(fetch);
}

static int take_piece(void *context, struct chunk *piece, int result, struct bytes contents)
{
    struct fetch *fetch = context;
    const struct chunk *last = fetch->last_piece;
    const int order =
        last == NULL ? 1 : memcmp(piece->source, last->source, BACKUP_OBJECT_NAME_BYTES);
    if (order < 0 || number_of(piece) != (order == 0 ? number_of(last) + 1 : 0)) {
        return fail_loading(fetch, ERR_CORRUPT);
    }
    fetch->last_piece = piece;
    fetch->backups->errand.done += piece->size;
    const int rc = order > 0 ? begin_object(fetch, piece) : 0;
    if (rc != 0 || fetch->is_object_skipped) {
        return rc;
    }
    if (result != 0) {
        return fetch->skipping != NULL ? drop_object(fetch, piece)
                                       : fail_damaged(fetch, piece, result);
    }
    fetch->objects[fetch->object_count - 1].size_bytes += contents.size;
    return append(fetch, contents);
}

static int write_objects(struct fetch *fetch)
{
    const struct chunks *chunks = &fetch->index.chunks;
    const size_t first = fetch->row_chunk_count;
    int rc = fetch->skipping != NULL
                 ? fail_loading(fetch, store_loaded_open(fetch->fd, &fetch->store))
                 : 0;
    if (rc == 0 && first < chunks->count) {
        rc = chunks_read(fetch->backups, chunks->items + first, chunks->count - first,
                         &fetch->stock, take_piece, fetch);
    }
    if (fetch->store != NULL) {
        rc = rc == 0 ? fail_loading(fetch, fetch_report_absent_files(fetch)) : rc;
        fetch->store->ops->close(fetch->store);
    }
    if (rc == 0 && fetch->object_count > 0) {
        SCOPED(buf) table = {};
        backup_append_objects(fetch->objects, fetch->object_count, fetch->store_bytes, &table);
        rc = buf_failed(&table) ? ERR_NOMEM : append(fetch, buf_bytes(&table));
    }
    return rc;
}

/* ---- the whole file ---- */

static int look(void *context)
{
    return errand_look(context);
}

static int measure(struct fetch *fetch, struct snapshot_manifest *manifest)
{
    const struct backup_watch watch = {.look = look, .context = &fetch->backups->errand};
    const int rc = backup_measure(fetch->fd, fetch->file_bytes, &watch, manifest);
    return rc == ERR_IO ? fail_output(fetch) : rc;
}

static int write_end(struct fetch *fetch, const struct run *run, struct backup_info *out)
{
    const struct store_meta *meta = &fetch->index.head.meta;
    struct backup_info info = {
        .format = fetch->object_count > 0 ? BACKUP_FORMAT_WITH_OBJECTS : BACKUP_FORMAT_VERSION,
        .index = meta->applied_index,
        .term = meta->applied_term,
        .taken_ms = (int64_t)run->unix_ms,
        .channel_count = meta->channel_count,
        .message_count = meta->message_count,
        .value_count = meta->value_count,
        .state_hash = fetch->index.head.state_hash,
    };
    SCOPED(snapshot_manifest) manifest = {.index = info.index, .term = info.term};
    random_bytes(&manifest.id, sizeof(manifest.id));
    memcpy(info.cluster_id, meta->cluster_id, sizeof(info.cluster_id));
    memcpy(manifest.cluster_id, meta->cluster_id, sizeof(manifest.cluster_id));
    SCOPED(buf) end = {};
    int rc = measure(fetch, &manifest);
    if (rc != 0) {
        return rc;
    }
    backup_append_end(&info, &manifest, &end);
    rc = buf_failed(&end) ? ERR_NOMEM : append(fetch, buf_bytes(&end));
    if (rc == 0) {
        *out = info;
    }
    return rc;
}

static int find_backup(struct fetch *fetch, const char *id, struct run *out)
{
    struct backups *backups = fetch->backups;
    SCOPED(catalog) catalog = {};
    uint64_t wanted = 0;
    int rc = index_read_catalog(backups, &catalog);
    const bool is_id = strlen(id) == BACKUPS_ID_BYTES - 1 && run_read_id(id, &wanted);
    const struct run *run = rc == 0 && is_id ? catalog_find(&catalog, wanted) : NULL;
    if (run != NULL && run_is_backup(run)) {
        *out = *run;
        rc = index_read(backups, run, &fetch->index);
    } else if (rc == 0) {
        rc = errand_fail(&backups->errand, ERR_NOT_FOUND,
                         "there is no backup \"%.64s\"; raftogramctl backup list shows them", id);
    }
    if (rc == ERR_CORRUPT) {
        (void)errand_fail(
            &backups->errand, rc,
            "the index of backup %s is missing or damaged, which -skip-damaged cannot skip", id);
    }
    return rc;
}

/* Adds what to do to the error line. */
static int advise(struct fetch *fetch, const struct run *run, const char *finding)
{
    char intact[64] = "no backup is intact";
    char id[BACKUPS_ID_BYTES];
    uint64_t found = 0;
    if (fetch_find_intact(fetch, run->id, &found) != 0) {
        (void)snprintf(intact, sizeof(intact), "the other backups could not be checked");
    } else if (found != 0) {
        run_write_id(found, id);
        (void)snprintf(intact, sizeof(intact), "the newest intact backup is %s", id);
    }
    fetch->backups->errand.error[0] = '\0';
    const bool can_skip = fetch->damaged != NULL && fetch->skipping == NULL;
    return errand_fail(&fetch->backups->errand, ERR_CORRUPT, "%.850s; %s%s", finding,
                       can_skip ? "-skip-damaged fetches all that can be read; " : "", intact);
}

/* What a pruning has removed meanwhile is no damage. `result` is 0 or ERR_CORRUPT. */
static int explain_damage(struct fetch *fetch, const struct run *run, int result)
{
    struct errand *errand = &fetch->backups->errand;
    char finding[BACKUPS_ERROR_BYTES];
    bool is_unlisted = false;
    (void)snprintf(finding, sizeof(finding), "%s", errand->error);
    errand->error[0] = '\0';
    const int rc = run_find_unlisted(fetch->backups, run, &is_unlisted);
    if (is_unlisted) {
        return errand_fail(errand, ERR_NOT_FOUND, "backup %s was just pruned; fetch another one",
                           run_describe(run).id);
    }
    return result == 0 ? rc : advise(fetch, run, finding);
}

int backups_fetch_amended(struct backups *backups, const char *id, int fd, const char *scratch_dir,
                          struct backups_amending amending, struct backup_info *out)
{
    series_begin(backups);
    struct fetch fetch = {
        .backups = backups, .fd = fd, .scratch_dir = scratch_dir, .skipping = amending.skipping};
    struct run run = {0};
    int rc = find_backup(&fetch, id, &run);
    rc = rc == 0 ? chunks_list(backups, &fetch.stock) : rc;
    rc = rc == 0 ? write_store(&fetch) : rc;
    if (rc == 0 && amending.carrying != NULL) {
        rc = fetch_carry_restrictions(&fetch, &run, amending.carrying);
    }
    rc = rc == 0 ? write_objects(&fetch) : rc;
    if ((rc == ERR_CORRUPT && run.id != 0) || (rc == 0 && fetch.damaged != NULL)) {
        rc = explain_damage(&fetch, &run, rc);
    }
    rc = rc == 0 ? write_end(&fetch, &run, out) : rc;
    store_loader_destroy(fetch.loader);
    free(fetch.objects);
    chunks_finish(&fetch.stock);
    index_finish(&fetch.index);
    return series_end(backups, rc);
}

int backups_fetch(struct backups *backups, const char *id, int fd, const char *scratch_dir,
                  struct backup_info *out)
{
    return backups_fetch_amended(backups, id, fd, scratch_dir, (struct backups_amending){0}, out);
}
