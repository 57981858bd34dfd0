/* Decides for each chunk whether the destination has it, and sends it if not. */
#include "backups/writer.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"

#include <stdlib.h>

#define COMPRESSION_LEVEL 3

static int compare_sources(const void *left, const void *right)
{
    return chunk_compare_hashes(((const struct chunk *)left)->source,
                                ((const struct chunk *)right)->source);
}

static uint64_t digest_of(const struct chunks *chunks)
{
    uint64_t digest = 0;
    for (size_t i = 0; i < chunks->count; i++) {
        digest = checksum64_seed(digest, chunks->items[i].source, CHUNK_HASH_BYTES);
    }
    return digest;
}

/* Without the base's index everything is sent again. */
static int read_base(struct writer *writer, const struct run *base)
{
    SCOPED(index) index = {};
    const int rc = index_read(writer->backups, base, &index);
    writer->base = base->id;
    writer->is_base_suspect = base->has[RUN_DAMAGED];
    writer->has_base_index = rc == 0;
    if (rc == 0 && index.chunks.count > 0) {
        writer->base_digest = digest_of(&index.chunks);
        writer->known = index.chunks;
        index.chunks = (struct chunks){0};
        qsort(writer->known.items, writer->known.count, sizeof(struct chunk), compare_sources);
    }
    return rc == ERR_CORRUPT ? 0 : rc;
}

int writer_init(struct writer *writer, struct backups *backups, const struct backups_source *source,
                uint64_t run, const struct run *base)
{
    *writer = (struct writer){.backups = backups,
                              .index.run = run,
                              .zstd = ZSTD_createCCtx(),
                              .spool = {.source = source, .errand = &backups->errand}};
    int rc = writer->zstd != NULL ? 0 : ERR_NOMEM;
    rc = rc == 0 && base != NULL ? read_base(writer, base) : rc;
    return rc == 0 ? chunks_list(backups, &writer->stock) : rc;
}

void writer_finish(struct writer *writer)
{
    if (writer->outline != NULL) { /* it describes the store, whatever became of the run */
        backups_outline_destroy(*writer->spool.source->outline);
        *writer->spool.source->outline = writer->outline;
    }
    index_finish(&writer->index);
    chunks_finish(&writer->known);
    chunks_finish(&writer->stock);
    backup_spool_finish(&writer->spool);
    batch_clear(&writer->batch);
    (void)ZSTD_freeCCtx(writer->zstd);
}

bool writer_misses_chunks(const struct writer *writer)
{
    for (size_t i = 0; i < writer->known.count; i++) {
        const struct chunk *known = &writer->known.items[i];
        const struct chunk *stored = chunks_find(&writer->stock, known);
        if (stored == NULL || stored->stored_size != known->stored_size) {
            return true;
        }
    }
    return false;
}

bool writer_is_unchanged(const struct writer *writer)
{
    return writer->has_base_index && !writer->is_base_suspect && !writer->has_written &&
           writer->index.chunks.count == writer->known.count &&
           digest_of(&writer->index.chunks) == writer->base_digest;
}

static int append(struct writer *writer, const struct chunk *chunk)
{
    struct errand *errand = &writer->backups->errand;
    writer->content_bytes += chunk->size;
    if (writer->content_bytes > BACKUPS_CONTENT_BYTES_MAX ||
        writer->index.chunks.count == BACKUPS_CHUNKS_MAX) {
        return errand_fail(
            errand, ERR_FULL,
            "the store and its files are too large for one backup (%u TiB, %u chunks)",
            (unsigned)(BACKUPS_CONTENT_BYTES_MAX >> 40), BACKUPS_CHUNKS_MAX);
    }
    const int rc = chunks_add(&writer->index.chunks, chunk);
    return rc == 0 ? errand_look(errand) : rc;
}

void writer_cut(struct writer *writer, size_t count)
{
    while (writer->index.chunks.count > count) {
        writer->content_bytes -= writer->index.chunks.items[--writer->index.chunks.count].size;
    }
}

/* ---- chunks that are there ---- */

static int note_result(void *context, struct chunk *chunk, int rc, struct bytes contents)
{
    *(bool *)context = rc == 0;
    return 0;
}

/* Adds `chunk` if the stored object has its contents. */
static int adopt(struct writer *writer, struct chunk chunk, const struct chunk *stored,
                 bool *is_adopted)
{
    chunk.run = stored->run;
    chunk.stored_size = stored->stored_size;
    const int rc = chunks_read(writer->backups, &chunk, 1, NULL, note_result, is_adopted);
    return rc == 0 && *is_adopted ? append(writer, &chunk) : rc;
}

static const struct chunk *find_known(const struct writer *writer, const uint8_t *source)
{
    struct chunk wanted = {0};
    memcpy(wanted.source, source, sizeof(wanted.source));
    return writer->known.count == 0 ? NULL
                                    : bsearch(&wanted, writer->known.items, writer->known.count,
                                              sizeof(wanted), compare_sources);
}

static int mark_if_intact(void *context, struct chunk *chunk, int rc, struct bytes contents)
{
    chunk->is_marked = rc == 0;
    return 0;
}

int writer_verify_base(struct writer *writer)
{
    return chunks_read(writer->backups, writer->known.items, writer->known.count, &writer->stock,
                       mark_if_intact, NULL);
}

