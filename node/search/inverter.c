/* A dictionary numbers the terms, so a document is a list of numbers, and a word is stemmed only
 * when it is new. A flush sorts the terms that have occurred, and then their postings by counting.
 */
#include "search/inverter.h"

#include "base/check.h"
#include "base/errors.h"
#include "search/dictionary.h"
#include "search/filters.h"
#include "search/forms.h"
#include "search/mapped.h"
#include "search/words.h"

#include <stdlib.h>
#include <sys/param.h>

#define END_OF_DOCUMENT UINT32_MAX

/* An entry's `stems` is one of these, or else that many more than the place of its first stem. */
enum { STEMS_UNKNOWN, STEMS_NONE, STEMS_FIRST };
#define LAST_STEM (1u << 31)

struct inverter {
    struct forms *forms; /* NULL: no stems are indexed */
    struct dictionary dictionary;
    struct buf stems; /* ids in the dictionary, 4 bytes each; a word's last one has LAST_STEM */
    uint32_t pair_ids[PAIR_TERMS]; /* each plus 1; 0: it is not in the dictionary */
    uint32_t document_count;       /* since the last flush */
    /* For each document the ids of its terms, as often as they occur, and END_OF_DOCUMENT. */
    uint32_t *postings;
    size_t posting_count;
    size_t posting_capacity;
    /* A flush works in these. They are kept, because new pages are dearer than the work. */
    struct mapped_space counts; /* for each id; all 0 between flushes */
    struct mapped_space keys;
    struct mapped_space lists;
    struct buf text;
    struct buf stem;
    size_t word_stems_offset; /* of the word that is being stemmed */
    int error;
};

/* ---- documents ---- */

static void post(struct inverter *inverter, const uint32_t *ids, size_t count)
{
    while (inverter->error == 0 && inverter->posting_count + count > inverter->posting_capacity) {
        inverter->error =
            mapped_grow((void *)&inverter->postings, &inverter->posting_capacity, sizeof(*ids));
    }
    if (inverter->error == 0) {
        memcpy(inverter->postings + inverter->posting_count, ids, count * sizeof(*ids));
        inverter->posting_count += count;
    }
}

static void keep_stem(void *context, const struct stem *stem)
{
    struct inverter *inverter = context;
    if (bytes_equal(stem->text, stem->folded)) {
        return;
    }
    buf_reset(&inverter->stem);
    buf_append_text(&inverter->stem, DOCUMENT_STEM_MARK);
    buf_append(&inverter->stem, stem->text.data, stem->text.size);
    const size_t size = inverter->stem.size;
    buf_append_text(&inverter->stem, DICTIONARY_PADDING);
    const struct bytes term = {inverter->stem.data, size};
    uint32_t id = 0;
    if (buf_failed(&inverter->stem) || dictionary_add(&inverter->dictionary, &term, 1, &id) != 0) {
        inverter->error = ERR_NOMEM;
        return;
    }
    for (size_t at = inverter->word_stems_offset; at < inverter->stems.size; at += sizeof(id)) {
        if (load_u32(inverter->stems.data + at) == id) {
            return; /* another language has the same */
        }
    }
    buf_append_u32(&inverter->stems, id);
}

/* Returns what the word's entry is to have as `stems`. */
static uint32_t find_stems(struct inverter *inverter, struct bytes word)
{
    struct buf *stems = &inverter->stems;
    const size_t offset = inverter->word_stems_offset = stems->size;
    if (forms_walk_word(inverter->forms, word, keep_stem, inverter) != 0 || buf_failed(stems)) {
        inverter->error = ERR_NOMEM;
        return STEMS_NONE;
    }
    if (stems->size == offset) {
        return STEMS_NONE;
    }
    uint8_t *last = stems->data + stems->size - sizeof(uint32_t);
    store_u32(last, load_u32(last) | LAST_STEM);
    return (uint32_t)(STEMS_FIRST + offset / sizeof(uint32_t));
}

static void post_stems(struct inverter *inverter, uint32_t id, struct bytes word)
{
    uint32_t at = inverter->dictionary.entries[id].stems;
    if (at == STEMS_UNKNOWN) {
        at = find_stems(inverter, word); /* moves the entries */
        inverter->dictionary.entries[id].stems = at;
    }
    for (bool has_more = at != STEMS_NONE; has_more; at++) {
        const uint32_t stem = load_u32(inverter->stems.data + (at - STEMS_FIRST) * sizeof(stem));
        post(inverter, &(uint32_t){stem & ~LAST_STEM}, 1);
        has_more = (stem & LAST_STEM) == 0;
    }
}

