/* The index of the log: the place of each entry, and the payloads of the newest ones. */
#include "storage/wal_internal.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/pool.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define SHRUNK_SLOTS_MIN (1u << 18)
#define SHARED_BLOCK_BYTES (16u << 10)
/* AddressSanitizer sees a use after free only of a payload that has its own block. */
#define SHARED_PAYLOAD_BYTES_MAX (POOL_KEEPS_BLOCKS ? 1024u : 32u)

static_assert(SHARED_BLOCK_BYTES <= UINT16_MAX, "a slot's block_offset has 16 bits");

/* Payloads are freed in about the order in which they come, so small ones share an allocation. */
struct wal_block {
    size_t references; /* its payloads, and the index while it fills it */
    size_t used_bytes;
    uint8_t data[];
};

static struct wal_block *create_block(size_t bytes)
{
    struct wal_block *block = malloc(sizeof(*block) + bytes);
    if (block != NULL) {
        *block = (struct wal_block){0};
    }
    return block;
}

static void release_block(struct wal_block *block)
{
    if (block != NULL && --block->references == 0) {
        free(block);
    }
}

static struct wal_block *find_block(struct wal_index *index, size_t bytes)
{
    if (bytes > SHARED_PAYLOAD_BYTES_MAX) {
        return create_block(bytes);
    }
    if (index->block == NULL || index->block->used_bytes + bytes > SHARED_BLOCK_BYTES) {
        release_block(index->block);
        index->block = create_block(SHARED_BLOCK_BYTES);
        if (index->block != NULL) {
            index->block->references = 1;
        }
    }
    return index->block;
}

int wal_index_copy_payload(struct wal_index *index, struct bytes payload, struct wal_slot *slot)
{
    struct wal_block *block = find_block(index, payload.size);
    if (block == NULL) {
        return ERR_NOMEM;
    }
    slot->block_offset = (uint16_t)block->used_bytes;
    slot->cached = block->data + block->used_bytes;
    if (payload.size > 0) {
        memcpy(slot->cached, payload.data, payload.size);
    }
    block->used_bytes += payload.size;
    block->references++;
    return 0;
}

void wal_index_free_payload(struct wal_slot *slot)
{
    release_block((void *)(slot->cached - slot->block_offset - offsetof(struct wal_block, data)));
    slot->cached = NULL;
}

uint64_t wal_index_last(const struct wal_index *index)
{
    return index->base + index->count;
}

struct wal_slot *wal_index_at(const struct wal_index *index, uint64_t entry_index)
{
    if (entry_index <= index->base || entry_index > wal_index_last(index)) {
        return NULL;
    }
    return &index->slots[index->head + (size_t)(entry_index - index->base - 1)];
}

int wal_index_reserve(struct wal_index *index)
{
    if (index->head + index->count < index->capacity) {
        return 0;
    }
    if (index->head > index->capacity / 2) {
        memmove(index->slots, index->slots + index->head, index->count * sizeof(*index->slots));
        index->head = 0;
        return 0;
    }
    size_t capacity = index->capacity == 0 ? 256 : index->capacity * 2;
    struct wal_slot *slots = realloc(index->slots, capacity * sizeof(*slots));
    if (slots == NULL) {
        return ERR_NOMEM;
    }
    index->slots = slots;
    index->capacity = capacity;
    return 0;
}

void wal_index_push(struct wal_index *index, const struct wal_slot *slot)
{
    CHECK(index->head + index->count < index->capacity);
    index->slots[index->head + index->count++] = *slot;
    if (slot->cached == NULL) {
        index->cached_first = wal_index_last(index) + 1;
    } else {
        index->cached_bytes += slot->length;
    }
}

static void drop_payload(struct wal_index *index, struct wal_slot *slot)
{
    if (slot->cached != NULL) {
        wal_index_free_payload(slot);
        index->cached_bytes -= slot->length;
    }
}

void wal_index_truncate(struct wal_index *index, uint64_t last)
{
    while (wal_index_last(index) > last && index->count > 0) {
        drop_payload(index, wal_index_at(index, wal_index_last(index)));
        index->count--;
    }
    if (index->cached_first > wal_index_last(index) + 1) {
        index->cached_first = wal_index_last(index) + 1;
    }
}

/* Gives back the memory of a log that was long. */
static void shrink(struct wal_index *index)
{
    if (index->capacity <= SHRUNK_SLOTS_MIN || index->count > index->capacity / 8) {
        return;
    }
    memmove(index->slots, index->slots + index->head, index->count * sizeof(*index->slots));
    index->head = 0;
    size_t capacity = 2 * index->count > SHRUNK_SLOTS_MIN ? 2 * index->count : SHRUNK_SLOTS_MIN;
    struct wal_slot *slots = realloc(index->slots, capacity * sizeof(*slots));
    if (slots != NULL) {
        index->slots = slots;
        index->capacity = capacity;
    }
}

void wal_index_trim(struct wal_index *index, uint64_t base, uint64_t base_term)
{
    while (index->count > 0 && index->base < base) {
        drop_payload(index, &index->slots[index->head]);
        index->head++;
        index->count--;
        index->base++;
    }
    if (index->count == 0) {
        index->head = 0;
    }
    shrink(index);
    index->base = base;
    index->base_term = base_term;
    if (index->cached_first <= base) {
        index->cached_first = base + 1;
    }
    if (index->cached_first > wal_index_last(index) + 1) {
        index->cached_first = wal_index_last(index) + 1;
    }
}

void wal_index_evict(struct wal_index *index, uint64_t bytes_max)
{
    while (index->cached_bytes > bytes_max) {
        struct wal_slot *slot = wal_index_at(index, index->cached_first);
        if (slot == NULL || slot->state == SLOT_STAGED) {
            return;
        }
        drop_payload(index, slot);
        index->cached_first++;
    }
}

void wal_index_finish(struct wal_index *index)
{
    wal_index_truncate(index, index->base);
    release_block(index->block);
    free(index->slots);
    memset(index, 0, sizeof(*index));
}
