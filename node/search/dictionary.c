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
    const size_t size = term.size < HEAD_BYTES ? term.size : HEAD_BYTES;
    return load_u64_be(term.data) & UINT64_MAX << 8 * (HEAD_BYTES - size);
}

/* Returns nothing for a term that its head holds. */
static struct bytes text_at(const struct dictionary *dictionary, uint32_t offset)
{
    const uint8_t *texts = dictionary->texts;
    return offset != 0 ? (struct bytes){texts + offset, texts[offset - 1]} : (struct bytes){0};
}

/* Multiply-shift with a secret factor, so that nobody can prepare terms that collide. */
static uint32_t hash_of(const struct dictionary *dictionary, uint64_t head, struct bytes term)
{
    if (term.size > HEAD_BYTES) {
        return table_hash(term.data, term.size);
    }
    const uint64_t mixed = (head ^ head >> 32) * dictionary->secret;
    return (uint32_t)((mixed ^ mixed >> 32) * dictionary->secret >> 32);
}

/* ---- adding ---- */

static int grow(struct dictionary *dictionary)
{
    const size_t count = dictionary->bucket_count > 0 ? 2 * dictionary->bucket_count : BUCKETS_MIN;
    uint32_t *buckets = mapped_allocate(count * sizeof(*buckets));
    if (buckets == NULL) {
        return ERR_NOMEM;
    }
    dictionary->secret = (uint64_t)table_hash("a", 1) << 32 | table_hash("b", 1) | 1;
    for (size_t id = 0; id < dictionary->count; id++) {
        const struct dictionary_entry *entry = &dictionary->entries[id];
        size_t at =
            hash_of(dictionary, entry->head, text_at(dictionary, entry->text_offset)) & (count - 1);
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

static int add(struct dictionary *dictionary, struct bytes term, uint64_t head)
{
    struct dictionary_entry entry = {.head = head};
    if (term.size > HEAD_BYTES) {
        while (dictionary->text_bytes + 1 + term.size > dictionary->text_capacity) {
            if (mapped_grow((void *)&dictionary->texts, &dictionary->text_capacity, 1) != 0) {
                return ERR_NOMEM;
            }
        }
        dictionary->texts[dictionary->text_bytes] = (uint8_t)term.size;
        entry.text_offset = (uint32_t)dictionary->text_bytes + 1;
        memcpy(dictionary->texts + entry.text_offset, term.data, term.size);
        dictionary->text_bytes += 1 + term.size;
    }
    if (MAPPED_RESERVE(&dictionary->entries, dictionary->count, &dictionary->capacity) != 0) {
        return ERR_NOMEM;
    }
    dictionary->entries[dictionary->count++] = entry;
    return 0;
}

/* Returns the term's bucket, or the free one where it belongs. */
static uint32_t *find(const struct dictionary *dictionary, struct bytes term, uint64_t head,
                      size_t at)
{
    for (; dictionary->buckets[at] != 0; at = (at + 1) & (dictionary->bucket_count - 1)) {
        const struct dictionary_entry *entry = &dictionary->entries[dictionary->buckets[at] - 1];
        if (entry->head == head &&
            (term.size <= HEAD_BYTES
                 ? entry->text_offset == 0
                 : bytes_equal(text_at(dictionary, entry->text_offset), term))) {
            break;
        }
    }
    return &dictionary->buckets[at];
}

int dictionary_add(struct dictionary *dictionary, const struct bytes *terms, size_t count,
                   uint32_t *ids)
{
    int rc = 2 * (dictionary->count + count) > dictionary->bucket_count ? grow(dictionary) : 0;
    if (rc != 0) {
        return rc;
    }
    uint64_t heads[DICTIONARY_GROUP_MAX];
    size_t places[DICTIONARY_GROUP_MAX];
    for (size_t i = 0; i < count; i++) {
        heads[i] = head_of(terms[i]);
        places[i] = hash_of(dictionary, heads[i], terms[i]) & (dictionary->bucket_count - 1);
        prefetch(&dictionary->buckets[places[i]]);
    }
    for (size_t i = 0; i < count && dictionary->count > 0; i++) {
        const uint32_t bucket = dictionary->buckets[places[i]];
        prefetch(&dictionary->entries[bucket - (bucket != 0)]);
    }
    for (size_t i = 0; i < count; i++) {
        uint32_t *bucket = find(dictionary, terms[i], heads[i], places[i]);
        if (*bucket == 0) {
            if (add(dictionary, terms[i], heads[i]) != 0) {
                return ERR_NOMEM;
            }
            *bucket = (uint32_t)dictionary->count;
        }
        ids[i] = *bucket - 1;
    }
    return 0;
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

static int compare_texts(const void *a, const void *b, void *dictionary)
{
    return bytes_compare(text_at(dictionary, ((const struct dictionary_key *)a)->text_offset),
                         text_at(dictionary, ((const struct dictionary_key *)b)->text_offset));
}

void dictionary_sort(const struct dictionary *dictionary, struct dictionary_key *keys,
                     struct dictionary_key *spare, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        keys[i].head = dictionary->entries[keys[i].id].head;
        keys[i].text_offset = dictionary->entries[keys[i].id].text_offset;
    }
    for (unsigned shift = 0; shift < 8 * HEAD_BYTES; shift += 16) {
        distribute(keys, spare, count, shift);
        distribute(spare, keys, count, shift + 8);
    }
    for (size_t start = 0, end = 1; end <= count; end++) {
        if (end < count && keys[end].head == keys[start].head) {
            continue;
        }
        if (end - start > 1) {
            qsort_r(keys + start, end - start, sizeof(*keys), compare_texts, unconst(dictionary));
        }
        start = end;
    }
}

size_t dictionary_copy_term(const struct dictionary *dictionary, const struct dictionary_key *key,
                            uint8_t *out)
{
    if (key->text_offset == 0) {
        store_u64_be(out, key->head);
        return HEAD_BYTES - (size_t)__builtin_ctzll(key->head) / 8;
    }
    const struct bytes text = text_at(dictionary, key->text_offset);
    memcpy(out, text.data, text.size);
    return text.size;
}

void dictionary_finish(struct dictionary *dictionary)
{
    mapped_free(dictionary->entries, dictionary->capacity * sizeof(*dictionary->entries));
    mapped_free(dictionary->buckets, dictionary->bucket_count * sizeof(*dictionary->buckets));
    mapped_free(dictionary->texts, dictionary->text_capacity);
    *dictionary = (struct dictionary){0};
}
