/* The list of the tables of client ids: the row of `recent` whose key is one 0 byte. Its body is
 * integers (fields.h): the last number, the count of blocks, and the three fields of each table. */
#ifndef RAFTOGRAM_STORE_IDS_CATALOG_H
#define RAFTOGRAM_STORE_IDS_CATALOG_H

#include "store/row.h"

#define ID_TABLES_MAX 96
#define ID_CATALOG_KEY ((struct bytes){"", 1})
#define ID_CATALOG_BYTES_MAX ((2 + 3 * ID_TABLES_MAX) * FIELDS_INTEGER_BYTES_MAX)

struct id_table {
    uint64_t number;
    uint64_t count;  /* of its ids */
    uint64_t target; /* the table that it is being merged into; 0: none */
};

/* Zeroed: that of a store without the row. */
struct id_catalog {
    uint64_t last_number; /* that a table was ever given */
    uint64_t blocks;
    size_t count;
    struct id_table tables[ID_TABLES_MAX]; /* by number */
};

/* `body` has ID_CATALOG_BYTES_MAX. Returns the size. */
size_t id_catalog_encode(const struct id_catalog *catalog, uint8_t *body);
/* Takes the row's value, with its checksum. Errors: ERR_CORRUPT (`out` is undefined). */
[[nodiscard]] int id_catalog_open(struct bytes value, struct id_catalog *out);
/* Returns NULL if there is no such table. */
struct id_table *id_catalog_find(struct id_catalog *catalog, uint64_t number);
/* Adds an empty table. There must be a free slot. */
struct id_table *id_catalog_add(struct id_catalog *catalog);
/* Returns whether a merge into the table is running. */
bool id_catalog_is_target(const struct id_catalog *catalog, uint64_t number);
/* Removes the empty tables, unless a merge is still to fill them. */
void id_catalog_prune(struct id_catalog *catalog);

#endif
