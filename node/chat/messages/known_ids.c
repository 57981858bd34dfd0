/* A Bloom filter of client ids. All bits of an id are in one line of the processor's cache. */
#include "chat/messages/known_ids.h"

#include "base/errors.h"
#include "base/prefetch.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

enum {
    BLOCK_WORDS = 8, /* of 64 bits: a line of the cache */
    BITS_AN_ID = 6,  /* that are set, */
    ROOM_AN_ID = 10, /*   of so many: about 1 in 100 new ids is looked up */
    /* A look-up in a large store reads many tables, so a larger filter lets 1 in 1000 through. It
     * also grows in smaller steps. */
    SMALL_BYTES_MAX = 1 << 20,
    LARGE_ROOM_AN_ID = 16,
    BLOCK_BYTES = BLOCK_WORDS * sizeof(uint64_t),
    LEARNED_AT_ONCE = 32, /* ids whose memory is fetched together */
};

/* The bits are read while others are set. */
struct id_filter {
    uint64_t blocks;             /* a power of two */
    uint64_t count;              /* ids that were added */
    uint64_t count_max;          /* beyond it, a filter of another size may be better */
    atomic_uint_fast64_t *words; /* in the same allocation, aligned to a block */
};

static_assert(sizeof(atomic_uint_fast64_t) == sizeof(uint64_t), "the filter's bounds are in bytes");

static uint64_t bytes_of(const struct id_filter *filter)
{
    return filter->blocks * BLOCK_BYTES;
}

static uint64_t capacity_of(uint64_t bytes)
{
    return bytes * 8 / (bytes <= SMALL_BYTES_MAX ? ROOM_AN_ID : LARGE_ROOM_AN_ID);
}

static struct id_filter *create(uint64_t bytes)
{
    struct id_filter *filter = calloc(1, sizeof(*filter) + BLOCK_BYTES + bytes);
    if (filter != NULL) {
        uint8_t *rest = (uint8_t *)(filter + 1);
        filter->words = (void *)(rest + BLOCK_BYTES - (uintptr_t)rest % BLOCK_BYTES);
        filter->blocks = bytes / BLOCK_BYTES;
        filter->count_max = capacity_of(bytes);
    }
    return filter;
}

void known_ids_free(struct id_filter *filter)
{
    free(filter);
}

/* ---- bits ---- */

/* The digest is spread evenly already. `rest` chooses the bits of the block. */
static uint64_t block_of(const struct id_filter *filter, uint64_t channel_number,
                         const struct client_id_digest *id, uint64_t *rest)
{
    uint64_t halves[2];
    static_assert(sizeof(halves) == sizeof(id->bytes), "a digest has two halves");
    memcpy(halves, id->bytes, sizeof(halves));
    *rest = halves[1];
    /* The same id in other channels gets other blocks. */
    return ((halves[0] ^ channel_number * UINT64_C(0x9e3779b97f4a7c15)) & (filter->blocks - 1)) *
           BLOCK_WORDS;
}

/* Takes the next bit of a block. */
static uint64_t next_bit(uint64_t *rest, unsigned *word)
{
    uint64_t bit = UINT64_C(1) << (*rest & 63);
    *word = (unsigned)(*rest >> 6) % BLOCK_WORDS;
    *rest >>= 9;
    return bit;
}

static void add(struct id_filter *filter, uint64_t channel_number,
                const struct client_id_digest *id)
{
    uint64_t rest;
    atomic_uint_fast64_t *block = &filter->words[block_of(filter, channel_number, id, &rest)];
    for (int i = 0; i < BITS_AN_ID; i++) {
        unsigned word;
        uint64_t bit = next_bit(&rest, &word);
        /* One thread adds. */
        uint64_t bits = atomic_load_explicit(&block[word], memory_order_relaxed);
        atomic_store_explicit(&block[word], bits | bit, memory_order_relaxed);
    }
    filter->count++;
}

bool known_ids_is_new(const struct known_ids *ids, uint64_t channel_number,
                      const struct client_id_digest *id)
{
    const struct id_filter *filter = ids->filter;
    if (filter == NULL) {
        return false;
    }
    uint64_t rest;
    const atomic_uint_fast64_t *block = &filter->words[block_of(filter, channel_number, id, &rest)];
    for (int i = 0; i < BITS_AN_ID; i++) {
        unsigned word;
        uint64_t bit = next_bit(&rest, &word);
        if ((atomic_load_explicit(&block[word], memory_order_relaxed) & bit) == 0) {
            return true;
        }
    }
    return false;
}

