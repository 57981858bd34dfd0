/* Turns a query into substrings of folded text. The word `tea` is " tea ", the prefix `tea*` is
 * " tea", and a phrase is " green tea ". A run may begin and end anywhere, so it gets no spaces.
 *
 * A word that may be inflected is followed by its stems, each after a tab and with the number of
 * its language: " teas \t 0tea ". One of them may then occur among the stems of the text. */
#include "search/query.h"

#include "base/errors.h"
#include "search/expression.h"
#include "search/forms.h"
#include "search/words.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define KEY_BYTES_MAX (WORDS_TERM_BYTES_MAX + 3)
/* So many scans of a text cost about as much as reading and folding it. */
#define SCANS_PER_READ 16
#define ALTERNATIVE '\n'

static void add_term(struct query *query, struct bytes term, bool is_prefix)
{
    unsigned *count = is_prefix ? &query->prefix_count : &query->term_count;
    if (*count < (is_prefix ? QUERY_PREFIXES_MAX : QUERY_TERMS_MAX)) {
        ++*count;
        buf_append(expression_add_clause(&query->expression), term.data, term.size);
        if (is_prefix) {
            buf_append_byte(&query->expression, EXPRESSION_PREFIX);
        }
        buf_append_byte(&query->expression, ' ');
    }
}

static void add_terms(struct query *query, struct bytes word, bool is_prefix)
{
    bool is_run = words_is_run(word);
    struct bytes term = word;
    (void)words_next_term(&word, &term);
    /* A single character of a run is the beginning of a term. */
    add_term(query, term, is_run ? word.size == 0 : is_prefix);
    /* The last character of a longer run is covered by the term before. */
    while (words_next_term(&word, &term) && word.size > 0) {
        add_term(query, term, false);
    }
}

/* Returns 0 for a run, which is in no pair. */
static uint64_t hash_word(struct bytes word)
{
    uint8_t padded[WORDS_TERM_BYTES_MAX] = {0};
    const size_t size = MIN(word.size, sizeof(padded));
    memcpy(padded, word.data, size);
    return words_is_run(word) ? 0 : document_hash_word((struct bytes){padded, size});
}

