/* The file of a backup: its end is written and read here, its store by the store's module. */
#include "backup/backup.h"

#include "backup/backup_limit.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "store/copy.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* "RGbackup", little-endian. The footer ends with it. */
#define MAGIC UINT64_C(0x70756b6361624752)
#define END_BYTES_MAX                                         \
    (BACKUP_DESCRIPTION_BYTES + SNAPSHOT_MANIFEST_BYTES_MAX + \
     UINT64_C(8) * (BACKUP_FILE_CHUNKS_MAX - SNAPSHOT_CHUNKS_MAX))
#define SCRUB_ROWS 1000
#define OBJECT_ROW_BYTES (BACKUP_OBJECT_NAME_BYTES + 16u)
#define OBJECTS_END_BYTES 16u

/* ---- writing ---- */

void backup_append_end(const struct backup_info *info, const struct snapshot_manifest *manifest,
                       struct buf *out)
{
    size_t begin = out->size;
    buf_append_u32(out, info->format);
    buf_append_u32(out, 0);
    buf_append(out, info->cluster_id, sizeof(info->cluster_id));
    buf_append_u64(out, info->index);
    buf_append_u64(out, info->term);
    buf_append_u64(out, (uint64_t)info->taken_ms);
    buf_append_u64(out, info->channel_count);
    buf_append_u64(out, info->message_count);
    buf_append_u64(out, info->value_count);
    buf_append_u64(out, info->state_hash);
    buf_append_u64(out, manifest->size);
    snapshot_manifest_encode(manifest, out);
    uint64_t size = out->size - begin;
    buf_append_u64(out, manifest->size);
    buf_append_u64(out, size);
    if (!buf_failed(out)) {
        buf_append_u64(out, checksum64(out->data + begin, out->size - begin));
        buf_append_u64(out, MAGIC);
    }
}

void backup_append_objects(const struct backup_object *objects, size_t count, uint64_t store_bytes,
                           struct buf *out)
{
    for (size_t i = 0; i < count; i++) {
        buf_append(out, objects[i].name, sizeof(objects[i].name));
        buf_append_u64(out, objects[i].offset);
        buf_append_u64(out, objects[i].size_bytes);
    }
    buf_append_u64(out, store_bytes);
    buf_append_u64(out, count);
}

/* ---- objects ---- */

static int read_objects_end(struct backup_file *backup)
{
    uint8_t end[OBJECTS_END_BYTES];
    backup->store_bytes = backup->manifest.size;
    if (backup->info.format != BACKUP_FORMAT_WITH_OBJECTS) {
        return 0;
    }
    if (backup->manifest.size < sizeof(end)) {
        return ERR_CORRUPT;
    }
    const uint64_t at = backup->manifest.size - sizeof(end);
    int rc = backup->fs->ops->read_at(backup->fs, backup->file, at, end, sizeof(end));
    if (rc != 0) {
        return rc;
    }
    backup->store_bytes = load_u64(end);
    backup->object_count = load_u64(end + 8);
    return backup->store_bytes <= at &&
                   backup->object_count <= (at - backup->store_bytes) / OBJECT_ROW_BYTES
               ? 0
               : ERR_CORRUPT;
}

int backup_object_at(struct backup_file *backup, uint64_t place, struct backup_object *out)
{
    CHECK(place < backup->object_count);
    const uint64_t table =
        backup->manifest.size - OBJECTS_END_BYTES - backup->object_count * OBJECT_ROW_BYTES;
    uint8_t row[OBJECT_ROW_BYTES];
    int rc = backup->fs->ops->read_at(backup->fs, backup->file, table + place * sizeof(row), row,
                                      sizeof(row));
    if (rc != 0) {
        return rc;
    }
    struct backup_object object = {.offset = load_u64(row + BACKUP_OBJECT_NAME_BYTES),
                                   .size_bytes = load_u64(row + BACKUP_OBJECT_NAME_BYTES + 8)};
    if (object.offset < backup->store_bytes || object.offset > table ||
        object.size_bytes > table - object.offset) {
        return ERR_CORRUPT;
    }
    memcpy(object.name, row, sizeof(object.name));
    *out = object;
    return 0;
}

