/* Reads the tables of client ids. */
#include "store/ids/tables.h"

#include "base/errors.h"
#include "store/ids/catalog.h"

/* Errors: ERR_NOT_FOUND (the store has never had a table). */
static int read_catalog(struct store_read *read, struct id_catalog *out)
{
    struct bytes value;
    int rc = store_get(read->store, read->txn, ROW_RECENT, ID_CATALOG_KEY, &value);
    return rc == 0 ? id_catalog_open(value, out) : rc;
}

/* Finds the first block that ends at the position or after it, in any table. */
static int seek_block(struct store_read *read, const struct id_position *position,
                      struct id_block *out)
{
    MDB_cursor *cursor = NULL;
    const struct id_key wanted = id_key_of(position);
    MDB_val key = store_val(id_key_bytes(&wanted));
    MDB_val value = {0};
    struct bytes body;
    uint64_t hash;
    int rc = store_read_cursor(read, ROW_RECENT, &cursor);
    if (rc == 0) {
        rc = store_cursor_get(read->store, cursor, &key, &value, MDB_SET_RANGE);
    }
    if (rc == 0) {
        rc = row_open(ROW_IDS, store_bytes_of(key), store_bytes_of(value), &body, &hash);
    }
    return rc == 0 ? id_block_open(store_bytes_of(key), body, out) : rc;
}

static int find_in_table(struct store_read *read, const struct id_position *wanted,
                         uint64_t *newest)
{
    struct id_block block;
    int rc = seek_block(read, wanted, &block);
    if (rc != 0 || block.table != wanted->table) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    size_t index = id_block_search(&block, &wanted->entry);
    if (index == block.count) {
        return ERR_CORRUPT; /* a damaged page has misled the search */
    }
    const struct id_entry found = id_block_get(&block, index);
    if (found.channel_number == wanted->entry.channel_number && found.high == wanted->entry.high &&
        found.low == wanted->entry.low && found.sequence > *newest) {
        *newest = found.sequence;
    }
    return 0;
}

/* Damage to the catalog's key would hide all tables. That row is the first of its database. */
static int confirm_no_tables(struct store_read *read)
{
    struct id_block block;
    int rc = seek_block(read, &(struct id_position){0}, &block);
    return rc == 0 ? ERR_CORRUPT : rc == ERR_NOT_FOUND ? 0 : rc;
}

int id_tables_find(struct store_read *read, const struct store_client_id *wanted, uint64_t *newest)
{
    struct id_catalog catalog;
    int rc = read_catalog(read, &catalog);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? confirm_no_tables(read) : rc;
    }
    struct id_position position = {
        .entry = id_entry_of(wanted->channel_number, &wanted->digest, UINT64_MAX)};
    for (size_t i = 0; i < catalog.count && rc == 0; i++) {
        position.table = catalog.tables[i].number;
        rc = find_in_table(read, &position, newest);
    }
    return rc;
}

int id_tables_count(struct store_read *read, uint64_t *ids, uint64_t *rows)
{
    struct id_catalog catalog;
    int rc = read_catalog(read, &catalog);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    *ids = 0;
    *rows = rc == 0 ? catalog.blocks + 1 : 0;
    for (size_t i = 0; rc == 0 && i < catalog.count; i++) {
        *ids += catalog.tables[i].count;
    }
    return 0;
}

int id_tables_walk(struct store_read *read, struct store_id_place *place, uint64_t *rows_left,
                   store_id_fn each, void *context)
{
    while (*rows_left > 0) {
        const struct store_client_id *next = &place->next;
        const struct id_position position = {
            place->table, id_entry_of(next->channel_number, &next->digest, next->sequence)};
        struct id_block block;
        int rc = seek_block(read, &position, &block);
        if (rc != 0) {
            return rc;
        }
        for (size_t i = 0; i < block.count; i++) {
            const struct id_entry entry = id_block_get(&block, i);
            const struct store_client_id id = id_entry_client_id(&entry);
            each(context, &id);
        }
        const struct id_position end = id_block_end(&block);
        place->table = end.table;
        place->next = id_entry_client_id(&end.entry);
        *rows_left -= block.count < *rows_left ? block.count : *rows_left;
    }
    return 0;
}