static void add_pair(struct query *query, uint64_t first, uint64_t second)
{
    if (first != 0 && second != 0 && query->pair_count < QUERY_TERMS_MAX) {
        query->pair_count++;
        document_add_pair_term(expression_add_clause(&query->expression),
                               document_pair(first, second));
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
    for (uint64_t last_hash = 0; has_word;) {
        const struct bytes current = word;
        has_word = words_next(&words, &word);
        const uint64_t hash = is_prefix && !has_word ? 0 : hash_word(current);
        add_pair(query, last_hash, hash);
        last_hash = hash;
        add_terms(query, current, is_prefix && !has_word);
        buf_append(&query->patterns, current.data, current.size);
        buf_append_text(&query->patterns,
                        has_word || !(is_prefix || words_is_run(current)) ? " " : "");
    }
    buf_append_byte(&query->patterns, '\0');
}

/* Returns the stem as it stands in a pattern. */
static struct bytes key_of(const struct stem *stem, char key[static KEY_BYTES_MAX])
{
    key[0] = key[2 + stem->text.size] = ' ';
    key[1] = (char)('0' + stem->language);
    memcpy(key + 2, stem->text.data, stem->text.size);
    return (struct bytes){key, stem->text.size + 3};
}

static void append_key(void *out, const struct stem *stem)
{
    char key[KEY_BYTES_MAX];
    buf_append(out, key, key_of(stem, key).size);
}

static void add_stem(void *context, const struct stem *stem)
{
    struct query *query = context;
    buf_append_byte(&query->patterns, '\t');
    append_key(&query->patterns, stem);
    if (query->term_count < QUERY_TERMS_MAX) {
        buf_printf(&query->expression, "%.*s " DOCUMENT_STEM_MARK "%.*s ", (int)stem->text.size,
                   (const char *)stem->text.data, (int)stem->text.size,
                   (const char *)stem->text.data);
    }
}

/* Adds the only word of `text`, with its forms. */
static int add_forms(struct query *query, struct bytes text, struct bytes word)
{
    bool is_looked_up = query->term_count < QUERY_TERMS_MAX;
    struct bytes term;
    buf_printf(&query->patterns, " %.*s ", (int)word.size, (const char *)word.data);
    if (is_looked_up && words_next_term(&word, &term)) {
        buf_printf(expression_add_clause(&query->expression), "%.*s ", (int)term.size,
                   (const char *)term.data);
    }
    buf_reset(&query->spelled);
    words_spell(text, &query->spelled);
    int rc = forms_walk(query->forms, &query->spelled, add_stem, query);
    buf_append_byte(&query->patterns, '\0');
    query->term_count += is_looked_up;
    return rc;
}

/* Adds a term outside quotes, or the text between two quotes. Either is a phrase. */
static int add_part(struct query *query, struct bytes text, bool is_quoted, bool has_star)
{
    SCOPED(buf) signed_words = {};
    const size_t begin = query->patterns.size;
    buf_reset(&query->folded);
    bool is_prefix = words_fold_signed(text, &query->folded, &signed_words) && has_star;
    if (buf_failed(&query->folded) || buf_failed(&signed_words)) {
        return ERR_NOMEM;
    }
    struct bytes rest = buf_bytes(&query->folded);
    struct bytes word;
    int rc = 0;
    if (query->forms != NULL && !is_quoted && !is_prefix && words_next(&rest, &word) &&
        rest.size == 1 && !words_is_run(word)) {
        rc = add_forms(query, text, word);
    } else {
        add_pattern(query, buf_bytes(&query->folded), is_prefix);
    }
    for (rest = buf_bytes(&signed_words); words_next(&rest, &word);) {
        add_pattern(query, word, false);
    }
    if (query->patterns.size > begin) {
        buf_append_byte(&query->patterns, '\0');
    }
    return rc;
}

/* Writes every language's double quotes as ", and every kind of space as " ". Single quotes are
 * apostrophes too. web/search/search_query.js has the same list. */
static void simplify(struct bytes text, struct buf *out)
{
    static const char quotes[] = "“”„‟«»‹›「」『』｢｣《》〝〞〟＂";
    for (size_t at = 0, size; at < text.size; at += size) {
        const struct bytes rest = {(const char *)text.data + at, text.size - at};
        size = MAX(bytes_utf8_character(rest), 1);
        if (size > 1 && memmem(quotes, sizeof(quotes), rest.data, size) != NULL) {
            buf_append_byte(out, '"');
        } else if (words_begins_with_blank(rest)) {
            buf_append_byte(out, ' ');
        } else {
            buf_append(out, rest.data, size);
        }
    }
}

struct parser {
    struct query *query;
    bool follows_or;
    size_t first_clause; /* in the expression, of the last part and those that it is joined to */
};

static bool is_or(struct bytes term)
{
    return bytes_equal(term, bytes_of_text(" OR")) || bytes_equal(term, bytes_of_text("OR"));
}

/* As add_part(), or notes an OR. A part without words is nobody's neighbour. */
static int take_part(struct parser *parser, struct bytes text, bool is_quoted, bool has_star)
{
    struct query *query = parser->query;
    if (!is_quoted && !has_star && is_or(text) && query->patterns.size > 0) {
        parser->follows_or = true;
        return 0;
    }
    const size_t begin = query->patterns.size;
    const size_t clause = query->expression.size;
    if (parser->follows_or) {
        buf_append_byte(&query->patterns, ALTERNATIVE);
    }
    const int rc = add_part(query, text, is_quoted, has_star);
    if (rc != 0 || buf_failed(&query->patterns)) {
        return ERR_NOMEM;
    }
    if (query->patterns.size == begin + parser->follows_or) {
        buf_cut(&query->patterns, begin);
    } else if (parser->follows_or) {
        expression_join(&query->expression, parser->first_clause, clause);
        parser->follows_or = false;
    } else {
        parser->first_clause = clause;
    }
    return 0;
}

static int add_parts(struct query *query, struct bytes text)
{
    struct parser parser = {.query = query};
    const char *data = text.data;
    int rc = 0;
    for (size_t at = 0; at < text.size && rc == 0;) {
        const char *close = data[at] == '"' ? memchr(data + at + 1, '"', text.size - at - 1) : NULL;
        if (close != NULL) {
            size_t end = (size_t)(close - data);
            while (data[end - 1] == ' ') { /* French has spaces within its quotes */
                end--;
            }
            const bool has_star = data[end - 1] == '*';
            rc = take_part(&parser, (struct bytes){data + at + 1, end - at - 1 - has_star}, true,
                           has_star);
            at = (size_t)(close - data) + 1;
            continue;
        }
        size_t end = at + 1;
        while (end < text.size && data[end] != '"' && data[end] != '*' && data[end] != ' ') {
            end++;
        }
        rc = take_part(&parser, (struct bytes){data + at, end - at}, false,
                       end < text.size && data[end] == '*');
        at = end;
    }
    return rc == 0 && parser.follows_or ? add_part(query, bytes_of_text("OR"), false, false) : rc;
}

int query_parse(struct query *query, struct bytes text, struct bytes languages)
{
    SCOPED(buf) simple = {};
    *query = (struct query){0};
    simplify(text, &simple);
    int rc = languages.size > 0 ? forms_create(languages, &query->forms) : 0;
    if (rc == 0) {
        rc = buf_failed(&simple) ? ERR_NOMEM : add_parts(query, buf_bytes(&simple));
    }
    return buf_failed(&query->patterns) || buf_failed(&query->expression) ? ERR_NOMEM : rc;
}

void query_finish(struct query *query)
{
    buf_finish(&query->patterns);
    buf_finish(&query->expression);
    forms_destroy(query->forms);
    buf_finish(&query->folded);
    buf_finish(&query->spelled);
    buf_finish(&query->stems);
}

/* ---- checking a message ---- */

static bool contains(const struct buf *text, struct bytes part)
{
    return text->size >= part.size && memmem(text->data, text->size, part.data, part.size) != NULL;
}

static int list_stems(struct query *query, const struct content *content)
{
    buf_reset(&query->stems);
    words_spell_content(content, &query->spelled);
    int rc = forms_walk(query->forms, &query->spelled, append_key, &query->stems);
    return buf_failed(&query->stems) ? ERR_NOMEM : rc;
}

/* One message, while a query's parts are sought in it. */
struct checking {
    struct query *query;
    const struct content *content;
    size_t at; /* of the next pattern */
    bool has_stems;
    size_t cost_bytes;
};

/* Errors: ERR_NOT_FOUND, ERR_NOMEM. */
static int find_pattern(struct checking *checking, const char *pattern)
{
    struct query *query = checking->query;
    size_t size = strcspn(pattern, "\t");
    bool is_found = contains(&query->folded, (struct bytes){pattern, size});
    while (!is_found && pattern[size] != '\0') {
        if (!checking->has_stems && list_stems(query, checking->content) != 0) {
            return ERR_NOMEM;
        }
        checking->cost_bytes += checking->has_stems ? 0 : query->stems.size;
        checking->has_stems = true;
        pattern += size + 1;
        size = strcspn(pattern, "\t");
        is_found = contains(&query->stems, (struct bytes){pattern, size});
    }
    return is_found ? 0 : ERR_NOT_FOUND;
}

static bool is_at_alternative(const struct checking *checking)
{
    const struct buf *patterns = &checking->query->patterns;
    return checking->at < patterns->size && patterns->data[checking->at] == ALTERNATIVE;
}

/* Only steps over it if `is_skipped`.
 * Errors: ERR_NOT_FOUND (one of its patterns does not occur), ERR_NOMEM. */
static int find_next_part(struct checking *checking, bool is_skipped)
{
    const char *patterns = (const char *)checking->query->patterns.data;
    int rc = 0;
    checking->at += is_at_alternative(checking);
    while (patterns[checking->at] != '\0') {
        rc = rc == 0 && !is_skipped ? find_pattern(checking, patterns + checking->at) : rc;
        checking->at += strlen(patterns + checking->at) + 1;
    }
    checking->at++;
    return rc;
}

/* The reader of the text has paid for its bytes, but a ligature folds to 11 times as many. */
static struct checking begin_checking(struct query *query, const struct content *content)
{
    words_fold_content(content, &query->folded);
    const size_t paid_bytes = MIN(content_text(content).size, query->folded.size);
    return (struct checking){
        .query = query, .content = content, .cost_bytes = query->folded.size - paid_bytes};
}

int query_check(struct query *query, const struct content *content, size_t *cost_bytes)
{
    struct checking checking = begin_checking(query, content);
    int rc = buf_failed(&query->folded) ? ERR_NOMEM : 0;
    while (rc == 0 && checking.at < query->patterns.size) {
        rc = find_next_part(&checking, false);
        while (rc != ERR_NOMEM && is_at_alternative(&checking)) {
            checking.cost_bytes += rc != 0 ? query->folded.size / SCANS_PER_READ : 0;
            rc = find_next_part(&checking, rc == 0);
        }
    }
    *cost_bytes += checking.cost_bytes;
    return rc;
}

int query_check_absent(struct query *query, const struct content *content, size_t *cost_bytes)
{
    if (query->patterns.size == 0) {
        return 0;
    }
    struct checking checking = begin_checking(query, content);
    int rc = buf_failed(&query->folded) ? ERR_NOMEM : ERR_NOT_FOUND;
    while (rc == ERR_NOT_FOUND && checking.at < query->patterns.size) {
        rc = find_next_part(&checking, false);
        checking.cost_bytes += query->folded.size / SCANS_PER_READ;
    }
    *cost_bytes += checking.cost_bytes;
    return rc == 0 ? ERR_NOT_FOUND : rc == ERR_NOT_FOUND ? 0 : rc;
}

struct listing {
    const struct query *query;
    size_t max_bytes;
    struct buf *out;
};

static void list_form(void *context, const struct stem *stem)
{
    const struct listing *listing = context;
    struct buf *out = listing->out;
    char key[1 + KEY_BYTES_MAX] = {'\t'};
    const struct bytes wanted = {key, 1 + key_of(stem, key + 1).size};
    if (out->size >= listing->max_bytes || !contains(&listing->query->patterns, wanted)) {
        return;
    }
    char text[KEY_BYTES_MAX + 1];
    snprintf(text, sizeof(text), " %.*s \t", (int)stem->folded.size,
             (const char *)stem->folded.data);
    bool is_in_query = contains(&listing->query->patterns, bytes_of_text(text));
    snprintf(text, sizeof(text), " %.*s ", (int)stem->word.size, (const char *)stem->word.data);
    if (!is_in_query && !contains(out, bytes_of_text(text))) {
        buf_append_text(out, text + (out->size > 0));
    }
}

int query_list_forms(struct query *query, const struct content *content, size_t max_bytes,
                     struct buf *out, size_t *cost_bytes)
{
    if (query->forms == NULL || query->patterns.size == 0) {
        return 0;
    }
    struct listing listing = {query, max_bytes, out};
    words_spell_content(content, &query->spelled);
    *cost_bytes += query->spelled.size;
    int rc = forms_walk(query->forms, &query->spelled, list_form, &listing);
    return buf_failed(out) ? ERR_NOMEM : rc;
}