static uint32_t find_pair_id(struct inverter *inverter, uint32_t pair)
{
    if (inverter->pair_ids[pair] != 0) {
        return inverter->pair_ids[pair] - 1;
    }
    buf_reset(&inverter->stem);
    document_add_pair_term(&inverter->stem, pair);
    const size_t size = inverter->stem.size - 1; /* without the space */
    buf_append_text(&inverter->stem, DICTIONARY_PADDING);
    const struct bytes term = {inverter->stem.data, size};
    uint32_t id = 0;
    if (buf_failed(&inverter->stem) || dictionary_add(&inverter->dictionary, &term, 1, &id) != 0) {
        inverter->error = ERR_NOMEM;
    }
    inverter->pair_ids[pair] = id + 1;
    return id;
}

/* Terms that are looked up together. */
struct group {
    bool are_posted;
    size_t count;
    struct bytes terms[DICTIONARY_GROUP_MAX];
    bool has_stems[DICTIONARY_GROUP_MAX];
    bool is_word[DICTIONARY_GROUP_MAX]; /* of the text, and not a part of a run */
    uint64_t last_hash;                 /* of the term before these; 0: it begins no pair */
};

/* The terms of a run are pairs already. */
static void post_pairs(struct inverter *inverter, struct group *group)
{
    uint32_t ids[DICTIONARY_GROUP_MAX];
    size_t count = 0;
    for (size_t i = 0; i < group->count; i++) {
        const struct bytes term = group->terms[i];
        const uint64_t hash = group->is_word[i] ? document_hash_word(term) : 0;
        if (hash != 0 && group->last_hash != 0) {
            ids[count++] = find_pair_id(inverter, document_pair(group->last_hash, hash));
        }
        group->last_hash = hash;
    }
    post(inverter, ids, count);
}

static void post_group(struct inverter *inverter, struct group *group)
{
    uint32_t ids[DICTIONARY_GROUP_MAX];
    if (dictionary_add(&inverter->dictionary, group->terms, group->count, ids) != 0) {
        inverter->error = ERR_NOMEM;
    }
    if (group->are_posted && group->count > 0) {
        post(inverter, ids, group->count);
        post_pairs(inverter, group);
    }
    for (size_t i = 0; i < group->count && inverter->error == 0; i++) {
        if (group->has_stems[i]) {
            post_stems(inverter, ids[i], group->terms[i]);
        }
    }
    group->count = 0;
}

/* Posts the terms of the words in `text`, their stems, or both. */
static void post_text(struct inverter *inverter, bool wants_terms, bool wants_stems)
{
    buf_append_text(&inverter->text, DICTIONARY_PADDING);
    if (buf_failed(&inverter->text)) {
        inverter->error = ERR_NOMEM;
        return;
    }
    struct group group;
    group.are_posted = wants_terms;
    group.count = group.last_hash = 0;
    struct bytes word;
    for (struct bytes rest = buf_bytes(&inverter->text); words_next(&rest, &word);) {
        const size_t word_size = word.size;
        const uint8_t first = *(const uint8_t *)word.data;
        const bool is_word = first < 0x80 ? first != DOCUMENT_TERM_MARK : !words_is_run(word);
        while (words_next_term(&word, &group.terms[group.count])) {
            group.is_word[group.count] = is_word;
            group.has_stems[group.count] =
                wants_stems && group.terms[group.count].size == word_size;
            group.count += wants_terms || group.has_stems[group.count];
            if (group.count == DICTIONARY_GROUP_MAX) {
                post_group(inverter, &group);
            }
        }
    }
    post_group(inverter, &group);
}

int inverter_add(struct inverter *inverter, uint64_t ordinal, const struct content *content,
                 uint64_t *text_bytes)
{
    inverter->document_count++;
    const bool is_spelled = words_fold_content(content, &inverter->text);
    *text_bytes += inverter->text.size;
    document_add_channel_term(&inverter->text, ordinal);
    filters_add_terms(content, &inverter->text);
    post_text(inverter, true, inverter->forms != NULL && is_spelled);
    if (inverter->forms != NULL && !is_spelled) {
        words_spell_content(content, &inverter->text);
        post_text(inverter, false, true);
    }
    post(inverter, &(uint32_t){END_OF_DOCUMENT}, 1);
    return inverter->error;
}

uint32_t inverter_count(const struct inverter *inverter)
{
    return inverter->document_count;
}

static bool is_dictionary_full(const struct inverter *inverter)
{
    return inverter->dictionary.count >= INVERTER_TERMS_MAX ||
           inverter->dictionary.text_bytes >= INVERTER_TEXT_BYTES_MAX;
}

