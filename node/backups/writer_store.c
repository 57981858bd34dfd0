/* Cuts the store's rows into chunks, at places that the rows themselves define. So from a stale
 * span of the outline on, the cuts soon meet those of the last backup again.
 *
 * A chunk ends after a row whose identity says so, with a probability that grows with the row's
 * size. A change therefore moves no other cut, and the other chunks are not stored again. */
#include "backups/writer.h"

#include "backups/outline.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "base/memory.h"
#include "chat/files/bucket.h"
#include "chat/records/record_types.h"

#include <stdlib.h>

enum {
    MEAN_BYTES = 32 << 10,
    WEIGHT_MAX = 2 << 10,    /* of a row, so that a file's rows make chunks of about 1 MiB */
    CHANNEL_BYTES = 8 << 10, /* a chunk of this size ends with its channel or file */
    FULL_BYTES = 2 << 20,
    WHOLE_EVERY_MS = 24 * 3600 * 1000, /* so that no mistake of the outline can last */
};

struct cutter {
    struct writer *writer;
    struct backups_outline *old;
    struct backups_outline *new;
    size_t next; /* the first span of `old` that is not dealt with */
    struct record_key bucket_key;
    bool is_open; /* the last span of `new` takes more rows */
    struct buf contents;
    struct buf frame;
    uint64_t group; /* these two: of the last row; its channel or file */
    bool is_of_file;
    bool has_failed; /* the error is not the store's */
};

static int look(void *context)
{
    struct cutter *cutter = context;
    const int rc = errand_look(&cutter->writer->backups->errand);
    cutter->has_failed |= rc != 0;
    return rc;
}

static int reserve(void *context, uint64_t bytes)
{
    const struct backups_source *source = ((struct cutter *)context)->writer->spool.source;
    return source->reserve(source->context, bytes);
}

/* ---- new spans ---- */

static int cut(struct cutter *cutter)
{
    struct writer *writer = cutter->writer;
    struct span *span = &cutter->new->spans[cutter->new->count - 1];
    const struct bytes contents = buf_bytes(&cutter->contents);
    cutter->is_open = false;
    if (buf_failed(&cutter->contents) || contents.size == 0) {
        return buf_failed(&cutter->contents) ? ERR_NOMEM : 0;
    }
    span->size = (uint32_t)contents.size;
    key_digest(writer->backups->key, KEY_FOR_CHUNKS, (struct bytes){0}, contents, span->hash);
    writer->read_bytes += contents.size;
    int rc = 0;
    if (!writer_can_reuse(writer, span->hash)) {
        rc = writer_compress(writer, contents, &cutter->frame);
        rc = rc == 0 ? backup_spool_put(&writer->spool, buf_bytes(&cutter->frame)) : rc;
        span->frame_size = (uint32_t)cutter->frame.size;
    }
    buf_reset(&cutter->contents);
    cutter->has_failed |= rc != 0;
    return rc == 0 ? look(cutter) : rc;
}

/* Passes the old spans before `place`. True if an intact one begins there. */
static bool meets_old_span(struct cutter *cutter, struct bytes place)
{
    for (; cutter->next < cutter->old->count; cutter->next++) {
        const int order = bytes_compare(outline_place(cutter->old, cutter->next), place);
        if (order > 0 || (order == 0 && !cutter->old->spans[cutter->next].is_stale)) {
            return order == 0;
        }
    }
    return false;
}

static int add_to_span(struct cutter *cutter, const struct store_dump_row *row)
{
    if (!cutter->is_open) {
        const int rc = meets_old_span(cutter, row->place)
                           ? STORE_DUMP_STOP
                           : outline_add(cutter->new, (struct span){0}, row->place);
        if (rc != 0) {
            return rc;
        }
    }
    cutter->is_open = true;
    store_dump_tally_add(&cutter->new->spans[cutter->new->count - 1].tally, &row->tally);
    return 0;
}

static int take_row(void *context, const struct store_dump_row *row)
{
    struct cutter *cutter = context;
    /* The token of the files' ownership marker is replaced every minute. */
    if (row->kind == STORE_DUMP_RECORD &&
        bytes_equal(row->key, record_key_bytes(&cutter->bucket_key))) {
        const int rc = add_to_span(cutter, row);
        if (rc == 0) {
            chunk_append_row(&cutter->writer->index.rows, row);
        }
        return buf_failed(&cutter->writer->index.rows) ? ERR_NOMEM : rc;
    }
    /* Files are most of the bytes, and so take most of the damage. It must cost nothing else. */
    struct key_parts parts;
    const bool is_of_file =
        row->kind == STORE_DUMP_RECORD && record_key_parse(&file_chunk_record, row->key, &parts);
    const uint64_t group =
        is_of_file ? checksum64(parts.id.data, parts.id.size) : row->channel_number;
    const size_t shared_bytes = cutter->contents.size + (is_of_file ? row->body.size : 0);
    const bool is_apart = is_of_file != cutter->is_of_file ||
                          (group != cutter->group && shared_bytes >= CHANNEL_BYTES);
    int rc = is_apart && cutter->contents.size > 0 ? cut(cutter) : 0;
    rc = rc == 0 ? add_to_span(cutter, row) : rc;
    if (rc != 0) {
        return rc;
    }
    cutter->group = group;
    cutter->is_of_file = is_of_file;
    chunk_append_row(&cutter->contents, row);
    const size_t size = row->key.size + row->body.size;
    const bool is_last = row->identity % MEAN_BYTES < (size < WEIGHT_MAX ? size : WEIGHT_MAX);
    return is_last || cutter->contents.size >= FULL_BYTES ? cut(cutter) : 0;
}

