/* A walk over all client ids, in steps between which commits go on. A row may move from `recent` to
 * `ids` meanwhile, and never back. So `recent` comes first: a row that is gone when the walk comes
 * to its place is in `ids` before the walk begins there. Tables exchange no ids with either. */
#include "store/lmdb_internal.h"

#include "base/errors.h"
#include "store/ids/tables.h"

#include <string.h>

uint64_t store_count_client_ids(struct store_read *read)
{
    uint64_t count = 0;
    uint64_t table_rows = 0;
    (void)id_tables_count(read, &count, &table_rows); /* the walk meets any damage again */
    for (int i = 0; i < 2; i++) {
        MDB_stat stat;
        unsigned database = read->store->databases[i == 0 ? ROW_RECENT : ROW_IDS];
        if (mdb_stat(read->txn, database, &stat) == 0) {
            count += stat.ms_entries;
        }
    }
    return count > table_rows ? count - table_rows : 0;
}

struct id_walk {
    struct store_id_place *place;
    uint64_t rows_left;
    store_id_fn each;
    void *context;
};

/* Takes the id of a key that was checked. */
static int take(struct id_walk *walk, struct bytes key)
{
    struct store_client_id id;
    int rc = row_id_decode(key, &id);
    if (rc == 0) {
        walk->each(walk->context, &id);
        walk->rows_left--;
        walk->place->next = id;
        walk->place->next.sequence++; /* the key after it */
    }
    return rc;
}

static int walk_recent(struct store_read *read, struct id_walk *walk)
{
    MDB_cursor *cursor;
    int rc = store_read_cursor(read, ROW_RECENT, &cursor);
    struct row_key first = row_id_key(&walk->place->next);
    MDB_val key = store_val(row_key_bytes(&first));
    MDB_val value = {0};
    if (rc == 0) {
        rc = store_cursor_get(read->store, cursor, &key, &value, MDB_SET_RANGE);
    }
    while (rc == 0 && walk->rows_left > 0) {
        struct bytes body;
        uint64_t hash;
        rc = row_open(ROW_IDS, store_bytes_of(key), store_bytes_of(value), &body, &hash);
        if (rc == 0) {
            rc = take(walk, store_bytes_of(key));
        }
        if (rc == 0) {
            rc = store_cursor_get(read->store, cursor, &key, &value, MDB_NEXT);
        }
    }
    return rc;
}

/* Finds the first item at the walk's place or after it, in its channel or a later one. */
static int seek_item(struct store_read *read, const struct id_walk *walk, MDB_cursor *cursor,
                     MDB_val *key, MDB_val *value)
{
    struct row_key first = row_id_key(&walk->place->next);
    size_t key_size = first.size - ROW_ID_BYTES;
    uint8_t item[ROW_ID_BYTES + ROW_CHECKSUM_BYTES] = {0};
    memcpy(item, first.data + key_size, ROW_ID_BYTES);
    *key = (MDB_val){.mv_size = key_size, .mv_data = first.data};
    *value = (MDB_val){.mv_size = sizeof(item), .mv_data = item};
    int rc = store_cursor_get(read->store, cursor, key, value, MDB_GET_BOTH_RANGE);
    if (rc == 0) {
        /* LMDB leaves the key as it was given. */
        return store_cursor_get(read->store, cursor, key, value, MDB_GET_CURRENT);
    }
    if (rc == ERR_NOT_FOUND) {
        struct row_key next = row_number_key(walk->place->next.channel_number + 1);
        *key = store_val(row_key_bytes(&next));
        rc = store_cursor_get(read->store, cursor, key, value, MDB_SET_RANGE);
    }
    return rc;
}

static int walk_settled(struct store_read *read, struct id_walk *walk)
{
    MDB_cursor *cursor;
    MDB_val key = {0}, value = {0};
    int rc = store_read_cursor(read, ROW_IDS, &cursor);
    if (rc == 0) {
        rc = seek_item(read, walk, cursor, &key, &value);
    }
    while (rc == 0 && walk->rows_left > 0) {
        struct row_key row;
        uint64_t hash;
        rc = row_item_open(ROW_IDS, store_bytes_of(key), store_bytes_of(value), &row, &hash);
        if (rc == 0) {
            rc = take(walk, row_key_bytes(&row));
        }
        if (rc == 0) {
            rc = store_cursor_get(read->store, cursor, &key, &value, MDB_NEXT);
        }
    }
    return rc;
}

int store_walk_client_ids(struct store_read *read, struct store_id_place *place, uint64_t rows_max,
                          store_id_fn each, void *context, bool *is_done)
{
    struct id_walk walk = {.place = place, .rows_left = rows_max, .each = each, .context = context};
    int rc = 0;
    *is_done = false;
    if (!place->has_passed_tables) {
        rc = id_tables_walk(read, place, &walk.rows_left, each, context);
        if (rc != ERR_NOT_FOUND) {
            return rc;
        }
        *place = (struct store_id_place){.has_passed_tables = true, .next.channel_number = 1};
    }
    if (!place->has_passed_recent) {
        rc = walk_recent(read, &walk);
        if (rc != ERR_NOT_FOUND) {
            return rc;
        }
        *place = (struct store_id_place){.has_passed_tables = true, .has_passed_recent = true};
    }
    if (walk.rows_left == 0) {
        return 0;
    }
    rc = walk_settled(read, &walk);
    if (rc == ERR_NOT_FOUND) {
        *is_done = true;
        store_release_pages(read->store);
        rc = 0;
    }
    return rc;
}
