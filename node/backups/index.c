/* The encoding of an index. Integers are little-endian. */
#include "backups/index.h"

#include "base/bytes_reader.h"
#include "base/errors.h"
#include "base/sha256.h"

#include <stddef.h>

static_assert(INDEX_BYTES_MAX <= BUF_MAX_BYTES, "an index is one buffer");

static const size_t number_offsets[] = {
    offsetof(struct index, run),
    offsetof(struct index, head.state_hash),
    offsetof(struct index, head.meta.applied_index),
    offsetof(struct index, head.meta.applied_term),
    offsetof(struct index, head.meta.result_hash),
    offsetof(struct index, head.meta.content_hash),
    offsetof(struct index, head.meta.content_from),
    offsetof(struct index, head.meta.channel_count),
    offsetof(struct index, head.meta.message_count),
    offsetof(struct index, head.meta.value_count),
};
#define NUMBERS (sizeof(number_offsets) / sizeof(number_offsets[0]))

void index_encode(const struct index *index, struct buf *out)
{
    const struct store_meta *meta = &index->head.meta;
    buf_append_u32(out, BACKUPS_FORMAT_VERSION);
    for (size_t i = 0; i < NUMBERS; i++) {
        buf_append(out, (const uint8_t *)index + number_offsets[i], sizeof(uint64_t));
    }
    buf_append(out, meta->cluster_id, sizeof(meta->cluster_id));
    buf_append(out, &meta->secret, sizeof(meta->secret));
    buf_append_u32(out, meta->command_format);
    buf_append_byte(out, index->head.has_all_ids);
    buf_append_u32(out, meta->config_size);
    buf_append(out, meta->config, meta->config_size);
    buf_append_u32(out, (uint32_t)index->rows.size);
    buf_append(out, index->rows.data, index->rows.size);
    for (size_t i = 0; i < index->chunks.count; i++) {
        const struct chunk *chunk = &index->chunks.items[i];
        buf_append_byte(out, chunk->is_piece);
        buf_append_u64(out, chunk->run);
        buf_append_u32(out, chunk->size);
        buf_append_u32(out, chunk->stored_size);
        buf_append(out, chunk->hash, sizeof(chunk->hash));
        buf_append(out, chunk->source, chunk->is_piece ? sizeof(chunk->source) : 0);
    }
}

static bool take_flag(struct bytes_reader *reader)
{
    uint8_t byte = 0;
    part_take(reader, &byte, sizeof(byte));
    reader->failed |= byte > 1;
    return byte == 1;
}

static int take_head(struct bytes_reader *reader, struct index *index)
{
    struct store_meta *meta = &index->head.meta;
    for (size_t i = 0; i < NUMBERS; i++) {
        part_take(reader, (uint8_t *)index + number_offsets[i], sizeof(uint64_t));
    }
    part_take(reader, meta->cluster_id, sizeof(meta->cluster_id));
    part_take(reader, &meta->secret, sizeof(meta->secret));
    part_take(reader, &meta->command_format, sizeof(meta->command_format));
    index->head.has_all_ids = take_flag(reader);
    part_take(reader, &meta->config_size, sizeof(meta->config_size));
    reader->failed |= meta->config_size > STORE_CONFIG_BYTES_MAX;
    part_take(reader, meta->config, meta->config_size);
    uint32_t size = 0;
    part_take(reader, &size, sizeof(size));
    const uint8_t *rows = size <= INDEX_ROWS_BYTES_MAX ? bytes_reader_take(reader, size) : NULL;
    if (rows == NULL) {
        return ERR_CORRUPT;
    }
    buf_append(&index->rows, rows, size);
    return buf_failed(&index->rows) ? ERR_NOMEM : 0;
}

