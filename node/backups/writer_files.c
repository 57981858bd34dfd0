/* Copies the objects of files.s3 in pieces. An object never changes, so a piece that the base has
 * is not read again. */
#include "backups/writer.h"

#include "base/errors.h"
#include "chat/files/bucket.h"

#define PIECE_CHUNKS 32
#define PIECE_BYTES ((uint64_t)PIECE_CHUNKS * FILE_CHUNK_BYTES)

static_assert(FILE_OBJECT_BYTES == BACKUP_OBJECT_NAME_BYTES, "a backup file has the name");
static_assert(FILE_OBJECT_BYTES + sizeof(uint64_t) == CHUNK_HASH_BYTES, "a name and a number");

/* In the spool, the checksums follow it if a piece may have to be read. */
struct listed_file {
    struct file_object object;
    uint64_t size_bytes;
    uint64_t sums_size;
};

static bool has_piece(const struct listed_file *file, uint64_t number)
{
    return number == 0 || number * PIECE_BYTES < file->size_bytes;
}

static void name_piece(const struct listed_file *file, uint64_t number,
                       uint8_t source[CHUNK_HASH_BYTES])
{
    memcpy(source, file->object.bytes, FILE_OBJECT_BYTES);
    store_u64_be(source + FILE_OBJECT_BYTES, number);
}

/* ---- from the store ---- */

static int spool_file(struct writer *writer, struct source_read *read, struct listed_file file)
{
    bool is_known = true;
    for (uint64_t i = 0; is_known && has_piece(&file, i); i++) {
        uint8_t source[CHUNK_HASH_BYTES];
        name_piece(&file, i, source);
        is_known = writer_can_reuse(writer, source);
    }
    const struct record_key key = RECORD_KEY(file_sums_record, file.object.bytes);
    struct bytes sums = bytes_of_text("");
    int rc = is_known ? 0 : read->ops->get_value(read->read, record_key_bytes(&key), &sums);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    file.sums_size = sums.size;
    writer->spooled_file_count++;
    rc = backup_spool_put(&writer->spool, (struct bytes){&file, sizeof(file)});
    return rc == 0 ? backup_spool_put(&writer->spool, sums) : rc;
}

int writer_read_files(struct writer *writer, struct source_read *read)
{
    const struct record_key prefix = RECORD_PREFIX(file_record);
    struct record_key after = prefix;
    int rc = 0;
    while (rc == 0) {
        struct bytes key, value;
        struct key_parts parts;
        struct file file;
        rc = read->ops->seek_value(read->read, record_key_bytes(&after), true, &key, &value);
        if (rc != 0 || !bytes_has_prefix(key, record_key_bytes(&prefix))) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        rc = record_key_copy(key, &after);
        if (rc == 0 && record_key_parse(&file_record, key, &parts) &&
            RECORD_DECODE(file_record, value, &file) == 0 && file.is_in_bucket != 0 &&
            file.state != FILE_DISCARDED) {
            const struct listed_file listed = {.object = file_object_of(parts.id.data, file.tag),
                                               .size_bytes = file.size_bytes};
            rc = spool_file(writer, read, listed);
        }
    }
    return rc;
}

/* ---- to the destination ---- */

struct copy {
    struct writer *writer;
    const struct backups_source *source;
    struct listed_file file;
    struct buf sums;
    struct buf piece;
};

/* Errors: ERR_NOT_FOUND (the piece is missing or damaged), others. */
static int download(struct copy *copy, uint64_t number)
{
    const uint64_t left = copy->file.size_bytes - number * PIECE_BYTES;
    const uint64_t size = left < PIECE_BYTES ? left : PIECE_BYTES;
    buf_reset(&copy->piece);
    if (size == 0 || copy->source->files == NULL) {
        return size == 0 ? 0 : ERR_NOT_FOUND;
    }
    char name[FILE_OBJECT_KEY_BYTES + 1];
    file_object_write_key(&copy->file.object, name);
    int rc = destination_read_object(copy->source->files, &copy->writer->backups->errand, name,
                                     number * PIECE_BYTES, size, &copy->piece);
    if (rc != 0) {
        return rc == ERR_CORRUPT ? ERR_NOT_FOUND : rc;
    }
    for (uint64_t at = 0; rc == 0 && at < size; at += FILE_CHUNK_BYTES) {
        const uint64_t chunk = number * PIECE_CHUNKS + at / FILE_CHUNK_BYTES;
        const struct bytes data = {copy->piece.data + at,
                                   file_chunk_size(copy->file.size_bytes, chunk)};
        rc = file_sums_match(buf_bytes(&copy->sums), chunk, data) ? 0 : ERR_NOT_FOUND;
    }
    return rc;
}

static int add_object(struct copy *copy, uint64_t *missing_count)
{
    const size_t before = copy->writer->index.chunks.count;
    uint8_t source[CHUNK_HASH_BYTES];
    int rc = 0;
    for (uint64_t i = 0; rc == 0 && has_piece(&copy->file, i); i++) {
        bool is_reused;
        name_piece(&copy->file, i, source);
        rc = writer_reuse(copy->writer, source, &is_reused);
        if (rc != 0 || is_reused) {
            continue;
        }
        rc = ERR_NOT_FOUND;
        for (int reads = 0; reads < S3_READS_MAX && rc == ERR_NOT_FOUND; reads++) {
            rc = download(copy, i);
            if (rc == ERR_NOT_FOUND) {
                copy->writer->backups->errand.error[0] = '\0';
            }
        }
        if (rc == ERR_NOT_FOUND) { /* one lost file must not stop all backups */
            writer_cut(copy->writer, before);
            ++*missing_count;
            return 0;
        }
        rc = rc == 0 ? writer_add_piece(copy->writer, source, buf_bytes(&copy->piece)) : rc;
    }
    return rc;
}

int writer_add_files(struct writer *writer, const struct backups_source *source,
                     uint64_t *missing_count)
{
    struct copy copy = {.writer = writer, .source = source};
    int rc = 0;
    for (uint64_t i = 0; i < writer->spooled_file_count && rc == 0; i++) {
        buf_reset(&copy.piece);
        buf_reset(&copy.sums);
        rc = backup_spool_take(&writer->spool, sizeof(copy.file), &copy.piece);
        if (rc == 0) {
            memcpy(&copy.file, copy.piece.data, sizeof(copy.file));
            rc = backup_spool_take(&writer->spool, copy.file.sums_size, &copy.sums);
        }
        rc = rc == 0 ? add_object(&copy, missing_count) : rc;
    }
    buf_finish(&copy.sums);
    buf_finish(&copy.piece);
    return rc;
}