static void prefetch_block(const struct id_filter *filter, uint64_t channel_number,
                           const struct client_id_digest *id)
{
    if (filter != NULL) {
        uint64_t rest;
        prefetch(&filter->words[block_of(filter, channel_number, id, &rest)]);
    }
}

void known_ids_prefetch(const struct known_ids *ids, uint64_t channel_number,
                        const struct client_id_digest *id)
{
    prefetch_block(ids->filter, channel_number, id);
}

void known_ids_expect(const struct known_ids *ids, uint64_t channel_number,
                      const struct client_id_digest *id)
{
    prefetch_block(ids->filter, channel_number, id);
    prefetch_block(ids->next, channel_number, id);
}

void known_ids_add(struct known_ids *ids, uint64_t channel_number,
                   const struct client_id_digest *id)
{
    if (ids->filter != NULL) {
        add(ids->filter, channel_number, id);
    }
    if (ids->next != NULL) {
        add(ids->next, channel_number, id);
    }
}

/* ---- learning ---- */

/* With capacity for as many ids again, or in a large filter for a quarter more. */
static uint64_t size_for(uint64_t count)
{
    uint64_t bytes = KNOWN_IDS_BYTES_MIN;
    while (bytes < KNOWN_IDS_BYTES_MAX &&
           capacity_of(bytes) < count + (bytes <= SMALL_BYTES_MAX ? count : count / 4)) {
        bytes *= bytes < SMALL_BYTES_MAX ? 4 : 2;
    }
    return bytes;
}

bool known_ids_is_learning(const struct known_ids *ids)
{
    return ids->next != NULL || ids->filter == NULL || ids->filter->count > ids->filter->count_max;
}

/* Begins a filter if there is none, or one that is larger or has fewer ids would be better. Errors:
 * ERR_NOMEM. */
static int begin(struct known_ids *ids, uint64_t count)
{
    struct id_filter *filter = ids->filter;
    uint64_t bytes = size_for(count);
    if (filter != NULL && bytes <= bytes_of(filter) && count > filter->count / 2) {
        filter->count_max = filter->count + filter->count / 2;
        return 0;
    }
    ids->next = create(bytes);
    ids->place = (struct store_id_place){0};
    return ids->next != NULL ? 0 : ERR_NOMEM;
}

struct learning {
    struct id_filter *filter;
    size_t count;
    struct store_client_id ids[LEARNED_AT_ONCE];
};

static void add_learned(struct learning *learning)
{
    for (size_t i = 0; i < learning->count; i++) {
        add(learning->filter, learning->ids[i].channel_number, &learning->ids[i].digest);
    }
    learning->count = 0;
}

static void learn_one(void *context, const struct store_client_id *id)
{
    struct learning *learning = context;
    prefetch_block(learning->filter, id->channel_number, &id->digest);
    learning->ids[learning->count++] = *id;
    if (learning->count == LEARNED_AT_ONCE) {
        add_learned(learning);
    }
}

bool known_ids_learn(struct known_ids *ids, const struct store_ops *ops, struct store_read *read,
                     uint64_t rows_max, int *rc)
{
    bool is_done = false;
    *rc = 0;
    if (ids->next == NULL && known_ids_is_learning(ids)) {
        *rc = begin(ids, ops->count_client_ids(read));
    }
    if (ids->next != NULL) {
        struct learning learning = {.filter = ids->next};
        *rc = ops->walk_client_ids(read, &ids->place, rows_max, learn_one, &learning, &is_done);
        add_learned(&learning);
    }
    return *rc == 0 && is_done;
}

struct id_filter *known_ids_switch(struct known_ids *ids)
{
    struct id_filter *previous = ids->filter;
    ids->filter = ids->next;
    ids->next = NULL;
    return previous;
}

void known_ids_begin_again(struct known_ids *ids)
{
    known_ids_free(ids->next);
    ids->next = NULL;
}

void known_ids_finish(struct known_ids *ids)
{
    known_ids_begin_again(ids);
    known_ids_free(ids->filter);
    ids->filter = NULL;
}
