/* Reads a list a page at a time, and prints it as a table or as JSON.
 *
 *     SCOPED(pager) pager = {.cluster = cluster, .call = {.method = "ListKeys", .request = ...}};
 *     while (pager_next(&pager)) { ... pager.page ... }
 *     return pager.code;
 *
 * The items are the first repeated field of the response, and an item's id is its first field. The
 * pager follows next_page_token with page_token, or else has_more with after_*. It writes that
 * field and `limit` into the request, which must therefore not be const. If the first repeated
 * field is not the list, as in GetMailStatus, use only pager_next(), and no limit. */
#ifndef RAFTOGRAM_CTL_PAGER_H
#define RAFTOGRAM_CTL_PAGER_H

#include "cli/arguments.h"
#include "cli/output.h"
#include "client/cluster.h"

struct pager {
    struct cluster *cluster;
    struct cluster_call call;
    uint64_t limit;             /* of items; 0: all */
    bool has_default_page_size; /* the request's limit is left alone */

    /* These are only for printing. */
    bool is_json;
    bool is_printed_at_end; /* so a failure prints nothing, and all rows have the same widths */
    bool omits_empty_table;
    struct table table;
    void (*add_row)(struct table *table, const void *item);

    /* The caller only reads these. */
    int code;           /* the exit code of a failed call */
    void *page;         /* the latest response, also after the last one */
    uint64_t count;     /* of the items in all pages so far */
    bool has_more;      /* after the latest page */
    const char *cursor; /* of the next page; a view into `page` */

    bool has_started;
    bool has_opened_json;
    size_t next_item;
    struct buf json;
};

void pager_finish(struct pager *pager);

/* Returns the limit that -limit and -all ask for. */
uint64_t pager_limit(const struct arguments *arguments, uint64_t default_limit);

/* Replaces the page with the next one. Returns false at the end or the limit, after a failure, and
 * after a refusal that the call allows. */
[[nodiscard]] bool pager_next(struct pager *pager);
/* Returns the next item, which lives as long as its page; NULL where pager_next() is false. */
[[nodiscard]] void *pager_next_item(struct pager *pager);
/* Reads on to the item with this id. Returns NULL if there is none, or after a failure. */
[[nodiscard]] void *pager_find(struct pager *pager, const char *id);
/* Hands the page over to the caller, who must keep it for as long as the pager reads on. */
[[nodiscard]] void *pager_take_page(struct pager *pager);

/* Prints all pages as one table, or as one JSON object in the form of a response. Returns `code`.
 */
[[nodiscard]] int pager_print(struct pager *pager);
/* The steps of pager_print(), for a caller that also looks at the pages. `more_json` is further
 * members of the object, and begins with a comma unless it is empty. */
void pager_print_page(struct pager *pager);
[[nodiscard]] int pager_print_end(struct pager *pager, const char *more_json);

#endif