static int take_chunks(struct bytes_reader *reader, struct index *index)
{
    uint64_t total = 0;
    int rc = 0;
    for (bool has_pieces = false; rc == 0 && bytes_reader_left(reader) > 0;) {
        struct chunk chunk = {.is_piece = take_flag(reader)};
        part_take(reader, &chunk.run, sizeof(chunk.run));
        part_take(reader, &chunk.size, sizeof(chunk.size));
        part_take(reader, &chunk.stored_size, sizeof(chunk.stored_size));
        part_take(reader, chunk.hash, sizeof(chunk.hash));
        memcpy(chunk.source, chunk.hash, sizeof(chunk.source));
        part_take(reader, chunk.source, chunk.is_piece ? sizeof(chunk.source) : 0);
        total += chunk.size;
        if (reader->failed || chunk.size > CHUNK_BYTES_MAX || total > BACKUPS_CONTENT_BYTES_MAX ||
            index->chunks.count == BACKUPS_CHUNKS_MAX || (has_pieces && !chunk.is_piece)) {
            return ERR_CORRUPT;
        }
        has_pieces = chunk.is_piece;
        rc = chunks_add(&index->chunks, &chunk);
    }
    return rc;
}

int index_decode(struct bytes data, struct index *out)
{
    struct bytes_reader reader = bytes_reader_of(data);
    uint32_t version = 0;
    part_take(&reader, &version, sizeof(version));
    const int rc = version == BACKUPS_FORMAT_VERSION ? take_head(&reader, out) : ERR_VERSION;
    return rc == 0 ? take_chunks(&reader, out) : rc;
}

static int read_with_date(struct backups *backups, struct run *run, struct index *out)
{
    SCOPED(buf) data = {};
    int rc = part_read_with_date(backups, run, RUN_INDEX, &data);
    rc = rc == 0 ? index_decode(buf_bytes(&data), out) : rc;
    if (rc == ERR_VERSION) {
        return errand_fail(&backups->errand, rc,
                           "backup %s has a newer format; use a newer version",
                           run_describe(run).id);
    }
    return rc == 0 && out->run != run->id ? ERR_CORRUPT : rc;
}

int index_read(struct backups *backups, const struct run *run, struct index *out)
{
    struct run copy = *run;
    return read_with_date(backups, &copy, out);
}

/* An index is written after all its chunks, so an intact one describes a whole backup. */
int index_recover_run(struct backups *backups, struct run *run)
{
    struct run found = *run;
    SCOPED(index) index = {};
    const int rc = read_with_date(backups, &found, &index);
    if (rc == 0) {
        found.log_index = index.head.meta.applied_index;
        found.state_hash = found.is_encrypted ? index_lineage(&index) : index.head.state_hash;
        found.has[RUN_CLAIM] = found.has[RUN_DONE] = found.is_unlisted = true;
        *run = found;
    }
    return rc == ERR_CORRUPT ? 0 : rc;
}

int index_read_catalog(struct backups *backups, struct catalog *catalog)
{
    int rc = catalog_read(backups, catalog);
    if (rc != 0 || !backups->accepts_unlisted) {
        return rc;
    }
    for (size_t i = 0; i < catalog->count && rc == 0; i++) {
        struct run *run = &catalog->runs[i];
        const bool is_readable = !run->is_encrypted || backups->key != NULL;
        const bool has_history = run->has[RUN_ORIGIN] || catalog->history_count < 2;
        if (!run_is_backup(run) && run->has[RUN_INDEX] && is_readable && has_history) {
            rc = index_recover_run(backups, run);
        }
    }
    catalog_find_histories(catalog);
    return rc;
}

/* A restore keeps the secret of the client ids. */
uint64_t index_lineage(const struct index *index)
{
    uint8_t digest[KEY_DIGEST_BYTES];
    sha256((struct bytes){&index->head.meta.secret, sizeof(index->head.meta.secret)}, digest);
    return load_u64(digest) | 1;
}

void index_finish(struct index *index)
{
    buf_finish(&index->rows);
    chunks_finish(&index->chunks);
}
