/* Encodes and decodes chunks. */
#include "search/postings.h"

#include "base/check.h"
#include "base/errors.h"

#include <sys/param.h>

#define NUMBER_BYTES_MAX 3
#define LONG_CHUNK_BYTES (4 * POSTINGS_CHUNK_BYTES)
#define LOW_BITS_MIN 3 /* a denser list is a bitmap */
#define LOAD_BITS 56   /* that load_bits() returns */

static_assert(SHARD_DOCUMENTS_MAX < 1u << 7 * NUMBER_BYTES_MAX, "a count fits a number");
static_assert(2 + POSTINGS_TERM_BYTES_MAX + NUMBER_BYTES_MAX + POSTINGS_COPY_BYTES <=
                  POSTINGS_CHUNK_BYTES,
              "the writer's chunk has space for the longest entry");
static_assert(LONG_CHUNK_BYTES <= POSTINGS_LIST_BYTES_MAX, "and for a long chunk");

/* `count` is from 1 to the segment's. */
static inline struct postings_layout find_layout(struct segment segment, uint32_t count)
{
    uint32_t low_bits = (uint32_t)(__builtin_clz(count) - __builtin_clz(segment.count));
    low_bits -= count << low_bits > segment.count;
    if (low_bits < LOW_BITS_MIN) {
        return (struct postings_layout){count, 0, (segment.count + 7) / 8};
    }
    const uint32_t bits = count * (low_bits + 1) + ((segment.count - 1) >> low_bits);
    return (struct postings_layout){count, low_bits, (bits + 7) / 8};
}

/* Writes four bytes, and returns how many of them count. */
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

/* Returns 0 if it is malformed. Unlike bytes_reader_take_varint() it is
 * inlined, since every entry passes here. */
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
    return 0;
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

/* Returns how many are left. */
static uint32_t remove_repeats(uint32_t *documents, size_t count)
{
    uint32_t kept = 0;
    uint32_t last = UINT32_MAX;
    for (size_t i = 0; i < count; i++) {
        const uint32_t document = documents[kept] = documents[i];
        kept += document != last;
        last = document;
    }
    return kept;
}

/* Sets ascending bits from `start` on. A word stays in a register, since loading it again after
 * each store would take longer than all the rest. */
static void set_bits(uint64_t *words, uint32_t start, struct postings_layout layout,
                     const uint32_t *documents)
{
    const uint32_t step = layout.low_bits != 0;
    uint32_t place = start / 64;
    uint64_t word = words[place];
    for (uint32_t i = 0; i < layout.count; i++, start += step) {
        const uint32_t at = start + (documents[i] >> layout.low_bits);
        word = (word & -(uint64_t)(at / 64 == place)) | UINT64_C(1) << at % 64;
        place = at / 64;
        words[place] = word;
    }
}