/* ---- old spans ---- */

static void mark_changed(void *context, struct bytes first, struct bytes last)
{
    outline_mark_stale(((struct cutter *)context)->old, first, last);
}

/* Marks the spans that must be read although they have not changed. */
static void mark_needed(struct cutter *cutter)
{
    for (size_t i = 0; i < cutter->old->count; i++) {
        struct span *span = &cutter->old->spans[i];
        span->is_stale = span->size > 0 && !writer_can_reuse(cutter->writer, span->hash);
        span->frame_size = 0;
    }
    uint8_t data[STORE_DUMP_PLACE_BYTES_MAX] = {STORE_DUMP_RECORD};
    memcpy(data + 1, cutter->bucket_key.data, cutter->bucket_key.size);
    const struct bytes place = {data, 1 + cutter->bucket_key.size};
    outline_mark_stale(cutter->old, place, place);
}

static int take_span(struct cutter *cutter, struct store_dump *dump)
{
    const struct span span = cutter->old->spans[cutter->next];
    const struct bytes place = outline_place(cutter->old, cutter->next++);
    if (!span.is_stale) {
        store_dump_skip(dump, &span.tally);
        return outline_add(cutter->new, span, place);
    }
    int rc = place.size == 1 ? outline_add(cutter->new, (struct span){0}, place) : 0;
    rc = rc == 0 ? store_dump_from(dump, place) : rc;
    if (rc != 0) {
        return rc == STORE_DUMP_STOP ? 0 : rc;
    }
    while (cutter->next < cutter->old->count && cutter->old->spans[cutter->next].place_size > 1) {
        cutter->next++; /* the part has ended */
    }
    return cut(cutter);
}

static void list_spare_tags(struct buf *tags)
{
    const struct record_type *type;
    for (size_t i = 0; (type = record_type_at(i)) != NULL; i++) {
        if (type->has_spare) {
            const struct record_key tag = record_key_make(type, NULL, 0);
            CHECK(tag.size == STORE_DUMP_TAG_BYTES);
            buf_append(tags, tag.data, tag.size);
        }
    }
}

static int take_spans(struct cutter *cutter, struct source_read *read)
{
    SCOPED(buf) tags = {};
    list_spare_tags(&tags);
    const struct store_dump_options options = {.scratch_dir = read->source->scratch_dir,
                                               .spare_tags = buf_bytes(&tags),
                                               .changed = mark_changed,
                                               .row = take_row,
                                               .look = look,
                                               .reserve = reserve,
                                               .context = cutter};
    struct store_dump *dump = NULL;
    mark_needed(cutter);
    int rc = buf_failed(&tags) ? ERR_NOMEM
                               : store_dump_begin(read->read, &options, &cutter->old->mark, &dump);
    while (rc == 0 && cutter->next < cutter->old->count) {
        rc = take_span(cutter, dump);
    }
    rc = rc == 0 ? store_dump_complete(dump, &cutter->writer->index.head, &cutter->new->mark) : rc;
    store_dump_destroy(dump);
    return rc;
}

int writer_read_store(struct writer *writer, struct source_read *read)
{
    const struct backups_source *source = read->source;
    struct cutter cutter = {.writer = writer,
                            .old = *source->outline,
                            .new = NEW(struct backups_outline),
                            .bucket_key = RECORD_KEY(bucket_record)};
    int rc = 0;
    if (cutter.old != NULL && llabs(source->unix_ms - cutter.old->whole_ms) < WHOLE_EVERY_MS) {
        cutter.new->whole_ms = cutter.old->whole_ms;
    } else {
        cutter.new->whole_ms = source->unix_ms;
        backups_outline_destroy(cutter.old);
        rc = outline_create_blank(&cutter.old);
    }
    rc = rc == 0 ? take_spans(&cutter, read) : rc;
    if (rc != 0 && !cutter.has_failed) {
        (void)errand_fail(&writer->backups->errand, rc, "cannot read the node's store: %s",
                          error_text(rc));
    }
    backups_outline_destroy(cutter.old);
    backups_outline_destroy(rc == 0 ? NULL : cutter.new);
    *source->outline = NULL;
    writer->outline = rc == 0 ? cutter.new : NULL;
    buf_finish(&cutter.contents);
    buf_finish(&cutter.frame);
    return rc;
}

int writer_add_store(struct writer *writer)
{
    const struct backups_outline *outline = writer->outline;
    SCOPED(buf) frame = {};
    int rc = 0;
    for (size_t i = 0; i < outline->count && rc == 0; i++) {
        const struct span *span = &outline->spans[i];
        buf_reset(&frame);
        rc = backup_spool_take(&writer->spool, span->frame_size, &frame);
        if (rc == 0 && span->size > 0) {
            rc = writer_add_rows(writer, span->hash, span->size, buf_bytes(&frame));
        }
    }
    return rc;
}