/* A base that misses a chunk is suspect. */
static const struct chunk *find_reusable(const struct writer *writer, const uint8_t *source)
{
    const struct chunk *known = find_known(writer, source);
    return known != NULL && (!writer->is_base_suspect || known->is_marked) ? known : NULL;
}

bool writer_can_reuse(const struct writer *writer, const uint8_t source[CHUNK_HASH_BYTES])
{
    return find_reusable(writer, source) != NULL;
}

int writer_reuse(struct writer *writer, const uint8_t source[CHUNK_HASH_BYTES], bool *is_reused)
{
    const struct chunk *known = find_reusable(writer, source);
    *is_reused = known != NULL;
    if (known == NULL) {
        return 0;
    }
    struct chunk chunk = *known;
    if (writer->is_base_suspect) {
        chunk.stored_size = chunks_find(&writer->stock, known)->stored_size;
    }
    return append(writer, &chunk);
}

/* ---- new chunks ---- */

static int require_intact(void *context, struct chunk *chunk, int rc, struct bytes contents)
{
    struct backups *backups = context;
    char key[KEY_BYTES];
    chunk_write_key(backups, chunk, key);
    return rc == 0 ? 0
                   : errand_fail(&backups->errand, ERR_CORRUPT,
                                 "%s%s does not read back as it was written; check the destination",
                                 backups->destination->shown, key);
}

int writer_flush(struct writer *writer)
{
    struct backups *backups = writer->backups;
    const size_t count = writer->batch.count;
    if (count == 0) {
        return 0;
    }
    const int rc = backups->destination->ops->put(backups->destination, &writer->batch);
    writer->sent_bytes += writer->batch.bytes;
    batch_clear(&writer->batch);
    return rc == 0 ? chunks_read(backups, writer->unsent, count, NULL, require_intact, backups)
                   : rc;
}

int writer_compress(struct writer *writer, struct bytes contents, struct buf *frame)
{
    const size_t capacity = ZSTD_compressBound(contents.size);
    buf_reset(frame);
    void *data = buf_extend(frame, capacity);
    if (data == NULL) {
        return ERR_NOMEM;
    }
    const size_t size = ZSTD_compressCCtx(writer->zstd, data, capacity, contents.data,
                                          contents.size, COMPRESSION_LEVEL);
    if (ZSTD_isError(size)) {
        return ERR_NOMEM;
    }
    buf_cut(frame, size);
    return 0;
}

static int send(struct writer *writer, struct chunk chunk, struct bytes frame)
{
    for (size_t i = 0; i < writer->batch.count; i++) {
        if (writer->unsent[i].run == chunk.run &&
            memcmp(writer->unsent[i].hash, chunk.hash, sizeof(chunk.hash)) == 0) {
            chunk.stored_size = writer->unsent[i].stored_size;
            return append(writer, &chunk); /* two files have the same piece */
        }
    }
    struct transfer *item = batch_add(&writer->batch);
    chunk_write_key(writer->backups, &chunk, item->key);
    CHECK(frame.size > 0);
    buf_append(&item->data, frame.data, frame.size);
    if (buf_failed(&item->data) || key_encrypt(writer->backups->key, &item->data) != 0) {
        return ERR_NOMEM;
    }
    chunk.stored_size = (uint32_t)item->data.size;
    writer->unsent[writer->batch.count - 1] = chunk;
    writer->batch.bytes += chunk.stored_size;
    writer->has_written = true;
    const int rc = append(writer, &chunk);
    return rc == 0 && batch_is_full(&writer->batch) ? writer_flush(writer) : rc;
}

static int add(struct writer *writer, struct chunk chunk, struct bytes frame)
{
    const struct chunk *known = find_known(writer, chunk.source);
    if (known != NULL && memcmp(known->hash, chunk.hash, sizeof(chunk.hash)) == 0 &&
        chunks_can_replace(&writer->stock, known)) {
        chunk.run = known->run; /* it is lost: under its old name it repairs older backups too */
        return send(writer, chunk, frame);
    }
    /* No pruning frees what interrupted runs have written since the base. */
    const struct chunk *left = chunks_seek(&writer->stock, chunk.hash, writer->base + 1);
    bool is_adopted = false;
    const int rc = left != NULL ? adopt(writer, chunk, left, &is_adopted) : 0;
    chunk.run = writer->index.run;
    return rc == 0 && !is_adopted ? send(writer, chunk, frame) : rc;
}

int writer_add_rows(struct writer *writer, const uint8_t hash[CHUNK_HASH_BYTES], uint32_t size,
                    struct bytes frame)
{
    struct chunk chunk = {.size = size};
    memcpy(chunk.hash, hash, sizeof(chunk.hash));
    memcpy(chunk.source, hash, sizeof(chunk.source));
    bool is_reused;
    const int rc = writer_reuse(writer, chunk.source, &is_reused);
    return rc == 0 && !is_reused ? add(writer, chunk, frame) : rc;
}

int writer_add_piece(struct writer *writer, const uint8_t source[CHUNK_HASH_BYTES],
                     struct bytes contents)
{
    struct chunk chunk = {.size = (uint32_t)contents.size, .is_piece = true};
    key_digest(writer->backups->key, KEY_FOR_CHUNKS, (struct bytes){0}, contents, chunk.hash);
    memcpy(chunk.source, source, sizeof(chunk.source));
    SCOPED(buf) frame = {};
    const int rc = writer_compress(writer, contents, &frame);
    return rc == 0 ? add(writer, chunk, buf_bytes(&frame)) : rc;
}