static void encode_list(uint64_t *words, struct postings_layout layout, const uint32_t *documents)
{
    const uint32_t low_bits = layout.low_bits;
    const uint32_t low_mask = (1u << low_bits) - 1;
    const uint32_t highs_at = layout.count * low_bits;
    if (low_bits != 0 && layout.bytes <= sizeof(*words)) { /* as most are */
        uint64_t word = 0;
        for (uint32_t i = 0; i < layout.count; i++) {
            word |= (uint64_t)(documents[i] & low_mask) << i * low_bits |
                    UINT64_C(1) << (highs_at + i + (documents[i] >> low_bits));
        }
        *words = word;
        return;
    }
    memset(words, 0, layout.bytes + sizeof(*words));
    uint8_t *at = (uint8_t *)words;
    uint64_t pending = 0;
    for (uint32_t i = 0, filled = 0; low_bits != 0 && i < layout.count; i++) {
        pending |= (uint64_t)(documents[i] & low_mask) << filled;
        store_u64(at, pending);
        filled += low_bits;
        at += filled / 8;
        pending >>= filled / 8 * 8;
        filled %= 8;
    }
    set_bits(words, highs_at, layout, documents);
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

/* Long entries would leave much of each page empty. SQLite fills the pages of a longer row, and a
 * chunk of such entries is still searched quickly. */
static size_t find_chunk_limit(size_t size)
{
    const bool fills_page = size >= POSTINGS_CHUNK_BYTES / 8 * 7 && size <= POSTINGS_CHUNK_BYTES;
    return fills_page ? POSTINGS_CHUNK_BYTES : LONG_CHUNK_BYTES;
}

int postings_add(struct postings_writer *writer, const struct postings_term *term,
                 uint32_t *documents, size_t count)
{
    CHECK(term->size <= POSTINGS_TERM_BYTES_MAX);
    CHECK(count > 0);
    const struct postings_layout layout =
        find_layout(writer->segment, remove_repeats(documents, count));
    const size_t list_size = layout.bytes;
    encode_list(writer->list, layout, documents);
    if (writer->chunk_size + 2 + term->size + NUMBER_BYTES_MAX + list_size >
        find_chunk_limit(writer->chunk_size)) {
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
    at += put_number(at, layout.count);
    copy_blocks(at, (const uint8_t *)writer->list, list_size);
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

struct entry {
    size_t shared;
    struct bytes suffix;
    struct postings_layout layout;
    const uint8_t *list;
};

/* `last_size` is that of the term before. Returns false if the entry is malformed. */
static inline bool parse_entry(struct segment segment, const uint8_t *at, const uint8_t *end,
                               size_t last_size, struct entry *out)
{
    if (end - at < 2 || at[0] > last_size || at[0] + at[1] > POSTINGS_TERM_BYTES_MAX ||
        at[1] > end - at - 2) {
        return false;
    }
    out->shared = at[0];
    out->suffix = (struct bytes){at + 2, at[1]};
    at += 2 + at[1];
    const uint32_t count = take_number(&at, end);
    if (count == 0 || count > segment.count) {
        return false;
    }
    out->layout = find_layout(segment, count);
    out->list = at;
    return out->layout.bytes <= (size_t)(end - at);
}

static int read_entry(struct postings_cursor *cursor)
{
    const uint8_t *chunk = cursor->chunk.data;
    struct entry entry;
    if (!parse_entry(cursor->segment, chunk + cursor->next_offset, chunk + cursor->chunk.size,
                     cursor->term.size, &entry)) {
        return ERR_CORRUPT;
    }
    copy_blocks(cursor->term.data + entry.shared, entry.suffix.data, entry.suffix.size);
    cursor->term.size = (uint8_t)(entry.shared + entry.suffix.size);
    cursor->layout = entry.layout;
    cursor->list = entry.list;
    cursor->next_offset = (size_t)(entry.list - chunk) + entry.layout.bytes;
    return 0;
}

/* Steps over the entries that are less than `term`, without putting their terms together. One that
 * shares more with the entry before than that had in common with `term` is less too. */
static int skip_entries(struct postings_cursor *cursor, struct bytes term)
{
    const uint8_t *wanted = term.data;
    const uint8_t *at = cursor->chunk.data;
    const uint8_t *end = at + cursor->chunk.size;
    size_t common = 0;
    struct entry entry = {};
    for (;; at = entry.list + entry.layout.bytes) {
        if (!parse_entry(cursor->segment, at, end, entry.shared + entry.suffix.size, &entry)) {
            return ERR_CORRUPT;
        }
        if (entry.shared > common) {
            continue;
        }
        const uint8_t *next = entry.suffix.data;
        const uint8_t *suffix_end = next + entry.suffix.size;
        for (common = entry.shared;
             common < term.size && next < suffix_end && *next == wanted[common]; next++) {
            common++;
        }
        if (common == term.size || (next < suffix_end && *next > wanted[common])) {
            break;
        }
    }
    if (entry.shared > 0) {
        memcpy(cursor->term.data, wanted, entry.shared);
    }
    cursor->term.size = (uint8_t)entry.shared;
    cursor->next_offset = (size_t)(at - cursor->chunk.data);
    return 0;
}

int postings_seek(struct postings_cursor *cursor, struct segment segment, struct bytes term)
{
    cursor->segment = segment;
    int rc = load_chunk(cursor, term);
    if (rc == 0) {
        rc = skip_entries(cursor, term);
    }
    return rc == 0 ? read_entry(cursor) : rc;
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

/* It may read into the bytes that the chunk has to spare. */
static uint64_t load_bits(const uint8_t *list, uint32_t at)
{
    return load_u64(list + at / 8) >> at % 8 & ((UINT64_C(1) << LOAD_BITS) - 1);
}

/* Writes the documents plus `offset` to `out`, or else sets their bits. It is inlined, so that each
 * caller gets a loop of its own. */
__attribute__((always_inline)) static inline int
decode_list(const struct postings_cursor *cursor, uint32_t offset, uint32_t *out, uint8_t *bitmap)
{
    const struct postings_layout layout = cursor->layout;
    const uint8_t *list = cursor->list;
    const uint32_t end = cursor->segment.count;
    const uint32_t start = layout.count * layout.low_bits;
    const uint32_t low_mask = (1u << layout.low_bits) - 1;
    uint32_t i = 0;
    for (uint32_t at = start; at < 8 * layout.bytes; at += LOAD_BITS) {
        for (uint64_t bits = load_bits(list, at); bits != 0; bits &= bits - 1) {
            uint32_t document = at - start + (uint32_t)__builtin_ctzll(bits);
            if (low_mask != 0) {
                const uint32_t low = (uint32_t)load_bits(list, i * layout.low_bits) & low_mask;
                document = (document - i) << layout.low_bits | low;
            }
            if (document >= end) {
                return ERR_CORRUPT;
            }
            if (out != NULL) {
                out[i] = offset + document;
            } else {
                bitmap[document / 8] |= (uint8_t)(1u << document % 8);
            }
            if (++i == layout.count) {
                return 0;
            }
        }
    }
    return ERR_CORRUPT;
}

int postings_read(const struct postings_cursor *cursor, uint32_t offset, uint32_t *out,
                  size_t *count)
{
    CHECK(out != NULL);
    const int rc = decode_list(cursor, offset, out + *count, NULL);
    *count += cursor->layout.count;
    return rc;
}

int postings_mark(const struct postings_cursor *cursor, uint8_t *bitmap)
{
    if (cursor->layout.low_bits != 0) {
        return decode_list(cursor, 0, NULL, bitmap);
    }
    const uint8_t *at = cursor->list;
    const uint8_t *end = at + cursor->layout.bytes;
    for (; end - at >= 8; at += 8, bitmap += 8) {
        store_u64(bitmap, load_u64(bitmap) | load_u64(at));
    }
    while (at < end) {
        *bitmap++ |= *at++;
    }
    return 0;
}

void postings_cursor_finish(struct postings_cursor *cursor)
{
    (void)sqlite3_finalize(cursor->select);
    buf_finish(&cursor->chunk);
}
