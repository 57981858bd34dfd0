/* A dictionary numbers the terms, so a document is a list of numbers, and a word is stemmed only
 * when it is new. A flush sorts the terms that have occurred, and then their postings by counting.
 */
#include "search/inverter.h"

#include "base/check.h"
#include "base/errors.h"
#include "search/dictionary.h"
#include "search/forms.h"
#include "search/mapped.h"
#include "search/words.h"

#include <stdlib.h>

#define END_OF_DOCUMENT UINT32_MAX

struct inverter {
    struct forms *forms; /* NULL: no stems are indexed */
    struct dictionary dictionary;
    struct buf stems; /* ids in the dictionary, 4 bytes each */
    /* Documents are numbered from 1, since the dictionary was empty. */
    uint32_t flushed_number;
    uint32_t last_number;
    /* The terms that have occurred since the last flush. */
    struct dictionary_key *keys;
    size_t key_count;
    size_t key_capacity;
    /* For each document the slots of its terms, and END_OF_DOCUMENT. */
    uint32_t *postings;
    size_t posting_count;
    size_t posting_capacity;
    struct buf text;
    struct buf stem;
    int error;
};

/* ---- documents ---- */

static void push_posting(struct inverter *inverter, uint32_t slot)
{
    if (MAPPED_RESERVE(&inverter->postings, inverter->posting_count, &inverter->posting_capacity) !=
        0) {
        inverter->error = ERR_NOMEM;
        return;
    }
    inverter->postings[inverter->posting_count++] = slot;
}

static void post(struct inverter *inverter, uint32_t id)
{
    struct dictionary_entry *entry = &inverter->dictionary.entries[id];
    if (entry->last_number <= inverter->flushed_number) {
        if (MAPPED_RESERVE(&inverter->keys, inverter->key_count, &inverter->key_capacity) != 0) {
            inverter->error = ERR_NOMEM;
            return;
        }
        entry->slot = (uint32_t)inverter->key_count;
        inverter->keys[inverter->key_count++] =
            (struct dictionary_key){entry->head, id, entry->slot};
    }
    if (entry->last_number != inverter->last_number) {
        entry->last_number = inverter->last_number;
        push_posting(inverter, entry->slot);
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
    buf_append_u32(&inverter->stems, id);
}

static void post_stems(struct inverter *inverter, uint32_t id, struct bytes word)
{
    struct dictionary_entry *entry = &inverter->dictionary.entries[id];
    if (!entry->is_stemmed) {
        const size_t offset = inverter->stems.size;
        if (forms_walk_word(inverter->forms, word, keep_stem, inverter) != 0 ||
            buf_failed(&inverter->stems)) {
            inverter->error = ERR_NOMEM;
            return;
        }
        entry = &inverter->dictionary.entries[id];
        entry->is_stemmed = true;
        entry->stems_offset = (uint32_t)offset;
        entry->stem_count = (uint8_t)((inverter->stems.size - offset) / sizeof(uint32_t));
    }
    for (size_t i = 0; i < entry->stem_count; i++) {
        post(inverter, load_u32(inverter->stems.data + entry->stems_offset + i * sizeof(uint32_t)));
    }
}

/* Terms that are looked up together. */
struct group {
    bool are_posted;
    size_t count;
    struct bytes terms[DICTIONARY_GROUP_MAX];
    bool has_stems[DICTIONARY_GROUP_MAX];
};

static void post_group(struct inverter *inverter, struct group *group)
{
    uint32_t ids[DICTIONARY_GROUP_MAX];
    if (dictionary_add(&inverter->dictionary, group->terms, group->count, ids) != 0) {
        inverter->error = ERR_NOMEM;
    }
    for (size_t i = 0; i < group->count && inverter->error == 0; i++) {
        if (group->are_posted) {
            post(inverter, ids[i]);
        }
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
    group.count = 0;
    struct bytes word;
    for (struct bytes rest = buf_bytes(&inverter->text); words_next(&rest, &word);) {
        const size_t word_size = word.size;
        while (words_next_term(&word, &group.terms[group.count])) {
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
    inverter->last_number++;
    const bool is_spelled = words_fold_content(content, &inverter->text);
    *text_bytes += inverter->text.size;
    document_add_channel_term(&inverter->text, ordinal);
    document_add_author_term(&inverter->text, message_author_id(content->original));
    if (content->original->files_size > 0) {
        document_add_file_term(&inverter->text);
    }
    post_text(inverter, true, inverter->forms != NULL && is_spelled);
    if (inverter->forms != NULL && !is_spelled) {
        words_spell_content(content, &inverter->text);
        post_text(inverter, false, true);
    }
    push_posting(inverter, END_OF_DOCUMENT);
    return inverter->error;
}

uint32_t inverter_count(const struct inverter *inverter)
{
    return inverter->last_number - inverter->flushed_number;
}

bool inverter_is_full(const struct inverter *inverter)
{
    return inverter->dictionary.count >= INVERTER_TERMS_MAX ||
           inverter->posting_count >= INVERTER_POSTINGS_MAX || inverter->last_number == INT32_MAX;
}

/* ---- posting lists ---- */

/* Fills `documents` with the lists, in the order of the keys, and `ends` with where each ends. */
static void invert(const struct inverter *inverter, uint32_t *ends, uint32_t *documents)
{
    for (size_t i = 0; i < inverter->posting_count; i++) {
        if (inverter->postings[i] != END_OF_DOCUMENT) {
            ends[inverter->postings[i]]++;
        }
    }
    uint32_t total = 0;
    for (size_t i = 0; i < inverter->key_count; i++) {
        const uint32_t count = ends[inverter->keys[i].slot];
        ends[inverter->keys[i].slot] = total;
        total += count;
    }
    uint32_t document = 0;
    for (size_t i = 0; i < inverter->posting_count; i++) {
        if (inverter->postings[i] == END_OF_DOCUMENT) {
            document++;
        } else {
            documents[ends[inverter->postings[i]]++] = document;
        }
    }
}

static int write_lists(struct inverter *inverter, struct postings_writer *out)
{
    const size_t bytes = (inverter->key_count + inverter->posting_count) * sizeof(uint32_t);
    uint32_t *ends = mapped_allocate(bytes);
    if (ends == NULL) {
        return ERR_NOMEM;
    }
    uint32_t *documents = ends + inverter->key_count;
    invert(inverter, ends, documents);
    uint32_t start = 0;
    int rc = 0;
    for (size_t i = 0; i < inverter->key_count && rc == 0; i++) {
        const struct dictionary_key *key = &inverter->keys[i];
        uint8_t memory[sizeof(key->head)];
        rc = postings_add(out, dictionary_term(&inverter->dictionary, key, memory),
                          documents + start, ends[key->slot] - start);
        start = ends[key->slot];
    }
    mapped_free(ends, bytes);
    return rc;
}

int inverter_flush(struct inverter *inverter, struct postings_writer *out)
{
    const bool is_full = inverter_is_full(inverter);
    int rc = dictionary_sort(&inverter->dictionary, inverter->keys, inverter->key_count);
    if (rc == 0) {
        rc = write_lists(inverter, out);
    }
    inverter->flushed_number = inverter->last_number;
    inverter->key_count = inverter->posting_count = 0;
    if (is_full) {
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
    mapped_free(inverter->keys, inverter->key_capacity * sizeof(*inverter->keys));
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
