/* Encodes and decodes chunks. */
#include "search/postings.h"

#include "base/check.h"
#include "base/errors.h"

#include <assert.h>
#include <sys/param.h>

#define NUMBER_BYTES_MAX 3

static_assert(SHARD_DOCUMENTS_MAX < 1u << 7 * NUMBER_BYTES_MAX, "a gap fits a number");
static_assert(2 + POSTINGS_TERM_BYTES_MAX + NUMBER_BYTES_MAX + POSTINGS_COPY_BYTES <=
                  POSTINGS_CHUNK_BYTES,
              "the writer's chunk has space for the longest entry");

static size_t bitmap_bytes(struct segment segment)
{
    return (segment.count + 7) / 8;
}

/* Writes four bytes, and returns how many of them count. It has no branch, since the sizes of gaps
 * cannot be predicted. */
static size_t put_number(uint8_t *at, uint32_t number)
{
    const uint32_t has_second = number >= 1u << 7;
    const uint32_t has_third = number >= 1u << 14;
    store_u32(at, (number & 0x7f) | has_second << 7 | (number << 1 & 0x7f00) | has_third << 15 |
                      (number << 2 & 0x7f0000));
    return 1 + has_second + has_third;
}

/* Most terms and lists take one block, and a call of memcpy() would cost more than that. */
static void copy_blocks(uint8_t *to, const uint8_t *from, size_t size)
{
    for (size_t at = 0; at < size; at += POSTINGS_COPY_BYTES) {
        memcpy(to + at, from + at, POSTINGS_COPY_BYTES);
    }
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
    writer->chunk_size = 0;
}

int postings_end(struct postings_writer *writer)
{
    int rc = database_prepare(writer->database, &writer->insert,
                              "INSERT INTO postings VALUES (?, ?, ?)");
    if (rc != 0 || writer->chunk_size == 0) {
        return rc;
    }
    (void)sqlite3_bind_int64(writer->insert, 1, segment_id(writer->segment));
    database_bind_bytes(writer->insert, 2, postings_term_bytes(&writer->last));
    database_bind_bytes(writer->insert, 3, (struct bytes){writer->chunk, writer->chunk_size});
    writer->chunk_size = 0;
    return database_execute(writer->insert);
}

/* Returns the size of the list. */
static size_t encode_list(struct postings_writer *writer, const uint32_t *documents, size_t count)
{
    const size_t size_max = bitmap_bytes(writer->segment);
    size_t size = 0;
    uint32_t next = 0;
    for (size_t i = 0; i < count && 2 * size < size_max; i++) {
        size += put_number(writer->list + size, documents[i] - next) * (documents[i] >= next);
        next = documents[i] + 1;
    }
    if (2 * size < size_max) {
        return size;
    }
    memset(writer->list, 0, size_max);
    for (size_t i = 0; i < count; i++) {
        writer->list[documents[i] / 8] |= (uint8_t)(1u << documents[i] % 8);
    }
    return size_max;
}

static size_t count_shared(const struct postings_term *a, const struct postings_term *b)
{
    const size_t size = MIN(a->size, b->size);
    size_t shared = 0;
    uint64_t difference = 0;
    while (difference == 0 && shared < size) {
        difference = load_u64(a->data + shared) ^ load_u64(b->data + shared);
        shared += difference != 0 ? (size_t)__builtin_ctzll(difference) / 8 : sizeof(difference);
    }
    return MIN(shared, size);
}

int postings_add(struct postings_writer *writer, const struct postings_term *term,
                 const uint32_t *documents, size_t count)
{
    CHECK(term->size <= POSTINGS_TERM_BYTES_MAX);
    const size_t list_size = encode_list(writer, documents, count);
    if (writer->chunk_size + 2 + term->size + NUMBER_BYTES_MAX + list_size > POSTINGS_CHUNK_BYTES) {
        const int rc = postings_end(writer);
        if (rc != 0) {
            return rc;
        }
    }
    const size_t shared = writer->chunk_size > 0 ? count_shared(term, &writer->last) : 0;
    uint8_t *at = writer->chunk + writer->chunk_size;
    *at++ = (uint8_t)shared;
    *at++ = (uint8_t)(term->size - shared);
    copy_blocks(at, term->data + shared, term->size - shared);
    at += term->size - shared;
    at += put_number(at, (uint32_t)list_size);
    copy_blocks(at, writer->list, list_size);
    writer->chunk_size = (size_t)(at - writer->chunk) + list_size;
    copy_blocks(writer->last.data, term->data, term->size);
    writer->last.size = term->size;
    return 0;
}

void postings_writer_finish(struct postings_writer *writer)
{
    (void)sqlite3_finalize(writer->insert);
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
        buf_append(&cursor->chunk, (uint8_t[POSTINGS_COPY_BYTES]){0}, POSTINGS_COPY_BYTES);
        buf_cut(&cursor->chunk, buf_failed(&cursor->chunk) ? 0 : chunk.size);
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
    copy_blocks(cursor->term.data + shared, at, size - shared);
    at += size - shared;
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
        for (; end - at >= 8; at += 8, bitmap += 8) {
            store_u64(bitmap, load_u64(bitmap) | load_u64(at));
        }
        while (at < end) {
            *bitmap++ |= *at++;
        }
    }
    const uint32_t count = cursor->segment.count;
    for (uint32_t document = 0; at < end; document++) {
        document += take_number(&at, end);
        if (document >= count) {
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
