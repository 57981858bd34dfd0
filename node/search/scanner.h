/* Reads the index (documents.h): finds the documents that an expression selects. One thread at a
 * time. Errors: those of database.h. */
#ifndef RAFTOGRAM_SEARCH_SCANNER_H
#define RAFTOGRAM_SEARCH_SCANNER_H

#include "search/documents.h"

struct scanner;

struct scan {
    struct bytes expression; /* expression.h */
    /* Only documents of this time are reported. The callbacks may raise its lower end. */
    struct time_span span;
    /* An error of one ends the scan. Documents come roughly newest first. */
    int (*found)(struct scan *scan, const struct document *document);
    int (*enters_zone)(struct scan *scan);
    /* `span` covers the segment's documents. It may replace the expression, or skip the segment
     * with ERR_NOT_FOUND. */
    int (*enters_segment)(struct scan *scan, struct time_span span);
};

[[nodiscard]] int scanner_open(const char *dir, struct scanner **out);
/* Accepts NULL. */
void scanner_close(struct scanner *scanner);
/* Scans the index as of its last commit. */
[[nodiscard]] int scanner_run(struct scanner *scanner, struct scan *scan);

#endif
