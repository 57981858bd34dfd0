/* The client message ids of one generation: an array of their digests, and a hash table of
 * positions in it, with open addressing. */
#include "chat/messages/dedupe.h"

#include "base/array.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/prefetch.h"
#include "base/table_hash.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define CAPACITY_MIN 64u

struct dedupe_key {
    uint64_t channel_number;
    struct client_id_digest id;
};

static_assert(sizeof(struct dedupe_key) == 24, "compared as a whole: no padding");

struct dedupe_entry {
    struct dedupe_key key;
    uint64_t sequence;
    uint64_t earlier; /* the sequence before the last dedupe_add(); 0: none */
};

struct dedupe_slot {
    uint32_t hash;
    uint32_t number; /* the entry's position + 1; 0: the slot is free */
};

static_assert(sizeof(struct dedupe_entry) + 2 * sizeof(struct dedupe_slot) == 56,
              "see DEDUPE_ENTRY_BYTES");

/* A digest is spread evenly, but in a store without a secret a client could search for ids that
 * want the same slot. So it is multiplied by a secret number. One multiplication is not enough: the
 * hashes of one id in many channels would be evenly spaced, and for some secrets close together. */
static uint32_t hash_of(const struct dedupe *dedupe, const struct dedupe_key *key)
{
    uint64_t mixed = load_u64(key->id.bytes) + key->channel_number * UINT64_C(0x9e3779b97f4a7c15);
    mixed *= dedupe->multiplier;
    return (uint32_t)(((mixed ^ mixed >> 32) * dedupe->multiplier) >> 32);
}

/* From the highest bits, so that a growing table is filled from front to back. */
static size_t home_of(const struct dedupe *dedupe, uint32_t hash)
{
    return (size_t)((uint64_t)hash * dedupe->capacity >> 32);
}

static struct dedupe_entry *entry_of(const struct dedupe *dedupe, const struct dedupe_slot *slot)
{
    return &dedupe->entries[slot->number - 1];
}

/* Returns the slot of the key, or the free one where it belongs. */
static struct dedupe_slot *slot_of(const struct dedupe *dedupe, const struct dedupe_key *key)
{
    const uint32_t hash = hash_of(dedupe, key);
    for (size_t at = home_of(dedupe, hash);; at = (at + 1) & (dedupe->capacity - 1)) {
        struct dedupe_slot *slot = &dedupe->slots[at];
        if (slot->number == 0 ||
            (slot->hash == hash && memcmp(&entry_of(dedupe, slot)->key, key, sizeof(*key)) == 0)) {
            return slot;
        }
    }
}

static int grow_table(struct dedupe *dedupe)
{
    struct dedupe larger = *dedupe;
    larger.capacity = dedupe->capacity == 0 ? CAPACITY_MIN : 2 * dedupe->capacity;
    larger.multiplier = (uint64_t)table_hash("high", 4) << 32 | table_hash("low", 3) | 1;
    larger.slots = calloc(larger.capacity, sizeof(*larger.slots));
    if (larger.slots == NULL) {
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < dedupe->capacity; i++) {
        if (dedupe->slots[i].number == 0) {
            continue;
        }
        size_t at = home_of(&larger, dedupe->slots[i].hash);
        while (larger.slots[at].number != 0) {
            at = (at + 1) & (larger.capacity - 1);
        }
        larger.slots[at] = dedupe->slots[i];
    }
    free(dedupe->slots);
    *dedupe = larger;
    return 0;
}

int dedupe_add(struct dedupe *dedupe, uint64_t channel_number, const struct client_id_digest *id,
               uint64_t sequence)
{
    CHECK(sequence != 0);
    CHECK(dedupe->count < INT32_MAX);
    /* At most half of the slots are taken. */
    int rc = 2 * dedupe->count < dedupe->capacity ? 0 : grow_table(dedupe);
    if (rc == 0) {
        rc = ARRAY_RESERVE(&dedupe->entries, dedupe->count, &dedupe->entry_capacity);
    }
    if (rc != 0) {
        return rc;
    }
    const struct dedupe_key key = {channel_number, *id};
    struct dedupe_slot *slot = slot_of(dedupe, &key);
    uint64_t earlier = slot->number != 0 ? entry_of(dedupe, slot)->sequence : 0;
    if (slot->number == 0) {
        *slot = (struct dedupe_slot){hash_of(dedupe, &key), (uint32_t)++dedupe->count};
    }
    *entry_of(dedupe, slot) = (struct dedupe_entry){key, sequence, earlier};
    prefetch_ahead(entry_of(dedupe, slot), 2 * CACHE_LINE_BYTES, 1);
    return 0;
}

bool dedupe_find(const struct dedupe *dedupe, uint64_t channel_number,
                 const struct client_id_digest *id, uint64_t *out_sequence)
{
    if (dedupe->count == 0) {
        return false;
    }
    const struct dedupe_key key = {channel_number, *id};
    const struct dedupe_slot *slot = slot_of(dedupe, &key);
    if (slot->number == 0) {
        return false;
    }
    *out_sequence = entry_of(dedupe, slot)->sequence;
    return true;
}

void dedupe_prefetch(const struct dedupe *dedupe, uint64_t channel_number,
                     const struct client_id_digest *id)
{
    if (dedupe->count > 0) {
        const struct dedupe_key key = {channel_number, *id};
        prefetch(&dedupe->slots[home_of(dedupe, hash_of(dedupe, &key))]);
    }
}

/* Frees the slot, and moves up those behind it that a look-up would miss now. */
static void remove_slot(struct dedupe *dedupe, size_t at)
{
    size_t mask = dedupe->capacity - 1;
    for (size_t next = (at + 1) & mask; dedupe->slots[next].number != 0; next = (next + 1) & mask) {
        size_t home = home_of(dedupe, dedupe->slots[next].hash);
        if (((next - home) & mask) >= ((next - at) & mask)) {
            dedupe->slots[at] = dedupe->slots[next];
            at = next;
        }
    }
    dedupe->slots[at] = (struct dedupe_slot){0};
}

void dedupe_take_back(struct dedupe *dedupe, uint64_t channel_number,
                      const struct client_id_digest *id)
{
    const struct dedupe_key key = {channel_number, *id};
    CHECK(dedupe->count > 0);
    struct dedupe_slot *slot = slot_of(dedupe, &key);
    const uint32_t number = slot->number;
    CHECK(number != 0);
    struct dedupe_entry *entry = entry_of(dedupe, slot);
    if (entry->earlier != 0) {
        entry->sequence = entry->earlier;
        entry->earlier = 0;
        return;
    }
    remove_slot(dedupe, (size_t)(slot - dedupe->slots));
    const struct dedupe_entry *last = &dedupe->entries[--dedupe->count];
    if (entry != last) {
        slot_of(dedupe, &last->key)->number = number;
        *entry = *last;
    }
}

int dedupe_add_older(struct dedupe *dedupe, const struct dedupe *older)
{
    int rc = 0;
    for (size_t i = 0; i < older->count && rc == 0; i++) {
        const struct dedupe_entry *entry = &older->entries[i];
        const struct dedupe_key *key = &entry->key;
        uint64_t newer;
        if (!dedupe_find(dedupe, key->channel_number, &key->id, &newer)) {
            rc = dedupe_add(dedupe, key->channel_number, &key->id, entry->sequence);
        }
    }
    return rc;
}

void dedupe_finish(struct dedupe *dedupe)
{
    free(dedupe->slots);
    free(dedupe->entries);
    *dedupe = (struct dedupe){0};
}
