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

/* (a and b) or (c and d) implies (a or c) and (b or d). The shorter side repeats its last clause,
 * so the limit keeps a term from being looked up often. */
void expression_join(struct buf *expression, size_t first, size_t second)
{
    enum { CLAUSES_MAX = 3 };
    if (buf_failed(expression)) {
        return;
    }
    SCOPED(buf) joined = {};
    const bool has_both = first < second && second < expression->size;
    struct bytes rest[2] = {};
    struct bytes clauses[2] = {};
    if (has_both) {
        rest[0] = (struct bytes){expression->data + first, second - first};
        rest[1] = (struct bytes){expression->data + second, expression->size - second};
    }
    for (size_t i = 0; i < CLAUSES_MAX && rest[0].size + rest[1].size > 0; i++) {
        (void)expression_add_clause(&joined);
        for (size_t side = 0; side < 2; side++) {
            (void)next_clause(&rest[side], &clauses[side]);
            buf_append(&joined, (const char *)clauses[side].data + 1, clauses[side].size - 1);
        }
    }
    buf_cut(expression, first);
    buf_append(expression, joined.data, joined.size);
    expression->failed |= buf_failed(&joined);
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
    if (segment.count % 64 != 0) {
        out->words[word_count - 1] >>= 64 - segment.count % 64; /* there may be no clause */
    }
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
