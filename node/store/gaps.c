/* Follows the rows of a dump, and keeps the neighbors of each lost stretch. */
#include "store/gaps.h"

#include "base/array.h"
#include "store/fields.h"

static int take_spare(struct store_gaps *gaps, struct store_dump_row *row)
{
    struct bytes_reader reader = bytes_reader_of(row->body);
    row->kind = fields_take_integer(&reader);
    row->key.size = fields_take_integer(&reader);
    row->key.data = bytes_reader_take(&reader, row->key.size);
    row->body.size = bytes_reader_left(&reader);
    row->body.data = bytes_reader_take(&reader, row->body.size);
    if (reader.failed || row->kind != STORE_DUMP_BRACKET) {
        return reader.failed ? ERR_CORRUPT : 0;
    }
    if (gaps->is_in_spares) {
        gaps->has_all_spares = true;
        buf_append(&gaps->spared_tags, row->body.data, row->body.size);
    }
    gaps->is_in_spares = !gaps->is_in_spares;
    return buf_failed(&gaps->spared_tags) ? ERR_NOMEM : ERR_NOT_FOUND;
}

int store_gaps_take_row(struct store_gaps *gaps, struct store_dump_row *row)
{
    const bool is_spare = store_dump_is_spare(row);
    if (is_spare || row->kind >= STORE_DUMP_KIND_END || gaps->last_kind == STORE_DUMP_KIND_END) {
        gaps->last_kind = STORE_DUMP_KIND_END;
        return is_spare ? take_spare(gaps, row) : 0;
    }
    if (gaps->is_open) {
        struct store_gap *gap = &gaps->items[gaps->count - 1];
        gap->before_kind = row->kind;
        buf_append(&gap->before, row->key.data, row->key.size);
        if (buf_failed(&gap->before)) {
            return ERR_NOMEM;
        }
    }
    gaps->is_open = false;
    gaps->row_counts[row->kind]++;
    gaps->last_kind = row->kind;
    buf_reset(&gaps->last_key);
    buf_append(&gaps->last_key, row->key.data, row->key.size);
    return buf_failed(&gaps->last_key) ? ERR_NOMEM : 0;
}

int store_gaps_skip_chunk(struct store_gaps *gaps)
{
    gaps->is_in_spares = false;
    if (gaps->last_kind == STORE_DUMP_KIND_END) {
        return 0;
    }
    if (gaps->is_open) {
        gaps->items[gaps->count - 1].chunk_count++;
        return 0;
    }
    if (ARRAY_RESERVE(&gaps->items, gaps->count, &gaps->capacity) != 0) {
        return ERR_NOMEM;
    }
    struct store_gap *gap = &gaps->items[gaps->count++];
    *gap = (struct store_gap){
        .after_kind = gaps->last_kind, .before_kind = STORE_DUMP_KIND_END, .chunk_count = 1};
    buf_append(&gap->after, gaps->last_key.data, gaps->last_key.size);
    gaps->is_open = true;
    return buf_failed(&gap->after) ? ERR_NOMEM : 0;
}

void store_gaps_rule_out(struct store_gaps *gaps, enum store_dump_kind kind)
{
    for (size_t i = 0; i < gaps->count; i++) {
        gaps->items[i].kinds &= ~(1u << kind);
    }
}

/* If only one chunk can have held the missing rows of a kind, it held nothing else. */
static void narrow(struct store_gaps *gaps, enum store_dump_kind kind, uint64_t expected)
{
    if (gaps->row_counts[kind] == expected) {
        store_gaps_rule_out(gaps, kind);
    }
    struct store_gap *last = NULL;
    uint64_t chunk_count = 0;
    for (size_t i = 0; i < gaps->count; i++) {
        if ((gaps->items[i].kinds & 1u << kind) != 0) {
            last = &gaps->items[i];
            chunk_count += last->chunk_count;
        }
    }
    if (chunk_count == 1) {
        last->kinds = 1u << kind;
    }
}

void store_gaps_end(struct store_gaps *gaps, const struct store_meta *expected)
{
    gaps->last_kind = STORE_DUMP_KIND_END;
    for (size_t i = 0; i < gaps->count; i++) {
        struct store_gap *gap = &gaps->items[i];
        gap->kinds = (2u << gap->before_kind) - (1u << gap->after_kind);
    }
    narrow(gaps, STORE_DUMP_CHANNEL, expected->channel_count);
    narrow(gaps, STORE_DUMP_MESSAGE, expected->message_count);
    narrow(gaps, STORE_DUMP_VALUE, expected->value_count);
    if (gaps->has_all_spares) {
        store_gaps_rule_out(gaps, STORE_DUMP_CHANNEL);
        store_gaps_rule_out(gaps, STORE_DUMP_DELETED);
    }
}

void store_gaps_finish(struct store_gaps *gaps)
{
    for (size_t i = 0; i < gaps->count; i++) {
        buf_finish(&gaps->items[i].after);
        buf_finish(&gaps->items[i].before);
    }
    free(gaps->items);
    buf_finish(&gaps->last_key);
    buf_finish(&gaps->spared_tags);
}

bool store_gaps_have_kind(const struct store_gaps *gaps, enum store_dump_kind kind)
{
    unsigned kinds = 0;
    for (size_t i = 0; i < gaps->count; i++) {
        kinds |= gaps->items[i].kinds;
    }
    return (kinds & 1u << kind) != 0;
}

static bool has_record(const struct store_gap *gap, struct bytes key, bool is_prefix)
{
    const struct bytes after = buf_bytes(&gap->after);
    const bool is_after = gap->after_kind < STORE_DUMP_RECORD || bytes_compare(key, after) > 0 ||
                          (is_prefix && bytes_has_prefix(after, key));
    const bool is_before =
        gap->before_kind > STORE_DUMP_RECORD || bytes_compare(key, buf_bytes(&gap->before)) < 0;
    return (gap->kinds & 1u << STORE_DUMP_RECORD) != 0 && is_after && is_before;
}

void store_gaps_explain(struct store_gaps *gaps, struct bytes key)
{
    for (size_t i = 0; i < gaps->count; i++) {
        if (gaps->items[i].chunk_count == 1 && has_record(&gaps->items[i], key, false)) {
            gaps->items[i].kinds = 0;
        }
    }
}

bool store_gaps_have_record(const struct store_gaps *gaps, struct bytes key, bool is_prefix)
{
    const struct buf *tags = &gaps->spared_tags;
    for (size_t at = 0; at + STORE_DUMP_TAG_BYTES <= tags->size; at += STORE_DUMP_TAG_BYTES) {
        if (bytes_has_prefix(key, (struct bytes){tags->data + at, STORE_DUMP_TAG_BYTES})) {
            return false;
        }
    }
    for (size_t i = 0; i < gaps->count; i++) {
        if (has_record(&gaps->items[i], key, is_prefix)) {
            return true;
        }
    }
    return false;
}
