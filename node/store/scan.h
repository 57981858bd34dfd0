/* Reads the rows of a damaged data file without LMDB, which trusts every page. What cannot be
 * followed is passed over, so a damaged page costs only the rows below it. Nothing is verified
 * here: the caller compares the rows with their checksums, and their number with the totals. */
#ifndef RAFTOGRAM_STORE_SCAN_H
#define RAFTOGRAM_STORE_SCAN_H

#include "store/file_layout.h"
#include "store/row.h"

struct store_scan {
    struct bytes file; /* mapped */
    struct file_meta meta;
    struct file_tree trees[ROW_DATABASES];
    size_t tree_count; /* found in the file */
};

/* Takes a row, or an item with its key, as views that last until store_scan_close(). An error ends
 * the scan, which returns it. */
typedef int (*store_scan_fn)(void *context, struct bytes key, struct bytes value);

/* Errors: ERR_NOT_FOUND (no file, or an empty one), ERR_CORRUPT (a meta page is damaged),
 * ERR_VERSION (the databases are not those of the present format), ERR_IO, ERR_NOMEM. */
[[nodiscard]] int store_scan_open(struct store_scan *scan, const char *path);
void store_scan_close(struct store_scan *scan);
/* Calls `each` for the rows of a database, in their order. Among records, a key whose data is NULL
 * stands for a page or node that cannot be followed. Errors: ERR_NOMEM, those of `each`. */
[[nodiscard]] int store_scan_rows(const struct store_scan *scan, enum row_database database,
                                  store_scan_fn each, void *context);
/* Returns the part of a database's root page that holds its nodes, without the free space, where
 * outdated ones may lie. */
struct bytes store_scan_root_nodes(const struct store_scan *scan, enum row_database database);

#endif
