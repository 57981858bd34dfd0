/* Turns a query into substrings of folded text. The word `tea` is " tea ", the prefix `tea*` is
 * " tea", and a phrase is " green tea ". A run may begin and end anywhere, so it gets no spaces. */
#include "search/query.h"

#include "base/errors.h"
#include "search/words.h"

#include <string.h>

/* Folded text has no quotes, so a term cannot end its string. */
static void add_term(struct query *query, struct bytes term, bool is_prefix)
{
    unsigned *count = is_prefix ? &query->prefix_count : &query->term_count;
    if (*count < (is_prefix ? QUERY_PREFIXES_MAX : QUERY_TERMS_MAX)) {
        ++*count;
        buf_append_byte(&query->expression, '"');
        buf_append(&query->expression, term.data, term.size);
        buf_append_text(&query->expression, is_prefix ? "\"* " : "\" ");
    }
}

static void add_terms(struct query *query, struct bytes word, bool is_prefix)
{
    bool is_run = words_is_run(word);
    struct bytes term;
    (void)words_next_term(&word, &term);
    /* A single character of a run is the beginning of a term. */
    add_term(query, term, is_run ? word.size == 0 : is_prefix);
    /* The last character of a longer run is covered by the term before. */
    while (words_next_term(&word, &term) && word.size > 0) {
        add_term(query, term, false);
    }
}

/* Adds folded words that must follow each other. */
static void add_pattern(struct query *query, struct bytes words, bool is_prefix)
{
    struct bytes word;
    bool has_word = words_next(&words, &word);
    if (!has_word) {
        return;
    }
    buf_append_text(&query->patterns, words_is_run(word) ? "" : " ");
    while (has_word) {
        const struct bytes current = word;
        has_word = words_next(&words, &word);
        add_terms(query, current, is_prefix && !has_word);
        buf_append(&query->patterns, current.data, current.size);
        buf_append_text(&query->patterns,
                        has_word || !(is_prefix || words_is_run(current)) ? " " : "");
    }
    buf_append_byte(&query->patterns, '\0');
}

/* Adds text outside quotes that has no `*`, or the text of a phrase. */
static int add_part(struct query *query, struct bytes text, bool is_phrase, bool has_star)
{
    struct buf folded = {0};
    bool is_prefix = words_fold(text, &folded) && has_star;
    int rc = buf_failed(&folded) ? ERR_NOMEM : 0;
    struct bytes words = rc == 0 ? buf_bytes(&folded) : (struct bytes){0};
    struct bytes word;
    if (is_phrase) {
        add_pattern(query, words, is_prefix);
    }
    while (!is_phrase && words_next(&words, &word)) {
        add_pattern(query, word, is_prefix && words.size == 1);
    }
    buf_finish(&folded);
    return rc;
}

int query_parse(struct query *query, struct bytes text)
{
    const char *data = text.data;
    int rc = 0;
    *query = (struct query){0};
    for (size_t at = 0; at < text.size && rc == 0;) {
        const char *close = data[at] == '"' ? memchr(data + at + 1, '"', text.size - at - 1) : NULL;
        if (close != NULL) {
            bool has_star = close[-1] == '*';
            size_t end = (size_t)(close - data);
            rc = add_part(query, (struct bytes){data + at + 1, end - at - 1 - has_star}, true,
                          has_star);
            at = end + 1;
            continue;
        }
        size_t end = at + 1;
        while (end < text.size && data[end] != '"' && data[end] != '*') {
            end++;
        }
        rc = add_part(query, (struct bytes){data + at, end - at}, false,
                      end < text.size && data[end] == '*');
        at = end;
    }
    return buf_failed(&query->patterns) || buf_failed(&query->expression) ? ERR_NOMEM : rc;
}

void query_finish(struct query *query)
{
    buf_finish(&query->patterns);
    buf_finish(&query->expression);
}

bool query_matches(const struct query *query, struct bytes folded)
{
    for (size_t at = 0; at < query->patterns.size;) {
        const char *pattern = (const char *)query->patterns.data + at;
        size_t size = strlen(pattern);
        if (folded.size < size || memmem(folded.data, folded.size, pattern, size) == NULL) {
            return false;
        }
        at += size + 1;
    }
    return true;
}
