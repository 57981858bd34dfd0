/* Evaluates an expression on bitmaps, a clause at a time. */
#include "search/expression.h"

#include "base/errors.h"
#include "search/words.h"

/* One expression in one segment. */
struct matching {
    struct postings_cursor *cursor;
    struct segment segment;
    size_t word_count;
    struct expression_scratch *scratch;
};

/* Takes what precedes the next separator but a leading one. */
static bool next_part(struct bytes *rest, char separator, struct bytes *part)
{
    if (rest->size == 0) {
        return false;
    }
    const char *start = rest->data;
    const char *end = memchr(start + 1, separator, rest->size - 1);
    *part = (struct bytes){start, end != NULL ? (size_t)(end - start) : rest->size};
    *rest = (struct bytes){start + part->size, rest->size - part->size};
    return true;
}

void expression_join(struct buf *expression, size_t first, size_t second)
{
    if (buf_failed(expression)) {
        return;
    }
    if (first == second || second == expression->size) {
        buf_cut(expression, first);
        return;
    }
    for (size_t at = first + 1; at < expression->size; at++) {
        if (expression->data[at] == EXPRESSION_CLAUSE) {
            expression->data[at] = at == second ? EXPRESSION_OR : EXPRESSION_AND;
        }
    }
}

static bool next_term(struct bytes *clause, struct bytes *term, bool *is_prefix)
{
    if (!words_next(clause, term)) {
        return false;
    }
    *is_prefix = ((const char *)term->data)[term->size - 1] == EXPRESSION_PREFIX;
    term->size -= *is_prefix;
    return true;
}

static int mark_term(struct postings_cursor *cursor, struct segment segment, struct bytes term,
                     bool is_prefix, struct document_set *set)
{
    int rc = postings_seek(cursor, segment, term);
    while (rc == 0 && bytes_has_prefix(postings_term_bytes(&cursor->term), term) &&
           (is_prefix || cursor->term.size == term.size)) {
        rc = postings_mark(cursor, (uint8_t *)set->words);
        if (rc == 0) {
            rc = is_prefix ? postings_next(cursor) : ERR_NOT_FOUND;
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Removes the documents that have none of the terms. Errors: also ERR_NOT_FOUND (none is left). */
static int keep_terms(const struct matching *matching, struct bytes terms, struct document_set *set)
{
    struct document_set *marked = &matching->scratch->terms;
    const size_t word_count = matching->word_count;
    memset(marked->words, 0, word_count * sizeof(uint64_t));
    struct bytes term;
    for (bool is_prefix = false; next_term(&terms, &term, &is_prefix);) {
        const int rc = mark_term(matching->cursor, matching->segment, term, is_prefix, marked);
        if (rc != 0) {
            return rc;
        }
    }
    uint64_t any = 0;
    for (size_t i = 0; i < word_count; i++) {
        any |= set->words[i] &= marked->words[i];
    }
    return any != 0 ? 0 : ERR_NOT_FOUND;
}

/* As keep_terms(), for a clause that has alternatives. */
static int keep_alternatives(const struct matching *matching, struct bytes clause,
                             struct document_set *set)
{
    struct document_set *one = &matching->scratch->alternative;
    struct document_set *all = &matching->scratch->alternatives;
    const size_t word_count = matching->word_count;
    bool has_any = false;
    memset(all->words, 0, word_count * sizeof(uint64_t));
    for (struct bytes alternative; next_part(&clause, EXPRESSION_OR, &alternative);) {
        int rc = 0;
        memcpy(one->words, set->words, word_count * sizeof(uint64_t));
        for (struct bytes terms; rc == 0 && next_part(&alternative, EXPRESSION_AND, &terms);) {
            rc = keep_terms(matching, terms, one);
        }
        if (rc != 0 && rc != ERR_NOT_FOUND) {
            return rc;
        }
        for (size_t i = 0; rc == 0 && i < word_count; i++) {
            all->words[i] |= one->words[i];
        }
        has_any |= rc == 0;
    }
    memcpy(set->words, all->words, word_count * sizeof(uint64_t));
    return has_any ? 0 : ERR_NOT_FOUND;
}

int expression_match(struct bytes expression, struct postings_cursor *cursor,
                     struct segment segment, struct expression_scratch *scratch,
                     struct document_set *out)
{
    const struct matching matching = {cursor, segment, (segment.count + 63) / 64, scratch};
    memset(out->words, 0xff, matching.word_count * sizeof(uint64_t));
    if (segment.count % 64 != 0) {
        out->words[matching.word_count - 1] >>=
            64 - segment.count % 64; /* there may be no clause */
    }
    int rc = 0;
    for (struct bytes clause; rc == 0 && next_part(&expression, EXPRESSION_CLAUSE, &clause);) {
        rc = memchr(clause.data, EXPRESSION_OR, clause.size) != NULL
                 ? keep_alternatives(&matching, clause, out)
                 : keep_terms(&matching, clause, out);
    }
    return rc;
}
