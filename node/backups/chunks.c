/* Lists of chunks, and reading them. */
#include "backups/chunks.h"

#include "backups/catalog.h"
#include "base/array.h"
#include "base/hex.h"
#include "store/fields.h"

#include <zstd.h>
#include <zstd_errors.h>

#define FOLDER "data"

int chunks_add(struct chunks *chunks, const struct chunk *chunk)
{
    const int rc = chunks->count < CHUNKS_STORED_MAX
                       ? ARRAY_RESERVE(&chunks->items, chunks->count, &chunks->capacity)
                       : ERR_FULL;
    if (rc == 0) {
        chunks->items[chunks->count++] = *chunk;
    }
    return rc;
}

void chunks_finish(struct chunks *chunks)
{
    free(chunks->items);
    *chunks = (struct chunks){0};
}

static int compare_to(const struct chunk *chunk, const uint8_t *hash, uint64_t run)
{
    const int order = chunk_compare_hashes(chunk->hash, hash);
    return order != 0 ? order : (chunk->run > run) - (chunk->run < run);
}

static int compare_chunks(const void *left, const void *right)
{
    const struct chunk *other = right;
    return compare_to(left, other->hash, other->run);
}

void chunks_sort(struct chunks *chunks)
{
    if (chunks->count == 0) {
        return;
    }
    qsort(chunks->items, chunks->count, sizeof(*chunks->items), compare_chunks);
    size_t kept = 1;
    for (size_t i = 1; i < chunks->count; i++) {
        if (compare_chunks(&chunks->items[kept - 1], &chunks->items[i]) != 0) {
            chunks->items[kept++] = chunks->items[i];
        }
    }
    chunks->count = kept;
}

