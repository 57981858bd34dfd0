/* Encodes and decodes chunks. */
#include "search/postings.h"

#include "base/check.h"
#include "base/errors.h"

#define CHUNK_BYTES 3968 /* fills a page, with its key. A longer entry is a chunk of its own */
#define NUMBER_BYTES_MAX 3

static size_t bitmap_bytes(struct segment segment)
{
    return (segment.count + 7) / 8;
}

static uint8_t *put_number(uint8_t *at, size_t number)
{
    for (; number >= 0x80; number >>= 7) {
        *at++ = (uint8_t)(number | 0x80);
    }
    *at = (uint8_t)number;
    return at + 1;
}

/* Returns SHARD_DOCUMENTS_MAX or more if it is malformed. Unlike bytes_reader_take_varint() it is
 * inlined, since every posting passes here. */
static inline uint32_t take_number(const uint8_t **at, const uint8_t *end)
{
    uint32_t number = 0;
    for (unsigned shift = 0; *at < end && shift < 7 * NUMBER_BYTES_MAX; shift += 7) {
        const uint8_t byte = *(*at)++;
        number |= (uint32_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            return number;
        }
    }
    return SHARD_DOCUMENTS_MAX;
}

/* ---- writing ---- */

void postings_begin(struct postings_writer *writer, struct segment segment)
{
    writer->segment = segment;
    buf_reset(&writer->chunk);
}

int postings_end(struct postings_writer *writer)
{
    int rc = database_prepare(writer->database, &writer->insert,
                              "INSERT INTO postings VALUES (?, ?, ?)");
    if (rc != 0 || writer->chunk.size == 0) {
        return rc;
    }
    (void)sqlite3_bind_int64(writer->insert, 1, segment_id(writer->segment));
    database_bind_bytes(writer->insert, 2, postings_term_bytes(&writer->last));
    database_bind_bytes(writer->insert, 3, buf_bytes(&writer->chunk));
    buf_reset(&writer->chunk);
    return database_execute(writer->insert);
}

static void encode_list(struct postings_writer *writer, const uint32_t *documents, size_t count)
{
    const size_t size = bitmap_bytes(writer->segment);
    buf_reset(&writer->list);
    uint8_t *list = buf_extend(&writer->list, size + NUMBER_BYTES_MAX);
    if (list == NULL) {
        return;
    }
    uint8_t *at = count < size ? list : list + size;
    for (size_t i = 0; i < count && at < list + size; i++) {
        at = put_number(at, documents[i] - (i > 0 ? documents[i - 1] + 1 : 0));
    }
    if (at >= list + size) {
        at = list + size;
        memset(list, 0, size);
        for (size_t i = 0; i < count; i++) {
            list[documents[i] / 8] |= (uint8_t)(1u << documents[i] % 8);
        }
    }
    writer->list.size = (size_t)(at - list);
}

int postings_add(struct postings_writer *writer, struct bytes term, const uint32_t *documents,
                 size_t count)
{
    CHECK(term.size <= POSTINGS_TERM_BYTES_MAX);
    encode_list(writer, documents, count);
    const size_t entry_bytes_max = 2 + term.size + NUMBER_BYTES_MAX + writer->list.size;
    int rc = writer->chunk.size + entry_bytes_max > CHUNK_BYTES ? postings_end(writer) : 0;
    const size_t comparable = writer->chunk.size > 0 ? writer->last.size : 0;
    uint8_t *at = buf_extend(&writer->chunk, entry_bytes_max);
    if (rc != 0 || at == NULL || buf_failed(&writer->list)) {
        return rc != 0 ? rc : ERR_NOMEM;
    }
    const uint8_t *text = term.data;
    size_t shared = 0;
    while (shared < comparable && shared < term.size && text[shared] == writer->last.data[shared]) {
        shared++;
    }
    *at++ = (uint8_t)shared;
    *at++ = (uint8_t)(term.size - shared);
    for (size_t i = shared; i < term.size; i++) {
        *at++ = writer->last.data[i] = text[i];
    }
    writer->last.size = (uint8_t)term.size;
    at = put_number(at, writer->list.size);
    memcpy(at, writer->list.data, writer->list.size);
    writer->chunk.size = (size_t)(at - writer->chunk.data) + writer->list.size;
    return 0;
}

void postings_writer_finish(struct postings_writer *writer)
{
    (void)sqlite3_finalize(writer->insert);
    buf_finish(&writer->chunk);
    buf_finish(&writer->list);
}

/* ---- reading ---- */

