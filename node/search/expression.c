/* Evaluates an expression on bitmaps, a clause at a time. */
#include "search/expression.h"

#include "base/errors.h"
#include "search/words.h"

static bool next_clause(struct bytes *rest, struct bytes *clause)
{
    if (rest->size == 0) {
        return false;
    }
    const char *start = rest->data;
    const char *end = memchr(start + 1, EXPRESSION_CLAUSE, rest->size - 1);
    *clause = (struct bytes){start, end != NULL ? (size_t)(end - start) : rest->size};
    *rest = (struct bytes){start + clause->size, rest->size - clause->size};
    return true;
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

int expression_match(struct bytes expression, struct postings_cursor *cursor,
                     struct segment segment, struct document_set *scratch, struct document_set *out)
{
    const size_t word_count = (segment.count + 63) / 64;
    memset(out->words, 0xff, word_count * sizeof(uint64_t));
    for (struct bytes clause; next_clause(&expression, &clause);) {
        memset(scratch->words, 0, word_count * sizeof(uint64_t));
        struct bytes term;
        for (bool is_prefix = false; next_term(&clause, &term, &is_prefix);) {
            const int rc = mark_term(cursor, segment, term, is_prefix, scratch);
            if (rc != 0) {
                return rc;
            }
        }
        uint64_t any = 0;
        for (size_t i = 0; i < word_count; i++) {
            any |= out->words[i] &= scratch->words[i];
        }
        if (any == 0) {
            return ERR_NOT_FOUND;
        }
    }
    return 0;
}
