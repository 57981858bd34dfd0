/* Write transactions, and rows that come and go in them: each is accounted for in the totals of the
 * meta row. */
#include "store/lmdb_internal.h"

#include "base/check.h"
#include "base/errors.h"

#include <errno.h>
#include <string.h>

int store_writer_begin(struct store_writer *writer, struct lmdb_store *store)
{
    *writer = (struct store_writer){.store = store,
                                    .state = store->state,
                                    .scrub = store->scrub,
                                    .recent_position = store->recent_position,
                                    .sweep = store->sweep};
    return store_error_of(mdb_txn_begin(store->env, NULL, 0, &writer->txn));
}

/* Tells a full disk from an I/O error. LMDB returns EIO for a short write too, which is how a
 * disk that becomes full shows itself: then no call has failed, and errno is unchanged. */
static int commit_txn(MDB_txn *txn)
{
    errno = 0;
    int rc = mdb_txn_commit(txn);
    return rc == EIO && errno == 0 ? ERR_NO_SPACE : store_error_of(rc);
}

int store_writer_end(struct store_writer *writer, int rc)
{
    if (rc != 0) {
        mdb_txn_abort(writer->txn);
        return rc;
    }
    rc = commit_txn(writer->txn);
    if (rc != 0) {
        return rc;
    }
    struct lmdb_store *store = writer->store;
    store->state = writer->state;
    store->scrub = writer->scrub;
    store->recent_position = writer->recent_position;
    store->sweep = writer->sweep;
    return 0;
}

void store_account(struct store_writer *writer, enum row_database database, struct bytes key,
                   const uint8_t *item, int rows, uint64_t hash)
{
    struct store_totals *totals = &writer->state.totals[database];
    totals->rows += (uint64_t)(int64_t)rows;
    totals->hash += rows > 0 ? hash : 0 - hash;
    store_scrub_account(&writer->scrub, database, key, item, rows, hash);
}

int store_writer_cursor(struct store_writer *writer, enum row_database database, MDB_cursor **out)
{
    return store_error_of(mdb_cursor_open(writer->txn, writer->store->databases[database], out));
}

/* A page that this transaction has written may lie outside the map. A page inside may be damaged,
 * and its views must end inside too. */
bool store_is_sane(const struct store_writer *writer, const MDB_val *value)
{
    uintptr_t at = (uintptr_t)value->mv_data;
    const struct store_mapping *map = &writer->store->guard.map;
    return at < map->begin || at >= map->end || store_map_holds(writer->store, value);
}

int store_reserve(MDB_cursor *cursor, struct bytes key, size_t size, unsigned flags, uint8_t **out)
{
    MDB_val mdb_key = store_val(key);
    MDB_val value = {.mv_size = size};
    int rc = store_error_of(mdb_cursor_put(cursor, &mdb_key, &value, flags | MDB_RESERVE));
    if (rc == 0) {
        *out = value.mv_data;
    }
    return rc;
}

/* A client id keeps its checksum when it moves from `recent` to `ids`. */
static enum row_database sealed_as(enum row_database database)
{
    return database == ROW_RECENT ? ROW_IDS : database;
}

int store_discount_row(struct store_writer *writer, MDB_cursor *cursor, enum row_database database,
                       struct bytes key, struct bytes *body)
{
    MDB_val mdb_key = store_val(key);
    MDB_val value = {0};
    uint64_t hash;
    int rc = store_error_of(mdb_cursor_get(cursor, &mdb_key, &value, MDB_SET));
    if (rc == 0 && !store_is_sane(writer, &value)) {
        rc = ERR_CORRUPT;
    }
    if (rc == 0) {
        rc = row_open(sealed_as(database), key, store_bytes_of(value), body, &hash);
    }
    if (rc == 0) {
        store_account(writer, database, key, NULL, -1, hash);
    }
    return rc;
}

int store_put_row(struct store_writer *writer, MDB_cursor *cursor, enum row_database database,
                  struct bytes key, struct bytes body, unsigned flags)
{
    CHECK(key.size > 0);
    CHECK(key.size <= ROW_KEY_BYTES_MAX);
    size_t size = ROW_CHECKSUM_BYTES + body.size;
    uint8_t *value;
    int rc = store_reserve(cursor, key, size, flags, &value);
    if (rc != 0) {
        return rc;
    }
    if (body.size != 0) {
        memcpy(value + ROW_CHECKSUM_BYTES, body.data, body.size);
    }
    store_account(writer, database, key, NULL, 1, row_seal(sealed_as(database), key, value, size));
    return 0;
}

int store_put_item(struct store_writer *writer, MDB_cursor *cursor, enum row_database database,
                   const struct row_key *key, unsigned flags)
{
    uint8_t item[ROW_SEALED_BYTES_MAX];
    size_t size = row_item_size(database);
    uint64_t hash = row_item_seal(database, key, item);
    struct bytes channel = {.data = key->data, .size = key->size - size};
    MDB_val mdb_channel = store_val(channel);
    MDB_val mdb_item = {.mv_size = size + ROW_CHECKSUM_BYTES, .mv_data = item};
    int rc = store_error_of(mdb_cursor_put(cursor, &mdb_channel, &mdb_item, flags));
    if (rc == 0) {
        store_account(writer, database, channel, item, 1, hash);
    }
    return rc;
}

int store_remove_item(struct store_writer *writer, MDB_cursor *cursor, enum row_database database,
                      MDB_val key, MDB_val value)
{
    uint8_t item[ROW_SEALED_BYTES_MAX];
    struct row_key whole;
    uint64_t hash;
    int rc = row_item_open(database, store_bytes_of(key), store_bytes_of(value), &whole, &hash);
    if (rc != 0) {
        return rc;
    }
    /* The views end with the deletion. */
    memcpy(item, value.mv_data, value.mv_size);
    struct bytes channel = {.data = whole.data, .size = key.mv_size};
    rc = store_error_of(mdb_cursor_del(cursor, 0));
    if (rc == 0) {
        store_account(writer, database, channel, item, -1, hash);
    }
    return rc;
}