struct chunk *chunks_seek(const struct chunks *chunks, const uint8_t hash[CHUNK_HASH_BYTES],
                          uint64_t run)
{
    size_t low = 0;
    for (size_t high = chunks->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (compare_to(&chunks->items[middle], hash, run) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < chunks->count && memcmp(chunks->items[low].hash, hash, CHUNK_HASH_BYTES) == 0
               ? &chunks->items[low]
               : NULL;
}

struct chunk *chunks_find(const struct chunks *chunks, const struct chunk *wanted)
{
    struct chunk *found = chunks_seek(chunks, wanted->hash, wanted->run);
    return found != NULL && found->run == wanted->run ? found : NULL;
}

bool chunks_can_replace(const struct chunks *stock, const struct chunk *chunk)
{
    const struct chunk *stored = chunks_find(stock, chunk);
    return stored == NULL || stored->stored_size != OBJECT_SIZE_UNREADABLE;
}

void chunk_write_key(const struct backups *backups, const struct chunk *chunk, char out[KEY_BYTES])
{
    char name[BACKUPS_ID_BYTES + 2 * CHUNK_HASH_BYTES + 1];
    run_write_id(chunk->run, name);
    name[BACKUPS_ID_BYTES - 1] = '-';
    (void)hex_write(chunk->hash, CHUNK_HASH_BYTES, name + BACKUPS_ID_BYTES);
    series_write_key(backups, FOLDER, name, out);
}

static int add_name(void *context, const char *name, uint64_t size)
{
    struct chunk chunk = {.size = CHUNK_SIZE_UNKNOWN,
                          .stored_size = size < UINT32_MAX ? (uint32_t)size : UINT32_MAX};
    return strlen(name) > BACKUPS_ID_BYTES && run_read_id(name, &chunk.run) &&
                   hex_read(name + BACKUPS_ID_BYTES, CHUNK_HASH_BYTES, chunk.hash)
               ? chunks_add(context, &chunk)
               : 0;
}

int chunks_list(struct backups *backups, struct chunks *out)
{
    const int rc = series_list(backups, FOLDER, add_name, out);
    chunks_sort(out);
    return rc;
}

/* ---- reading ---- */

int chunk_open(const struct series_key *key, const struct chunk *chunk, struct buf *stored,
               struct buf *out)
{
    buf_reset(out);
    const int rc = key_decrypt(key, stored);
    if (rc != 0) {
        return rc;
    }
    const uint64_t expected = chunk->size != CHUNK_SIZE_UNKNOWN
                                  ? chunk->size
                                  : ZSTD_getFrameContentSize(stored->data, stored->size);
    if (expected > CHUNK_BYTES_MAX) {
        return ERR_CORRUPT;
    }
    uint8_t *contents = buf_extend(out, expected + 1);
    if (contents == NULL) {
        return ERR_NOMEM;
    }
    buf_cut(out, expected);
    const size_t size = ZSTD_decompress(contents, expected, stored->data, stored->size);
    if (size != expected) {
        return ZSTD_getErrorCode(size) == ZSTD_error_memory_allocation ? ERR_NOMEM : ERR_CORRUPT;
    }
    uint8_t hash[CHUNK_HASH_BYTES];
    key_digest(key, KEY_FOR_CHUNKS, (struct bytes){0}, buf_bytes(out), hash);
    return memcmp(hash, chunk->hash, sizeof(hash)) == 0 ? 0 : ERR_CORRUPT;
}

struct reader {
    struct backups *backups;
    chunk_fn each;
    void *context;
    struct batch batch;
    struct chunk *wanted[BATCH_OBJECTS_MAX];
    struct buf contents;
};

/* Returns the destination's error. `result` is that of chunk_open(), or ERR_NOT_FOUND. */
static int open_item(struct reader *reader, struct transfer *item, const struct chunk *chunk,
                     int *result)
{
    int rc = item->rc;
    for (int reads = 1; rc == 0 || s3_is_damage(rc); reads++) {
        *result =
            rc == 0 ? chunk_open(reader->backups->key, chunk, &item->data, &reader->contents) : rc;
        if (!s3_is_damage(*result) || reads == S3_READS_MAX) {
            return *result == ERR_NOMEM ? ERR_NOMEM : 0;
        }
        rc = series_get(reader->backups, item->key, item->size, &item->data);
    }
    return rc;
}

static int read_batch(struct reader *reader)
{
    struct destination *destination = reader->backups->destination;
    struct batch *batch = &reader->batch;
    int rc = batch->count > 0 ? destination->ops->get(destination, batch) : 0;
    for (size_t i = 0; i < batch->count && rc == 0; i++) {
        int result = 0;
        rc = open_item(reader, &batch->items[i], reader->wanted[i], &result);
        if (rc == 0) {
            rc = reader->each(reader->context, reader->wanted[i], result,
                              buf_bytes(&reader->contents));
        }
        rc = rc == 0 ? errand_look(destination->errand) : rc;
    }
    batch_clear(batch);
    return rc;
}

int chunks_read(struct backups *backups, struct chunk *chunks, size_t count,
                const struct chunks *stock, chunk_fn each, void *context)
{
    struct reader reader = {.backups = backups, .each = each, .context = context};
    int rc = 0;
    for (size_t i = 0; i < count && rc == 0; i++) {
        const struct chunk *stored = stock != NULL ? chunks_find(stock, &chunks[i]) : &chunks[i];
        if (stored == NULL || stored->stored_size == 0 || stored->stored_size > CHUNK_BYTES_MAX) {
            const int result = stored == NULL ? ERR_NOT_FOUND : ERR_CORRUPT;
            rc = read_batch(&reader);
            rc = rc == 0 ? each(context, &chunks[i], result, (struct bytes){0}) : rc;
            continue;
        }
        reader.wanted[reader.batch.count] = &chunks[i];
        struct transfer *item = batch_add(&reader.batch);
        chunk_write_key(backups, &chunks[i], item->key);
        item->size = stored->stored_size;
        reader.batch.bytes += item->size;
        rc = batch_is_full(&reader.batch) ? read_batch(&reader) : 0;
    }
    rc = rc == 0 ? read_batch(&reader) : rc;
    buf_finish(&reader.contents);
    return rc;
}

/* ---- rows: the kind and two sizes as ordered integers, the key, the body ---- */

void chunk_append_row(struct buf *contents, const struct store_dump_row *row)
{
    uint8_t head[3 * FIELDS_INTEGER_BYTES_MAX];
    size_t size = fields_put_integer(head, row->kind);
    size += fields_put_integer(head + size, row->key.size);
    size += fields_put_integer(head + size, row->body.size);
    buf_append(contents, head, size);
    buf_append(contents, row->key.data, row->key.size);
    buf_append(contents, row->body.data, row->body.size);
}

int chunk_visit_rows(struct bytes contents, chunk_row_fn each, void *context)
{
    struct bytes_reader reader = bytes_reader_of(contents);
    int rc = 0;
    while (rc == 0 && bytes_reader_left(&reader) > 0) {
        struct store_dump_row row = {.kind = fields_take_integer(&reader)};
        row.key.size = fields_take_integer(&reader);
        row.body.size = fields_take_integer(&reader);
        row.key.data = bytes_reader_take(&reader, row.key.size);
        row.body.data = bytes_reader_take(&reader, row.body.size);
        rc = reader.failed ? ERR_CORRUPT : each(context, &row);
    }
    return rc;
}

static int load_row(void *loader, const struct store_dump_row *row)
{
    return store_loader_add(loader, row);
}

int chunk_load_rows(struct bytes contents, struct store_loader *loader)
{
    return chunk_visit_rows(contents, load_row, loader);
}
