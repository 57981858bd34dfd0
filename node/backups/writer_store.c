/* Cuts the store's rows into chunks, at places that the rows themselves define. */
#include "backups/writer.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "chat/files/bucket.h"
#include "chat/records/record_types.h"

enum {
    MEAN_BYTES = 32 << 10,
    WEIGHT_MAX = 2 << 10,    /* of a row, so that a file's rows make chunks of about 1 MiB */
    CHANNEL_BYTES = 8 << 10, /* a chunk of this size ends with its channel or file */
    FULL_BYTES = 2 << 20,
};

struct cutter {
    struct writer *writer;
    struct record_key bucket_key;
    struct buf contents;
    uint64_t kind;  /* these three: of the last row */
    uint64_t group; /* its channel or file */
    bool is_of_file;
    bool has_failed; /* the error is not the store's */
};

static int cut(struct cutter *cutter)
{
    if (buf_failed(&cutter->contents)) {
        return ERR_NOMEM;
    }
    const int rc = cutter->contents.size > 0
                       ? writer_add_rows(cutter->writer, buf_bytes(&cutter->contents))
                       : 0;
    buf_reset(&cutter->contents);
    cutter->has_failed |= rc != 0;
    return rc;
}

static int take_row(void *context, const struct store_dump_row *row)
{
    struct cutter *cutter = context;
    /* The token of the files' ownership marker is replaced every minute. */
    if (row->kind == STORE_DUMP_RECORD &&
        bytes_equal(row->key, record_key_bytes(&cutter->bucket_key))) {
        chunk_append_row(&cutter->writer->index.rows, row);
        return buf_failed(&cutter->writer->index.rows) ? ERR_NOMEM : 0;
    }
    /* Files are most of the bytes, and so take most of the damage. It must cost nothing else. */
    struct key_parts parts;
    const bool is_of_file =
        row->kind == STORE_DUMP_RECORD && record_key_parse(&file_chunk_record, row->key, &parts);
    const uint64_t group =
        is_of_file ? checksum64(parts.id.data, parts.id.size) : row->channel_number;
    const size_t shared_bytes = cutter->contents.size + (is_of_file ? row->body.size : 0);
    const bool is_apart = row->kind != cutter->kind || is_of_file != cutter->is_of_file ||
                          (group != cutter->group && shared_bytes >= CHANNEL_BYTES);
    const int rc = is_apart ? cut(cutter) : 0;
    if (rc != 0) {
        return rc;
    }
    cutter->kind = row->kind;
    cutter->group = group;
    cutter->is_of_file = is_of_file;
    chunk_append_row(&cutter->contents, row);
    const size_t size = row->key.size + row->body.size;
    const bool is_last = row->identity % MEAN_BYTES < (size < WEIGHT_MAX ? size : WEIGHT_MAX);
    return is_last || cutter->contents.size >= FULL_BYTES ? cut(cutter) : 0;
}

static int look(void *context)
{
    struct cutter *cutter = context;
    const int rc = errand_look(&cutter->writer->backups->errand);
    cutter->has_failed |= rc != 0;
    return rc;
}

static int add_spares(struct cutter *cutter, struct store_read *read,
                      const struct store_dump_visitor *visitor)
{
    struct buf tags = {0};
    const struct record_type *type;
    for (size_t i = 0; (type = record_type_at(i)) != NULL; i++) {
        if (type->has_spare) {
            const struct record_key tag = record_key_make(type, NULL, 0);
            CHECK(tag.size == STORE_DUMP_TAG_BYTES);
            buf_append(&tags, tag.data, tag.size);
        }
    }
    int rc = buf_failed(&tags) ? ERR_NOMEM : cut(cutter);
    if (rc == 0) {
        rc = store_dump_spares(read, &cutter->writer->index.head, buf_bytes(&tags), visitor);
    }
    buf_finish(&tags);
    return rc;
}

int writer_add_store(struct writer *writer, struct store_read *read, const char *scratch_dir)
{
    struct cutter cutter = {.writer = writer, .bucket_key = RECORD_KEY(bucket_record)};
    const struct store_dump_visitor visitor = {.row = take_row, .look = look, .context = &cutter};
    int rc = store_dump(read, scratch_dir, &visitor, &writer->index.head);
    rc = rc == 0 ? add_spares(&cutter, read, &visitor) : rc;
    if (rc != 0 && !cutter.has_failed) {
        (void)errand_fail(&writer->backups->errand, rc, "cannot read the node's store: %s",
                          error_text(rc));
    }
    rc = rc == 0 ? cut(&cutter) : rc;
    buf_finish(&cutter.contents);
    return rc;
}
