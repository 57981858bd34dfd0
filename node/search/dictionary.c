/* A hash table with linear probing. Rare words are not in the CPU's cache, so terms are fetched in
 * groups, and are compared and sorted by their heads where possible. */
#include "search/dictionary.h"

#include "base/errors.h"
#include "base/prefetch.h"
#include "base/table_hash.h"
#include "base/unconst.h"
#include "search/mapped.h"

#include <stdlib.h>

#define HEAD_BYTES 8
#define BUCKETS_MIN 256

static uint64_t head_of(struct bytes term)
{
    const uint64_t head = load_u64_be(term.data);
    return term.size < HEAD_BYTES ? head & ~(UINT64_MAX >> 8 * term.size) : head;
}

static struct bytes text_of(const struct dictionary *dictionary,
                            const struct dictionary_entry *entry)
{
    return (struct bytes){dictionary->texts.data + entry->text_offset, entry->size};
}

/* ---- adding ---- */

static int grow(struct dictionary *dictionary)
{
    const size_t count = dictionary->bucket_count > 0 ? 2 * dictionary->bucket_count : BUCKETS_MIN;
    uint32_t *buckets = mapped_allocate(count * sizeof(*buckets));
    if (buckets == NULL) {
        return ERR_NOMEM;
    }
    for (size_t id = 0; id < dictionary->count; id++) {
        size_t at = dictionary->entries[id].hash & (count - 1);
        while (buckets[at] != 0) {
            at = (at + 1) & (count - 1);
        }
        buckets[at] = (uint32_t)id + 1;
    }
    mapped_free(dictionary->buckets, dictionary->bucket_count * sizeof(*buckets));
    dictionary->buckets = buckets;
    dictionary->bucket_count = count;
    return 0;
}

static int find_or_add(struct dictionary *dictionary, struct bytes term, uint32_t hash,
                       uint32_t *id)
{
    const size_t mask = dictionary->bucket_count - 1;
    const uint64_t head = head_of(term);
    size_t at = hash & mask;
    for (; dictionary->buckets[at] != 0; at = (at + 1) & mask) {
        *id = dictionary->buckets[at] - 1;
        const struct dictionary_entry *entry = &dictionary->entries[*id];
        if (entry->head == head && entry->size == term.size &&
            (term.size <= HEAD_BYTES || bytes_equal(text_of(dictionary, entry), term))) {
            return 0;
        }
    }
    const uint32_t text_offset = (uint32_t)dictionary->texts.size;
    if (term.size >= HEAD_BYTES) {
        buf_append(&dictionary->texts, term.data, term.size);
    }
    if (buf_failed(&dictionary->texts) ||
        MAPPED_RESERVE(&dictionary->entries, dictionary->count, &dictionary->capacity) != 0) {
        return ERR_NOMEM;
    }
    *id = (uint32_t)dictionary->count++;
    dictionary->buckets[at] = *id + 1;
    dictionary->entries[*id] = (struct dictionary_entry){
        .head = head, .hash = hash, .text_offset = text_offset, .size = (uint8_t)term.size};
    return 0;
}

int dictionary_add(struct dictionary *dictionary, const struct bytes *terms, size_t count,
                   uint32_t *ids)
{
    int rc = 2 * (dictionary->count + count) > dictionary->bucket_count ? grow(dictionary) : 0;
    if (rc != 0) {
        return rc;
    }
    const size_t mask = dictionary->bucket_count - 1;
    uint32_t hashes[DICTIONARY_GROUP_MAX];
    for (size_t i = 0; i < count; i++) {
        hashes[i] = table_hash(terms[i].data, terms[i].size);
        prefetch(&dictionary->buckets[hashes[i] & mask]);
    }
    for (size_t i = 0; i < count; i++) {
        const uint32_t bucket = dictionary->buckets[hashes[i] & mask];
        if (bucket != 0) {
            prefetch(&dictionary->entries[bucket - 1]);
        }
    }
    for (size_t i = 0; i < count && rc == 0; i++) {
        rc = find_or_add(dictionary, terms[i], hashes[i], &ids[i]);
    }
    return rc;
}

/* ---- sorting ---- */

/* A stable counting sort by one byte of the heads. */
static void distribute(const struct dictionary_key *from, struct dictionary_key *to, size_t count,
                       unsigned shift)
{
    size_t starts[UINT8_MAX + 2] = {0};
    for (size_t i = 0; i < count; i++) {
        starts[(uint8_t)(from[i].head >> shift) + 1]++;
    }
    for (size_t i = 1; i <= UINT8_MAX; i++) {
        starts[i] += starts[i - 1];
    }
    for (size_t i = 0; i < count; i++) {
        to[starts[(uint8_t)(from[i].head >> shift)]++] = from[i];
    }
}

static int compare_texts(const void *a, const void *b, void *context)
{
    const struct dictionary *dictionary = context;
    return bytes_compare(
        text_of(dictionary, &dictionary->entries[((const struct dictionary_key *)a)->id]),
        text_of(dictionary, &dictionary->entries[((const struct dictionary_key *)b)->id]));
}

int dictionary_sort(const struct dictionary *dictionary, struct dictionary_key *keys, size_t count)
{
    struct dictionary_key *other = mapped_allocate(count * sizeof(*other));
    if (other == NULL) {
        return ERR_NOMEM;
    }
    for (unsigned shift = 0; shift < 8 * HEAD_BYTES; shift += 16) {
        distribute(keys, other, count, shift);
        distribute(other, keys, count, shift + 8);
    }
    mapped_free(other, count * sizeof(*other));
    for (size_t start = 0, end = 1; end <= count; end++) {
        if (end < count && keys[end].head == keys[start].head) {
            continue;
        }
        if (end - start > 1) {
            qsort_r(keys + start, end - start, sizeof(*keys), compare_texts, unconst(dictionary));
        }
        start = end;
    }
    return 0;
}

struct bytes dictionary_term(const struct dictionary *dictionary, const struct dictionary_key *key,
                             uint8_t memory[static 8])
{
    const size_t size = HEAD_BYTES - (size_t)__builtin_ctzll(key->head) / 8;
    store_u64_be(memory, key->head);
    return size < HEAD_BYTES ? (struct bytes){memory, size}
                             : text_of(dictionary, &dictionary->entries[key->id]);
}

void dictionary_finish(struct dictionary *dictionary)
{
    mapped_free(dictionary->entries, dictionary->capacity * sizeof(*dictionary->entries));
    mapped_free(dictionary->buckets, dictionary->bucket_count * sizeof(*dictionary->buckets));
    buf_finish(&dictionary->texts);
    *dictionary = (struct dictionary){0};
}
