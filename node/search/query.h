/* A parsed query: patterns that must all occur in a message's folded text (words.h). Parsing cannot
 * fail for its syntax: what is not a pair of quotes or a `*` after a word separates words. */
#ifndef RAFTOGRAM_SEARCH_QUERY_H
#define RAFTOGRAM_SEARCH_QUERY_H

#include "base/buf.h"

/* Terms that are looked up in the index. The rest of a longer query is checked against the text. */
#define QUERY_TERMS_MAX 16
#define QUERY_PREFIXES_MAX 3

struct query {
    struct buf patterns;   /* each ends with a NUL; empty: the query has no words */
    struct buf expression; /* for FTS5: selects at least the messages that match */
    unsigned term_count;
    unsigned prefix_count;
};

/* Errors: ERR_NOMEM. Finish the query in every case. */
int query_parse(struct query *query, struct bytes text);
void query_finish(struct query *query);
bool query_matches(const struct query *query, struct bytes folded);

#endif
