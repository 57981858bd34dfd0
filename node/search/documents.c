/* Blocks and zones. A block begins with the width and the minimum of each of the three fields. Its
 * documents follow, as differences to the minimums, so any one of them is read directly. */
#include "search/documents.h"

#include "base/checksum.h"

enum { FIELDS = 3, HEAD_BYTES = FIELDS * (1 + 8) };

static uint64_t field_of(const struct document *document, size_t field)
{
    const uint64_t fields[FIELDS] = {(uint64_t)document->timestamp_ms, document->sequence,
                                     document->channel};
    return fields[field];
}

void block_encode(const struct document *documents, size_t count, struct buf *out)
{
    uint64_t minimums[FIELDS];
    uint8_t widths[FIELDS];
    for (size_t field = 0; field < FIELDS; field++) {
        uint64_t minimum = UINT64_MAX;
        uint64_t maximum = 0;
        for (size_t i = 0; i < count; i++) {
            uint64_t value = field_of(&documents[i], field);
            minimum = value < minimum ? value : minimum;
            maximum = value > maximum ? value : maximum;
        }
        minimums[field] = minimum;
        widths[field] = field == 0; /* a document has at least one byte */
        while (widths[field] < 8 && (maximum - minimum) >> (8 * widths[field]) != 0) {
            widths[field]++;
        }
    }
    buf_reset(out);
    buf_append(out, widths, FIELDS);
    for (size_t field = 0; field < FIELDS; field++) {
        buf_append_u64(out, minimums[field]);
    }
    for (size_t i = 0; i < count; i++) {
        for (size_t field = 0; field < FIELDS; field++) {
            uint8_t difference[8];
            store_u64(difference, field_of(&documents[i], field) - minimums[field]);
            buf_append(out, difference, widths[field]);
        }
    }
}

size_t block_count(struct bytes block)
{
    const uint8_t *widths = block.data;
    if (block.size < HEAD_BYTES || widths[0] == 0 || widths[0] > 8 || widths[1] > 8 ||
        widths[2] > 8) {
        return 0;
    }
    size_t count = (block.size - HEAD_BYTES) / ((size_t)widths[0] + widths[1] + widths[2]);
    return count <= BLOCK_DOCUMENTS ? count : 0;
}

struct document block_get(struct bytes block, size_t position)
{
    const uint8_t *widths = block.data;
    const uint8_t *at =
        widths + HEAD_BYTES + position * (size_t)(widths[0] + widths[1] + widths[2]);
    uint64_t fields[FIELDS];
    for (size_t field = 0; field < FIELDS; field++) {
        fields[field] = load_u64(widths + FIELDS + 8 * field);
        for (unsigned i = 0; i < widths[field]; i++) {
            fields[field] += (uint64_t)*at++ << (8 * i);
        }
    }
    return (struct document){(int64_t)fields[0], fields[1], fields[2]};
}

struct time_span zone_get(const uint8_t *zones, size_t zone)
{
    const uint8_t *at = zones + zone * ZONE_BYTES;
    return (struct time_span){(int64_t)load_u64(at), (int64_t)load_u64(at + 8)};
}

void zone_extend(uint8_t *zones, uint64_t document, int64_t timestamp_ms)
{
    size_t zone = document / ZONE_DOCUMENTS;
    const struct time_span span = zone_get(zones, zone);
    bool is_first = document % ZONE_DOCUMENTS == 0;
    if (is_first || timestamp_ms < span.oldest_ms) {
        store_u64(zones + zone * ZONE_BYTES, (uint64_t)timestamp_ms);
    }
    if (is_first || timestamp_ms > span.newest_ms) {
        store_u64(zones + zone * ZONE_BYTES + 8, (uint64_t)timestamp_ms);
    }
}

/* Folded words have no `_`. */
static void add_term(struct buf *out, char kind, uint64_t number)
{
    char term[20] = {DOCUMENT_TERM_MARK, kind};
    size_t size = 2;
    do {
        term[size++] = "0123456789abcdefghijklmnopqrstuv"[number % 32];
        number /= 32;
    } while (number > 0);
    term[size++] = ' ';
    buf_append(out, term, size);
}

void document_add_channel_term(struct buf *out, uint64_t ordinal)
{
    add_term(out, 'c', ordinal);
}

void document_add_author_term(struct buf *out, struct bytes author_id)
{
    add_term(out, 'a', (uint32_t)checksum64(author_id.data, author_id.size));
}

void document_add_file_term(struct buf *out)
{
    add_term(out, 'f', 0);
}

void document_add_link_term(struct buf *out)
{
    add_term(out, 'l', 0);
}

void document_add_type_term(struct buf *out, struct bytes type)
{
    const uint8_t *data = type.data;
    uint32_t hash = 0;
    for (size_t i = 0; i < type.size; i++) {
        hash = data[i] == '.' ? 0 : hash * 131 + (data[i] | 0x20); /* "tar.GZ" is "gz" */
    }
    add_term(out, 't', hash);
}

void document_add_pair_term(struct buf *out, uint32_t pair)
{
    add_term(out, 'p', pair);
}
