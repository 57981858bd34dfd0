/* A parsed query: patterns that must all occur in a message's folded text (words.h). Parsing cannot
 * fail for its syntax: what is not a pair of quotes or a `*` after a word separates words. An `OR`
 * between two terms or phrases makes them alternatives; anywhere else it is a word. */
#ifndef RAFTOGRAM_SEARCH_QUERY_H
#define RAFTOGRAM_SEARCH_QUERY_H

#include "base/buf.h"
#include "chat/messages/content.h"

/* Terms that are looked up in the index. The rest of a longer query is checked against the text. */
#define QUERY_TERMS_MAX 16
#define QUERY_PREFIXES_MAX 3

struct query {
    /* Each ends with a NUL, and those of one term or phrase with another. An alternative to the one
     * before begins with a line feed. Empty: it has no words. */
    struct buf patterns;
    struct buf expression; /* expression.h: selects at least the messages that match */
    unsigned term_count;
    unsigned prefix_count;
    unsigned pair_count;
    struct forms *forms; /* NULL: words match only as they are */
    struct buf folded;   /* these three are scratch space */
    struct buf spelled;
    struct buf stems;
};

/* Single words also match their forms in `languages` (forms.h), which may be empty.
 * Errors: ERR_NOMEM. Finish the query in every case. */
[[nodiscard]] int query_parse(struct query *query, struct bytes text, struct bytes languages);
void query_finish(struct query *query);
/* Adds to `*cost_bytes` what the text grows by when it is folded, and the stems that it finds.
 * Errors: ERR_NOT_FOUND (the content does not match), ERR_NOMEM. */
[[nodiscard]] int query_check(struct query *query, const struct content *content,
                              size_t *cost_bytes);
/* The opposite, for a query of exclusions: no term or phrase may occur. Each one that is sought
 * adds to `*cost_bytes`. Errors: ERR_NOT_FOUND (one occurs), ERR_NOMEM. */
[[nodiscard]] int query_check_absent(struct query *query, const struct content *content,
                                     size_t *cost_bytes);
/* Adds the content's other forms of the query's words to `out`, each once and between spaces, while
 * that has fewer than `max_bytes`. Adds the size of the words to `*cost_bytes`. Errors: ERR_NOMEM.
 */
[[nodiscard]] int query_list_forms(struct query *query, const struct content *content,
                                   size_t max_bytes, struct buf *out, size_t *cost_bytes);

#endif
