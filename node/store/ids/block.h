/* A block: sorted client ids in one row of `recent`, which fills one page at most.
 *
 * key   a 0 byte, which no channel number begins with; the table's number; the last id
 * body  the smallest channel number and sequence (8 bytes each), how many bytes an id has for its
 *       distance from each of them (1 byte each), and the ids: channel, digest, sequence
 *
 * Ids are sorted by channel number, digest, and then the newest first. Keys sort the same way. */
#ifndef RAFTOGRAM_STORE_IDS_BLOCK_H
#define RAFTOGRAM_STORE_IDS_BLOCK_H

#include "store/row.h"

#include <endian.h>
#include <string.h>

/* With its checksum and LMDB's header, a body of this size is a page of 4 KiB. */
#define ID_BLOCK_BYTES_MAX (4096 - 16 - ROW_CHECKSUM_BYTES)
#define ID_BLOCK_HEAD_BYTES 18
#define ID_BLOCK_IDS_MAX ((ID_BLOCK_BYTES_MAX - ID_BLOCK_HEAD_BYTES) / CLIENT_ID_DIGEST_BYTES)
#define ID_KEY_BYTES_MAX (1 + 3 * FIELDS_INTEGER_BYTES_MAX + CLIENT_ID_DIGEST_BYTES)

/* A client id, with its digest as numbers that sort like its bytes. */
struct id_entry {
    uint64_t channel_number;
    uint64_t high;
    uint64_t low;
    uint64_t sequence;
};

static inline void id_entry_load_digest(struct id_entry *entry, const uint8_t *digest)
{
    uint64_t halves[2];
    memcpy(halves, digest, sizeof(halves));
    entry->high = be64toh(halves[0]);
    entry->low = be64toh(halves[1]);
}

static inline void id_entry_store_digest(const struct id_entry *entry, uint8_t *digest)
{
    const uint64_t halves[2] = {htobe64(entry->high), htobe64(entry->low)};
    memcpy(digest, halves, sizeof(halves));
}

static inline struct id_entry id_entry_of(uint64_t channel_number,
                                          const struct client_id_digest *digest, uint64_t sequence)
{
    struct id_entry entry = {.channel_number = channel_number, .sequence = sequence};
    id_entry_load_digest(&entry, digest->bytes);
    return entry;
}

static inline struct store_client_id id_entry_client_id(const struct id_entry *entry)
{
    struct store_client_id id = {.channel_number = entry->channel_number,
                                 .sequence = entry->sequence};
    id_entry_store_digest(entry, id.digest.bytes);
    return id;
}

static inline bool id_entry_is_before(const struct id_entry *a, const struct id_entry *b)
{
    if (a->channel_number != b->channel_number) {
        return a->channel_number < b->channel_number;
    }
    if (a->high != b->high) {
        return a->high < b->high;
    }
    return a->low != b->low ? a->low < b->low : a->sequence > b->sequence;
}

/* A place among all blocks. Zeroed: before the first one. */
struct id_position {
    uint64_t table;
    struct id_entry entry;
};

struct id_key {
    size_t size;
    uint8_t data[ID_KEY_BYTES_MAX];
};

static inline struct bytes id_key_bytes(const struct id_key *key)
{
    return (struct bytes){key->data, key->size};
}

struct id_key id_key_of(const struct id_position *position);

/* A block as a view of its row. */
struct id_block {
    uint64_t table;
    size_t count; /* at least 1 */
    uint64_t channel_base;
    uint64_t sequence_base;
    size_t channel_bytes;
    size_t sequence_bytes;
    const uint8_t *ids;
};

/* Takes a row of `recent` whose checksum is right. Errors: ERR_NOT_FOUND (it is no block),
 * ERR_CORRUPT. */
[[nodiscard]] int id_block_open(struct bytes key, struct bytes body, struct id_block *out);
struct id_entry id_block_get(const struct id_block *block, size_t index);
/* Returns the index of the first id that is not before `wanted`; the count if there is none. */
size_t id_block_search(const struct id_block *block, const struct id_entry *wanted);
/* Returns the position just after the block's last id. */
struct id_position id_block_end(const struct id_block *block);

/* Returns how many of the sorted ids, from the first on, fit into one block: at least 1. */
size_t id_block_fit(const struct id_entry *entries, size_t count);
/* Encodes ids that fit. `body` has ID_BLOCK_BYTES_MAX. Returns the size. */
size_t id_block_encode(const struct id_entry *entries, size_t count, uint8_t *body);

#endif
