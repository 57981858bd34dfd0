/* Makes a backup file: the store from its rows, the objects from their pieces, and the end. */
#include "backups/fetch.h"

#include "backup/backup_limit.h"
#include "backups/index.h"
#include "base/array.h"
#include "base/random.h"
#include "base/write.h"

struct fetch {
    struct backups *backups;
    int fd;
    struct index index;
    struct chunks stock;
    struct store_loader *loader;
    uint64_t store_bytes;
    uint64_t file_bytes;
    struct backup_object *objects;
    size_t object_count;
    size_t object_capacity;
    uint64_t piece_count; /* of the last object */
};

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

static int add_piece(struct fetch *fetch, const struct chunk *chunk, struct bytes contents)
{
    const uint64_t number = load_u64_be(chunk->source + BACKUP_OBJECT_NAME_BYTES);
    const int order = fetch->object_count == 0
                          ? 1
                          : memcmp(chunk->source, fetch->objects[fetch->object_count - 1].name,
                                   BACKUP_OBJECT_NAME_BYTES);
    if (order < 0 || number != (order == 0 ? fetch->piece_count : 0)) {
        return fail_loading(fetch, ERR_CORRUPT);
    }
    if (order > 0) {
        if (ARRAY_RESERVE(&fetch->objects, fetch->object_count, &fetch->object_capacity) != 0) {
            return ERR_NOMEM;
        }
        struct backup_object *object = &fetch->objects[fetch->object_count++];
        *object = (struct backup_object){.offset = fetch->file_bytes};
        memcpy(object->name, chunk->source, sizeof(object->name));
    }
    fetch->piece_count = number + 1;
    fetch->objects[fetch->object_count - 1].size_bytes += contents.size;
    return append(fetch, contents);
}

static int take_chunk(void *context, struct chunk *chunk, int rc, struct bytes contents)
{
    struct fetch *fetch = context;
    struct backups *backups = fetch->backups;
    if (rc != 0) {
        char key[KEY_BYTES];
        chunk_write_key(backups, chunk, key);
        return errand_fail(&backups->errand, ERR_CORRUPT,
                           "%s%s is %s; raftogramctl backup verify shows which backups are intact",
                           backups->destination->shown, key,
                           rc == ERR_NOT_FOUND ? "missing, or was just pruned" : "damaged");
    }
    backups->errand.done += chunk->size;
    return chunk->is_piece ? add_piece(fetch, chunk, contents)
                           : fail_loading(fetch, chunk_load_rows(contents, fetch->loader));
}

static int write_contents(struct fetch *fetch, const char *scratch_dir)
{
    struct backups *backups = fetch->backups;
    const struct chunks *chunks = &fetch->index.chunks;
    size_t row_chunks = 0;
    uint64_t row_bytes = 0;
    for (size_t i = 0; i < chunks->count; i++) {
        row_chunks += chunks->items[i].is_piece ? 0 : 1;
        row_bytes += chunks->items[i].is_piece ? 0 : chunks->items[i].size;
        backups->errand.total += chunks->items[i].size;
    }
    int rc = fail_loading(fetch, store_loader_create(fetch->fd, scratch_dir, &fetch->index.head,
                                                     row_bytes, &fetch->loader));
    if (rc == 0) {
        rc = chunks_read(backups, chunks->items, row_chunks, &fetch->stock, take_chunk, fetch);
    }
    if (rc == 0) {
        rc = chunk_load_rows(buf_bytes(&fetch->index.rows), fetch->loader);
        rc = rc == 0 ? store_loader_complete(fetch->loader, &fetch->store_bytes) : rc;
        rc = fail_loading(fetch, rc);
    }
    fetch->file_bytes = fetch->store_bytes;
    if (rc != 0 || row_chunks == chunks->count) {
        return rc;
    }
    rc = chunks_read(backups, chunks->items + row_chunks, chunks->count - row_chunks, &fetch->stock,
                     take_chunk, fetch);
    struct buf table = {0};
    backup_append_objects(fetch->objects, fetch->object_count, fetch->store_bytes, &table);
    if (rc == 0) {
        rc = buf_failed(&table) ? ERR_NOMEM : append(fetch, buf_bytes(&table));
    }
    buf_finish(&table);
    return rc;
}

static int measure(struct fetch *fetch, struct snapshot_manifest *manifest)
{
    uint8_t *data = malloc(SNAPSHOT_CHUNK_BYTES);
    int rc = data != NULL ? 0 : ERR_NOMEM;
    for (uint64_t at = 0; rc == 0 && at < fetch->file_bytes; at += SNAPSHOT_CHUNK_BYTES) {
        const uint64_t left = fetch->file_bytes - at;
        const size_t size = left < SNAPSHOT_CHUNK_BYTES ? (size_t)left : SNAPSHOT_CHUNK_BYTES;
        errno = EIO; /* for a short read */
        rc = pread(fetch->fd, data, size, (off_t)at) == (ssize_t)size
                 ? snapshot_manifest_add_within(manifest, (struct bytes){data, size},
                                                BACKUP_FILE_CHUNKS_MAX)
                 : fail_output(fetch);
        rc = rc == 0 ? errand_look(&fetch->backups->errand) : rc;
    }
    free(data);
    return rc;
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
    struct snapshot_manifest manifest = {.index = info.index, .term = info.term};
    random_bytes(&manifest.id, sizeof(manifest.id));
    memcpy(info.cluster_id, meta->cluster_id, sizeof(info.cluster_id));
    memcpy(manifest.cluster_id, meta->cluster_id, sizeof(manifest.cluster_id));
    struct buf end = {0};
    int rc = measure(fetch, &manifest);
    if (rc == 0) {
        backup_append_end(&info, &manifest, &end);
        rc = buf_failed(&end) ? ERR_NOMEM : append(fetch, buf_bytes(&end));
    }
    if (rc == 0) {
        *out = info;
    }
    buf_finish(&end);
    snapshot_manifest_finish(&manifest);
    return rc;
}

static int find_backup(struct fetch *fetch, const char *id, struct run *out)
{
    struct backups *backups = fetch->backups;
    struct catalog catalog = {0};
    uint64_t wanted = 0;
    int rc = catalog_read(backups, &catalog);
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
        (void)errand_fail(&backups->errand, rc,
                          "the index of backup %s is missing or damaged; fetch another one", id);
    }
    catalog_finish(&catalog);
    return rc;
}

int backups_fetch(struct backups *backups, const char *id, int fd, const char *scratch_dir,
                  struct backup_info *out)
{
    series_begin(backups);
    struct fetch fetch = {.backups = backups, .fd = fd};
    struct run run = {0};
    int rc = find_backup(&fetch, id, &run);
    rc = rc == 0 ? chunks_list(backups, &fetch.stock) : rc;
    rc = rc == 0 ? write_contents(&fetch, scratch_dir) : rc;
    rc = rc == 0 ? write_end(&fetch, &run, out) : rc;
    store_loader_destroy(fetch.loader);
    free(fetch.objects);
    chunks_finish(&fetch.stock);
    index_finish(&fetch.index);
    return series_end(backups, rc);
}
