/* What a search asks of the index: clauses that must all hold, each a list of terms of which one
 * must occur. As text, a clause begins with a line feed, and each term ends with a space. A term
 * that ends with `*` is a prefix. In place of terms, a clause may have alternatives, each of which
 * is a list of such clauses. Terms have none of the characters that separate them. */
#ifndef RAFTOGRAM_SEARCH_EXPRESSION_H
#define RAFTOGRAM_SEARCH_EXPRESSION_H

#include "search/postings.h"

#define EXPRESSION_CLAUSE '\n'
#define EXPRESSION_OR '\r'  /* between the alternatives of a clause */
#define EXPRESSION_AND '\t' /* between the clauses of an alternative */
#define EXPRESSION_PREFIX '*'

/* Returns the expression, with a new clause for the terms that are appended. */
static inline struct buf *expression_add_clause(struct buf *expression)
{
    buf_append_byte(expression, EXPRESSION_CLAUSE);
    return expression;
}

/* The clauses from `first` to `second`, and those from there to the end, are alternatives. Joins
 * them into one clause, or removes both if one is empty. Only the first may be a joined one. */
void expression_join(struct buf *expression, size_t first, size_t second);

/* A bit for each document of a segment. */
struct document_set {
    uint64_t words[SHARD_DOCUMENTS_MAX / 64];
};

struct expression_scratch {
    struct document_set terms;
    struct document_set alternative;
    struct document_set alternatives;
};

/* Sets the words of `out` that the segment needs to the documents that match.
 * Errors: ERR_NOT_FOUND (there is none), those of database.h. */
[[nodiscard]] int expression_match(struct bytes expression, struct postings_cursor *cursor,
                                   struct segment segment, struct expression_scratch *scratch,
                                   struct document_set *out);

#endif
