/* The terms that the inverter has seen, by ids that count from 0. Zeroed memory is an empty one. */
#ifndef RAFTOGRAM_SEARCH_DICTIONARY_H
#define RAFTOGRAM_SEARCH_DICTIONARY_H

#include "base/buf.h"

#define DICTIONARY_GROUP_MAX 32
#define DICTIONARY_PADDING "        " /* so many readable bytes must follow a term */

struct dictionary_entry {
    uint64_t head; /* the first 8 bytes, big-endian, which for most terms is all */
    uint32_t hash;
    uint32_t text_offset; /* of a term that fills its head */
    uint8_t size;
    /* The inverter's; zero in a new entry. */
    bool is_stemmed;
    uint8_t stem_count;
    uint32_t stems_offset;
    uint32_t last_number; /* of the last document that has the term */
    uint32_t slot;        /* numbers the terms of one flush */
};

struct dictionary {
    struct dictionary_entry *entries;
    size_t count;
    size_t capacity;
    uint32_t *buckets; /* an id plus 1; 0: free */
    size_t bucket_count;
    struct buf texts;
};

struct dictionary_key {
    uint64_t head;
    uint32_t id;
    uint32_t slot;
};

/* Finds or adds at most DICTIONARY_GROUP_MAX terms, of 1 to 255 bytes without a NUL. `entries` may
 * move. Errors: ERR_NOMEM. */
int dictionary_add(struct dictionary *dictionary, const struct bytes *terms, size_t count,
                   uint32_t *ids);
/* Sorts by the terms' bytes. Errors: ERR_NOMEM. */
int dictionary_sort(const struct dictionary *dictionary, struct dictionary_key *keys, size_t count);
/* The result is a view of `memory` or of the dictionary. */
struct bytes dictionary_term(const struct dictionary *dictionary, const struct dictionary_key *key,
                             uint8_t memory[static 8]);
void dictionary_finish(struct dictionary *dictionary);

#endif