bool inverter_is_full(const struct inverter *inverter)
{
    return is_dictionary_full(inverter) || inverter->posting_count >= INVERTER_POSTINGS_MAX;
}

/* ---- posting lists ---- */

/* Counts each term's postings, gives each term that has some a key, and returns their number. */
static size_t count_postings(const struct inverter *inverter, uint32_t *counts,
                             struct dictionary_key *keys)
{
    size_t key_count = 0;
    for (size_t i = 0; i < inverter->posting_count; i++) {
        const uint32_t id = inverter->postings[i];
        if (id != END_OF_DOCUMENT) {
            keys[key_count].id = id;
            key_count += counts[id]++ == 0;
        }
    }
    return key_count;
}

/* Fills `documents` with the lists, in the order of the keys, and `ends` with where each ends. */
static void invert(const struct inverter *inverter, size_t key_count, uint32_t *ends,
                   uint32_t *documents)
{
    const struct dictionary_key *keys = inverter->keys.data;
    uint32_t *places = inverter->counts.data;
    uint32_t total = 0;
    for (size_t i = 0; i < key_count; i++) {
        ends[i] = total + places[keys[i].id];
        places[keys[i].id] = total;
        total = ends[i];
    }
    uint32_t document = 0;
    for (size_t i = 0; i < inverter->posting_count; i++) {
        if (inverter->postings[i] == END_OF_DOCUMENT) {
            document++;
        } else {
            documents[places[inverter->postings[i]]++] = document;
        }
    }
    for (size_t i = 0; i < key_count; i++) {
        places[keys[i].id] = 0;
    }
}

static int write_lists(struct inverter *inverter, struct postings_writer *out)
{
    const size_t keys_max = MIN(inverter->dictionary.count, inverter->posting_count) + 1;
    if (mapped_ensure(&inverter->counts, inverter->dictionary.count * sizeof(uint32_t)) != 0 ||
        mapped_ensure(&inverter->keys, keys_max * sizeof(struct dictionary_key)) != 0) {
        return ERR_NOMEM;
    }
    struct dictionary_key *keys = inverter->keys.data;
    const size_t key_count = count_postings(inverter, inverter->counts.data, keys);
    if (mapped_ensure(&inverter->lists,
                      MAX(key_count * sizeof(*keys),
                          (key_count + inverter->posting_count) * sizeof(uint32_t))) != 0) {
        return ERR_NOMEM;
    }
    dictionary_sort(&inverter->dictionary, keys, inverter->lists.data, key_count);
    uint32_t *ends = inverter->lists.data;
    uint32_t *documents = ends + key_count;
    invert(inverter, key_count, ends, documents);
    struct postings_term term = {0};
    uint32_t start = 0;
    int rc = 0;
    for (size_t i = 0; i < key_count && rc == 0; i++) {
        term.size = (uint8_t)dictionary_copy_term(&inverter->dictionary, &keys[i], term.data);
        rc = postings_add(out, &term, documents + start, ends[i] - start);
        start = ends[i];
    }
    return rc;
}

int inverter_flush(struct inverter *inverter, struct postings_writer *out)
{
    const int rc = write_lists(inverter, out);
    inverter->posting_count = inverter->document_count = 0;
    if (is_dictionary_full(inverter)) {
        inverter_release(inverter);
    }
    return rc;
}

/* ---- life ---- */

static void free_memory(struct inverter *inverter)
{
    dictionary_finish(&inverter->dictionary);
    buf_finish(&inverter->stems);
    buf_finish(&inverter->text);
    buf_finish(&inverter->stem);
    mapped_finish(&inverter->counts);
    mapped_finish(&inverter->keys);
    mapped_finish(&inverter->lists);
    mapped_free(inverter->postings, inverter->posting_capacity * sizeof(*inverter->postings));
}

void inverter_release(struct inverter *inverter)
{
    CHECK(inverter_count(inverter) == 0);
    free_memory(inverter);
    *inverter = (struct inverter){.forms = inverter->forms};
}

int inverter_create(struct bytes languages, struct inverter **out)
{
    struct inverter *inverter = calloc(1, sizeof(*inverter));
    if (inverter == NULL ||
        (languages.size > 0 && forms_create(languages, &inverter->forms) != 0)) {
        free(inverter);
        return ERR_NOMEM;
    }
    *out = inverter;
    return 0;
}

void inverter_destroy(struct inverter *inverter)
{
    if (inverter == NULL) {
        return;
    }
    free_memory(inverter);
    forms_destroy(inverter->forms);
    free(inverter);
}