/* Loads the first chunk that has a term not less than `term`. */
static int load_chunk(struct postings_cursor *cursor, struct bytes term)
{
    int rc = database_prepare(cursor->database, &cursor->select,
                              "SELECT chunk FROM postings WHERE segment = ? AND last_term >= ?"
                              " ORDER BY last_term LIMIT 1");
    if (rc != 0) {
        return rc;
    }
    (void)sqlite3_bind_int64(cursor->select, 1, segment_id(cursor->segment));
    database_bind_bytes(cursor->select, 2, term);
    rc = database_step(cursor->select);
    buf_reset(&cursor->chunk);
    if (rc == 0) {
        const struct bytes chunk = database_column_bytes(cursor->select, 0);
        buf_append(&cursor->chunk, chunk.data, chunk.size);
        rc = buf_failed(&cursor->chunk) ? ERR_NOMEM : 0;
    }
    (void)sqlite3_reset(cursor->select);
    cursor->next_offset = cursor->term.size = 0;
    return rc;
}

static int read_entry(struct postings_cursor *cursor)
{
    if (cursor->chunk.size < cursor->next_offset + 2) {
        return ERR_CORRUPT;
    }
    const uint8_t *at = cursor->chunk.data + cursor->next_offset;
    const uint8_t *end = cursor->chunk.data + cursor->chunk.size;
    const size_t shared = *at++;
    const size_t size = shared + *at++;
    if (shared > cursor->term.size || size > POSTINGS_TERM_BYTES_MAX ||
        size - shared > (size_t)(end - at)) {
        return ERR_CORRUPT;
    }
    for (size_t i = shared; i < size; i++) {
        cursor->term.data[i] = *at++;
    }
    cursor->term.size = (uint8_t)size;
    const size_t list_bytes = take_number(&at, end);
    if (list_bytes > (size_t)(end - at) || list_bytes > bitmap_bytes(cursor->segment)) {
        return ERR_CORRUPT;
    }
    cursor->list = (struct bytes){at, list_bytes};
    cursor->next_offset = (size_t)(at - cursor->chunk.data) + list_bytes;
    return 0;
}

int postings_seek(struct postings_cursor *cursor, struct segment segment, struct bytes term)
{
    cursor->segment = segment;
    int rc = load_chunk(cursor, term);
    while (rc == 0 && (rc = read_entry(cursor)) == 0 &&
           bytes_compare(postings_term_bytes(&cursor->term), term) < 0) {
    }
    return rc;
}

int postings_next(struct postings_cursor *cursor)
{
    if (cursor->next_offset < cursor->chunk.size) {
        return read_entry(cursor);
    }
    struct postings_term successor = cursor->term;
    successor.data[successor.size++] = 0;
    return postings_seek(cursor, cursor->segment, postings_term_bytes(&successor));
}

int postings_read(const struct postings_cursor *cursor, uint32_t offset, uint32_t *out,
                  size_t *count)
{
    const uint8_t *at = cursor->list.data;
    const uint8_t *end = at + cursor->list.size;
    const bool is_bitmap = cursor->list.size == bitmap_bytes(cursor->segment);
    uint32_t *next = out + *count;
    for (uint32_t document = 0; !is_bitmap && at < end; document++) {
        document += take_number(&at, end);
        if (document >= cursor->segment.count) {
            return ERR_CORRUPT;
        }
        *next++ = offset + document;
    }
    for (uint32_t base = 0; at < end; base += 8) {
        for (unsigned bits = *at++; bits != 0; bits &= bits - 1) {
            const uint32_t document = base + (uint32_t)__builtin_ctz(bits);
            if (document >= cursor->segment.count) {
                return ERR_CORRUPT;
            }
            *next++ = offset + document;
        }
    }
    *count = (size_t)(next - out);
    return 0;
}

int postings_mark(const struct postings_cursor *cursor, uint8_t *bitmap)
{
    const uint8_t *at = cursor->list.data;
    const uint8_t *end = at + cursor->list.size;
    if (cursor->list.size == bitmap_bytes(cursor->segment)) {
        while (at < end) {
            *bitmap++ |= *at++;
        }
    }
    for (uint32_t document = 0; at < end; document++) {
        document += take_number(&at, end);
        if (document >= cursor->segment.count) {
            return ERR_CORRUPT;
        }
        bitmap[document / 8] |= (uint8_t)(1u << document % 8);
    }
    return 0;
}

void postings_cursor_finish(struct postings_cursor *cursor)
{
    (void)sqlite3_finalize(cursor->select);
    buf_finish(&cursor->chunk);
}
