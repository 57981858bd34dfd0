/* The terms that the inverter has seen, by ids that count from 0. Zeroed memory is an empty one. */
#ifndef RAFTOGRAM_SEARCH_DICTIONARY_H
#define RAFTOGRAM_SEARCH_DICTIONARY_H

#include "base/buf.h"

#define DICTIONARY_GROUP_MAX 32
#define DICTIONARY_PADDING "        " /* so many readable bytes must follow a term */

struct dictionary_entry {
    uint64_t head;        /* the first 8 bytes, big-endian, which for most terms is all */
    uint32_t text_offset; /* of a longer term, which follows a byte with its size; else 0 */
    uint32_t stems;       /* the inverter's; 0 in a new entry */
};

struct dictionary {
    struct dictionary_entry *entries;
    size_t count;
    size_t capacity;
    uint32_t *buckets; /* an id plus 1; 0: free */
    size_t bucket_count;
    uint64_t secret; /* of the hash */
    uint8_t *texts;
    size_t text_bytes;
    size_t text_capacity;
};

struct dictionary_key {
    uint64_t head;
    uint32_t text_offset;
    uint32_t id;
};

/* Finds or adds at most DICTIONARY_GROUP_MAX terms, of 1 to 255 bytes without a NUL. `entries` may
 * move. Errors: ERR_NOMEM. */
[[nodiscard]] int dictionary_add(struct dictionary *dictionary, const struct bytes *terms,
                                 size_t count, uint32_t *ids);
/* Completes keys that have only their ids, and sorts them by the terms' bytes. `spare` has space
 * for as many. */
void dictionary_sort(const struct dictionary *dictionary, struct dictionary_key *keys,
                     struct dictionary_key *spare, size_t count);
/* Returns the size of the term. `out` needs space for it, and for at least 8 bytes. */
size_t dictionary_copy_term(const struct dictionary *dictionary, const struct dictionary_key *key,
                            uint8_t *out);
void dictionary_finish(struct dictionary *dictionary);

#endif