int backup_find_object(struct backup_file *backup, const uint8_t name[BACKUP_OBJECT_NAME_BYTES],
                       struct backup_object *out)
{
    for (uint64_t low = 0, high = backup->object_count; low < high;) {
        const uint64_t middle = low + (high - low) / 2;
        struct backup_object object;
        int rc = backup_object_at(backup, middle, &object);
        if (rc != 0) {
            return rc;
        }
        const int order = memcmp(object.name, name, sizeof(object.name));
        if (order == 0) {
            *out = object;
            return 0;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return ERR_NOT_FOUND;
}

/* ---- opening ---- */

static int complain(const char *path, int rc, const char *reason, char *error, size_t error_size)
{
    snprintf(error, error_size, "%s: %s", path, reason);
    return rc;
}

static void load_description(const uint8_t *data, struct backup_info *out)
{
    *out = (struct backup_info){
        .format = load_u32(data),
        .index = load_u64(data + 24),
        .term = load_u64(data + 32),
        .taken_ms = (int64_t)load_u64(data + 40),
        .channel_count = load_u64(data + 48),
        .message_count = load_u64(data + 56),
        .value_count = load_u64(data + 64),
        .state_hash = load_u64(data + 72),
    };
    memcpy(out->cluster_id, data + 8, sizeof(out->cluster_id));
}

/* `end`: description, manifest and the footer, `size` bytes without the footer. */
static int parse_end(struct backup_file *backup, const uint8_t *end, size_t size, const char **why)
{
    if (checksum64(end, size + 16) != load_u64(end + size + 16)) {
        *why = "damaged: its description does not have its checksum";
        return ERR_CORRUPT;
    }
    load_description(end, &backup->info);
    if (backup->info.format != BACKUP_FORMAT_VERSION &&
        backup->info.format != BACKUP_FORMAT_WITH_OBJECTS) {
        *why = "of a newer format: use a newer version";
        return ERR_VERSION;
    }
    const struct bytes manifest = {end + BACKUP_DESCRIPTION_BYTES, size - BACKUP_DESCRIPTION_BYTES};
    int rc = snapshot_manifest_decode_within(manifest, BACKUP_FILE_CHUNKS_MAX, &backup->manifest);
    if (rc == 0 && (backup->manifest.size != load_u64(end + size) ||
                    backup->manifest.index != backup->info.index ||
                    backup->manifest.term != backup->info.term)) {
        rc = ERR_CORRUPT;
    }
    rc = rc == 0 ? read_objects_end(backup) : rc;
    *why = rc == ERR_CORRUPT ? "damaged: its description makes no sense" : error_text(rc);
    return rc;
}

static int read_end(struct backup_file *backup, const char **why)
{
    struct fs *fs = backup->fs;
    uint8_t footer[BACKUP_FOOTER_BYTES];
    *why = "no complete backup: its end is missing";
    int rc = fs->ops->size(fs, backup->file, &backup->bytes);
    if (rc == 0 && backup->bytes < sizeof(footer)) {
        return ERR_CORRUPT;
    }
    if (rc == 0) {
        rc = fs->ops->read_at(fs, backup->file, backup->bytes - sizeof(footer), footer,
                              sizeof(footer));
    }
    if (rc != 0) {
        *why = error_text(rc);
        return rc;
    }
    uint64_t store_bytes = load_u64(footer);
    uint64_t size = load_u64(footer + 8);
    if (load_u64(footer + 24) != MAGIC) {
        return ERR_CORRUPT;
    }
    if (size <= BACKUP_DESCRIPTION_BYTES || size > END_BYTES_MAX || store_bytes > backup->bytes ||
        store_bytes + size + sizeof(footer) != backup->bytes) {
        *why = "damaged: its length is not what its end says";
        return ERR_CORRUPT;
    }
    uint8_t *end = malloc(size + sizeof(footer));
    if (end == NULL) {
        *why = error_text(ERR_NOMEM);
        return ERR_NOMEM;
    }
    rc = fs->ops->read_at(fs, backup->file, store_bytes, end, size + sizeof(footer));
    *why = rc != 0 ? error_text(rc) : *why;
    rc = rc == 0 ? parse_end(backup, end, size, why) : rc;
    free(end);
    return rc;
}

int backup_open(struct fs *fs, const char *path, struct backup_file *out, char *error,
                size_t error_size)
{
    *out = (struct backup_file){.fs = fs, .path = path};
    int rc = fs->ops->open(fs, path, FS_OPEN_READ, &out->file);
    if (rc != 0) {
        out->file = NULL;
        return complain(path, rc, rc == ERR_NOT_FOUND ? "no such file" : error_text(rc), error,
                        error_size);
    }
    const char *why;
    rc = read_end(out, &why);
    if (rc != 0) {
        backup_close(out);
        return complain(path, rc, why, error, error_size);
    }
    return 0;
}

void backup_close(struct backup_file *backup)
{
    if (backup->file != NULL) {
        backup->fs->ops->close(backup->fs, backup->file);
        backup->file = NULL;
    }
    snapshot_manifest_finish(&backup->manifest);
}

/* ---- checking ---- */

static int look(const struct backup_watch *watch)
{
    return watch == NULL ? 0 : watch->look(watch->context);
}

int backup_check_chunks(struct backup_file *backup, const struct backup_watch *watch, char *error,
                        size_t error_size)
{
    uint8_t *data = malloc(SNAPSHOT_CHUNK_BYTES);
    if (data == NULL) {
        return complain(backup->path, ERR_NOMEM, error_text(ERR_NOMEM), error, error_size);
    }
    const struct snapshot_manifest *manifest = &backup->manifest;
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < manifest->chunk_count; i++) {
        rc = snapshot_read_chunk(manifest, backup->fs, backup->file, i, data);
        if (rc != 0) {
            snprintf(error, error_size, "%s: damaged: bytes %" PRIu64 " to %" PRIu64 ": %s",
                     backup->path, (uint64_t)i * SNAPSHOT_CHUNK_BYTES,
                     (uint64_t)i * SNAPSHOT_CHUNK_BYTES + snapshot_chunk_bytes(manifest, i) - 1,
                     rc == ERR_CORRUPT ? "wrong checksum" : error_text(rc));
        } else {
            rc = look(watch);
        }
    }
    free(data);
    return rc;
}

int backup_open_store(struct backup_file *backup, struct store **out, char *error,
                      size_t error_size)
{
    return store_copy_open(backup->path, out, error, error_size);
}

int backup_describe(struct store *copy, const struct backup_watch *watch, struct backup_info *out)
{
    bool is_done = false;
    int rc = 0;
    while (rc == 0 && !is_done) {
        rc = store_copy_scrub(copy, SCRUB_ROWS, &is_done);
        rc = rc == 0 ? look(watch) : rc;
    }
    if (rc != 0) {
        return rc;
    }
    struct store_read *read;
    rc = copy->ops->read_begin(copy, &read);
    if (rc != 0) {
        return rc;
    }
    struct store_meta meta = {};
    rc = copy->ops->read_meta(read, &meta);
    copy->ops->read_end(read);
    if (rc == 0) {
        out->index = meta.applied_index;
        out->term = meta.applied_term;
        memcpy(out->cluster_id, meta.cluster_id, sizeof(out->cluster_id));
        out->channel_count = meta.channel_count;
        out->message_count = meta.message_count;
        out->value_count = meta.value_count;
        out->state_hash = store_copy_state_hash(copy);
    }
    return rc;
}

static bool is_as_described(const struct backup_info *info, const struct backup_info *found)
{
    return found->index == info->index && found->term == info->term &&
           found->channel_count == info->channel_count &&
           found->message_count == info->message_count && found->value_count == info->value_count &&
           found->state_hash == info->state_hash;
}

int backup_check_store(const char *path, const struct backup_info *info,
                       const struct backup_watch *watch, char *error, size_t error_size)
{
    struct store *store;
    int rc = store_copy_open(path, &store, error, error_size);
    if (rc != 0) {
        return rc;
    }
    struct backup_info found = {0};
    rc = backup_describe(store, watch, &found);
    store->ops->close(store);
    if (rc == 0 && !is_as_described(info, &found)) {
        return complain(path, ERR_CORRUPT,
                        "damaged: its contents are not what its description says", error,
                        error_size);
    }
    return rc == 0
               ? 0
               : complain(path, rc, rc == ERR_CORRUPT ? "damaged: a row is wrong" : error_text(rc),
                          error, error_size);
}

int backup_check_rows(struct backup_file *backup, const struct backup_watch *watch, char *error,
                      size_t error_size)
{
    return backup_check_store(backup->path, &backup->info, watch, error, error_size);
}
