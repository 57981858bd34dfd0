/* The client message ids of one generation: a hash table of their digests, with open addressing. */
#include "chat/messages/dedupe.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/table_hash.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define CAPACITY_MIN 64u

struct dedupe_key {
    uint64_t channel_number;
    struct client_id_digest id;
};

static_assert(sizeof(struct dedupe_key) == 24, "hashed and compared as a whole: no padding");

struct dedupe_entry {
    struct dedupe_key key;
    uint64_t sequence; /* 0: the slot is free */
    uint64_t earlier;  /* the sequence before the last dedupe_add(); 0: none */
};

static_assert(sizeof(struct dedupe_entry) * 2 <= DEDUPE_ENTRY_BYTES, "with the free slots");

/* A digest is spread evenly, but in a store without a secret a client could search for ids that
 * want the same slot. So it is multiplied by a secret number. The slot is taken from the highest
 * bits, which keeps the entries in order when the table grows. */
static size_t home_of(const struct dedupe *dedupe, const struct dedupe_key *key)
{
    uint64_t mixed = load_u64(key->id.bytes) + key->channel_number * UINT64_C(0x9e3779b97f4a7c15);
    return (size_t)((mixed * dedupe->multiplier) >> (64 - __builtin_ctzll(dedupe->capacity)));
}

/* Differs between tables. Otherwise dedupe_add_older() would fill one end of a table first. */
static uint64_t choose_multiplier(const struct dedupe *dedupe)
{
    const uintptr_t seeds[] = {(uintptr_t)dedupe, ~(uintptr_t)dedupe};
    return (uint64_t)table_hash(&seeds[0], sizeof(seeds[0])) << 32 |
           table_hash(&seeds[1], sizeof(seeds[1])) | 1;
}

/* Returns the slot of the key, or the free one where it belongs. */
static struct dedupe_entry *slot_of(const struct dedupe *dedupe, const struct dedupe_key *key)
{
    size_t at = home_of(dedupe, key);
    while (dedupe->slots[at].sequence != 0 &&
           memcmp(&dedupe->slots[at].key, key, sizeof(*key)) != 0) {
        at = (at + 1) & (dedupe->capacity - 1);
    }
    return &dedupe->slots[at];
}

/* At most three quarters of the slots are taken. */
static int make_room(struct dedupe *dedupe)
{
    if ((dedupe->count + 1) * 4 <= dedupe->capacity * 3) {
        return 0;
    }
    struct dedupe larger = {.capacity = dedupe->capacity == 0 ? CAPACITY_MIN : 2 * dedupe->capacity,
                            .count = dedupe->count,
                            .multiplier = dedupe->capacity == 0 ? choose_multiplier(dedupe)
                                                                : dedupe->multiplier};
    larger.slots = calloc(larger.capacity, sizeof(*larger.slots));
    if (larger.slots == NULL) {
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < dedupe->capacity; i++) {
        const struct dedupe_entry *entry = &dedupe->slots[i];
        if (entry->sequence != 0) {
            *slot_of(&larger, &entry->key) = *entry;
        }
    }
    free(dedupe->slots);
    *dedupe = larger;
    return 0;
}

int dedupe_add(struct dedupe *dedupe, uint64_t channel_number, const struct client_id_digest *id,
               uint64_t sequence)
{
    CHECK(sequence != 0);
    int rc = make_room(dedupe);
    if (rc != 0) {
        return rc;
    }
    const struct dedupe_key key = {channel_number, *id};
    struct dedupe_entry *entry = slot_of(dedupe, &key);
    dedupe->count += entry->sequence == 0;
    *entry = (struct dedupe_entry){key, sequence, entry->sequence};
    return 0;
}

bool dedupe_find(const struct dedupe *dedupe, uint64_t channel_number,
                 const struct client_id_digest *id, uint64_t *out_sequence)
{
    if (dedupe->count == 0) {
        return false;
    }
    const struct dedupe_key key = {channel_number, *id};
    const struct dedupe_entry *entry = slot_of(dedupe, &key);
    if (entry->sequence == 0) {
        return false;
    }
    *out_sequence = entry->sequence;
    return true;
}

void dedupe_prefetch(const struct dedupe *dedupe, uint64_t channel_number,
                     const struct client_id_digest *id)
{
    if (dedupe->count > 0) {
        const struct dedupe_key key = {channel_number, *id};
        __builtin_prefetch(&dedupe->slots[home_of(dedupe, &key)]);
    }
}

/* Frees the slot, and moves up those behind it that a look-up would miss now. */
static void remove_slot(struct dedupe *dedupe, size_t at)
{
    size_t mask = dedupe->capacity - 1;
    for (size_t next = (at + 1) & mask; dedupe->slots[next].sequence != 0;
         next = (next + 1) & mask) {
        size_t home = home_of(dedupe, &dedupe->slots[next].key);
        if (((next - home) & mask) >= ((next - at) & mask)) {
            dedupe->slots[at] = dedupe->slots[next];
            at = next;
        }
    }
    dedupe->slots[at] = (struct dedupe_entry){0};
    dedupe->count--;
}

void dedupe_take_back(struct dedupe *dedupe, uint64_t channel_number,
                      const struct client_id_digest *id)
{
    const struct dedupe_key key = {channel_number, *id};
    CHECK(dedupe->count > 0);
    struct dedupe_entry *entry = slot_of(dedupe, &key);
    CHECK(entry->sequence != 0);
    if (entry->earlier != 0) {
        entry->sequence = entry->earlier;
        entry->earlier = 0;
    } else {
        remove_slot(dedupe, (size_t)(entry - dedupe->slots));
    }
}

int dedupe_add_older(struct dedupe *dedupe, const struct dedupe *older)
{
    int rc = 0;
    for (size_t i = 0; i < older->capacity && rc == 0; i++) {
        const struct dedupe_entry *entry = &older->slots[i];
        const struct dedupe_key *key = &entry->key;
        uint64_t newer;
        if (entry->sequence != 0 && !dedupe_find(dedupe, key->channel_number, &key->id, &newer)) {
            rc = dedupe_add(dedupe, key->channel_number, &key->id, entry->sequence);
        }
    }
    return rc;
}

void dedupe_finish(struct dedupe *dedupe)
{
    free(dedupe->slots);
    *dedupe = (struct dedupe){0};
}
