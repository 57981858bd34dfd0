/* Encodes and decodes blocks of client ids. */
#include "store/ids/block.h"

#include "base/check.h"
#include "base/errors.h"

struct id_key id_key_of(const struct id_position *position)
{
    const struct id_entry *entry = &position->entry;
    struct id_key key = {.size = 1};
    key.size += fields_put_integer(key.data + key.size, position->table);
    key.size += fields_put_integer(key.data + key.size, entry->channel_number);
    id_entry_store_digest(entry, key.data + key.size);
    key.size += CLIENT_ID_DIGEST_BYTES;
    key.size += fields_put_integer(key.data + key.size, UINT64_MAX - entry->sequence);
    return key;
}

static size_t bytes_for(uint64_t value)
{
    return value == 0 ? 0 : 8 - (size_t)__builtin_clzll(value) / 8;
}

static uint64_t load_distance(const uint8_t *data, size_t size)
{
    uint64_t value = 0;
    for (size_t i = 0; i < size; i++) {
        value = value << 8 | data[i];
    }
    return value;
}

static uint8_t *put_distance(uint8_t *out, uint64_t value, size_t size)
{
    for (size_t i = size; i > 0; i--, value >>= 8) {
        out[i - 1] = (uint8_t)value;
    }
    return out + size;
}

/* ---- reading ---- */

struct id_entry id_block_get(const struct id_block *block, size_t index)
{
    const uint8_t *at = block->ids + index * (block->channel_bytes + CLIENT_ID_DIGEST_BYTES +
                                              block->sequence_bytes);
    const uint8_t *digest = at + block->channel_bytes;
    struct id_entry entry = {
        .channel_number = block->channel_base + load_distance(at, block->channel_bytes),
        .sequence = block->sequence_base +
                    load_distance(digest + CLIENT_ID_DIGEST_BYTES, block->sequence_bytes)};
    id_entry_load_digest(&entry, digest);
    return entry;
}

int id_block_open(struct bytes key, struct bytes body, struct id_block *out)
{
    const uint8_t *name = key.data;
    const uint8_t *head = body.data;
    struct id_block block = {0};
    if (key.size <= 1 || name[0] != 0) {
        return ERR_NOT_FOUND;
    }
    if (fields_get_integer(name + 1, key.size - 1, &block.table) == 0 ||
        body.size <= ID_BLOCK_HEAD_BYTES || body.size > ID_BLOCK_BYTES_MAX || head[16] > 8 ||
        head[17] > 8) {
        return ERR_CORRUPT;
    }
    block.channel_base = load_u64(head);
    block.sequence_base = load_u64(head + 8);
    block.channel_bytes = head[16];
    block.sequence_bytes = head[17];
    block.ids = head + ID_BLOCK_HEAD_BYTES;
    size_t id_bytes = block.channel_bytes + CLIENT_ID_DIGEST_BYTES + block.sequence_bytes;
    block.count = (body.size - ID_BLOCK_HEAD_BYTES) / id_bytes;
    if (ID_BLOCK_HEAD_BYTES + block.count * id_bytes != body.size) {
        return ERR_CORRUPT;
    }
    const struct id_position last = {block.table, id_block_get(&block, block.count - 1)};
    const struct id_key expected = id_key_of(&last);
    if (last.entry.sequence == 0 || !bytes_equal(key, id_key_bytes(&expected))) {
        return ERR_CORRUPT;
    }
    *out = block;
    return 0;
}

size_t id_block_search(const struct id_block *block, const struct id_entry *wanted)
{
    size_t from = 0;
    for (size_t to = block->count; from < to;) {
        size_t middle = from + (to - from) / 2;
        const struct id_entry entry = id_block_get(block, middle);
        if (id_entry_is_before(&entry, wanted)) {
            from = middle + 1;
        } else {
            to = middle;
        }
    }
    return from;
}

struct id_position id_block_end(const struct id_block *block)
{
    struct id_position end = {block->table, id_block_get(block, block->count - 1)};
    end.entry.sequence--;
    return end;
}

/* ---- writing ---- */

/* Takes as many ids as fit. Returns their block, without `ids`. */
static struct id_block plan(const struct id_entry *entries, size_t count)
{
    struct id_block block = {.channel_base = entries[0].channel_number};
    uint64_t least = UINT64_MAX;
    uint64_t most = 0;
    for (; block.count < count; block.count++) {
        const struct id_entry *entry = &entries[block.count];
        least = entry->sequence < least ? entry->sequence : least;
        most = entry->sequence > most ? entry->sequence : most;
        size_t channel_bytes = bytes_for(entry->channel_number - block.channel_base);
        size_t sequence_bytes = bytes_for(most - least);
        if ((block.count + 1) * (channel_bytes + CLIENT_ID_DIGEST_BYTES + sequence_bytes) >
            ID_BLOCK_BYTES_MAX - ID_BLOCK_HEAD_BYTES) {
            break;
        }
        block.sequence_base = least;
        block.channel_bytes = channel_bytes;
        block.sequence_bytes = sequence_bytes;
    }
    return block;
}

size_t id_block_fit(const struct id_entry *entries, size_t count)
{
    return plan(entries, count).count;
}

size_t id_block_encode(const struct id_entry *entries, size_t count, uint8_t *body)
{
    const struct id_block block = plan(entries, count);
    CHECK(block.count == count);
    store_u64(body, block.channel_base);
    store_u64(body + 8, block.sequence_base);
    body[16] = (uint8_t)block.channel_bytes;
    body[17] = (uint8_t)block.sequence_bytes;
    uint8_t *at = body + ID_BLOCK_HEAD_BYTES;
    for (size_t i = 0; i < count; i++) {
        const struct id_entry entry = entries[i];
        at = put_distance(at, entry.channel_number - block.channel_base, block.channel_bytes);
        id_entry_store_digest(&entry, at);
        at = put_distance(at + CLIENT_ID_DIGEST_BYTES, entry.sequence - block.sequence_base,
                          block.sequence_bytes);
    }
    return (size_t)(at - body);
}
