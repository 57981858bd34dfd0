/* Reads and writes the rows of a migration: verification, transactions, progress, cancellation. */
#include "store/migration.h"

#include "base/clock.h"
#include "base/errors.h"
#include "base/log.h"

#include <string.h>

#define TRANSACTION_BYTES (UINT64_C(16) << 20) /* LMDB keeps them in memory until the commit */
#define CHECK_ROWS 4096                        /* between two checks for a cancellation */
#define PROGRESS_PERCENT 10                    /* between two progress lines, */
#define PROGRESS_NS (10 * NS_PER_S)            /* or this time if it is over first */

/* ---- progress ---- */

static int report_progress(struct migration *migration)
{
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    uint64_t percent = 100 * migration->rows / (migration->plan.rows + 1);
    if (percent >= migration->logged_percent + PROGRESS_PERCENT ||
        now_ns >= migration->logged_ns + PROGRESS_NS) {
        migration->logged_percent = percent;
        migration->logged_ns = now_ns;
        log_info("store", "converting the store", LOG_STR("event", "store_conversion_progress"),
                 LOG_U64("percent", percent));
    }
    const struct store_conversion_hooks *hooks = migration->hooks;
    return hooks->is_cancelled(hooks->context) ? ERR_CLOSED : 0;
}

int migration_count_row(struct migration *migration)
{
    return ++migration->rows % CHECK_ROWS == 0 ? report_progress(migration) : 0;
}

/* ---- writing ---- */

static int begin_transaction(struct migration *migration, struct lmdb_store *target)
{
    migration->uncommitted_bytes = 0;
    memset(migration->cursors, 0, sizeof(migration->cursors));
    int rc = store_writer_begin(&migration->writer, target);
    for (size_t i = 0; i < ROW_DATABASES && rc == 0; i++) {
        rc = store_writer_cursor(&migration->writer, i, &migration->cursors[i]);
    }
    return rc;
}

/* Commits if `rc` is 0, else aborts. LMDB frees the cursors. */
static int end_transaction(struct migration *migration, int rc)
{
    if (migration->writer.txn != NULL) {
        rc = store_writer_end(&migration->writer, rc);
        migration->writer.txn = NULL;
    }
    store_release_pages(migration->old);
    store_release_pages(migration->writer.store);
    return rc;
}

static int count_bytes(struct migration *migration, size_t bytes)
{
    migration->uncommitted_bytes += bytes;
    if (migration->uncommitted_bytes < TRANSACTION_BYTES) {
        return 0;
    }
    int rc = end_transaction(migration, 0);
    if (rc == 0) {
        rc = report_progress(migration);
    }
    return rc == 0 ? begin_transaction(migration, migration->writer.store) : rc;
}

int migration_put_row(struct migration *migration, enum row_database database, struct bytes key,
                      struct bytes body, unsigned flags)
{
    int rc =
        store_put_row(&migration->writer, migration->cursors[database], database, key, body, flags);
    return rc == 0 ? count_bytes(migration, key.size + ROW_CHECKSUM_BYTES + body.size) : rc;
}

int migration_append_item(struct migration *migration, enum row_database database,
                          const struct row_key *key)
{
    int rc = store_put_item(&migration->writer, migration->cursors[database], database, key,
                            MDB_APPENDDUP);
    return rc == 0 ? count_bytes(migration, key->size + ROW_CHECKSUM_BYTES) : rc;
}

int migration_run(struct migration *migration, const struct migration_format *format,
                  struct lmdb_store *target)
{
    struct store_writer *writer = &migration->writer;
    migration->logged_ns = clock_monotonic_ns(clock_system());
    int rc = begin_transaction(migration, target);
    if (rc == 0) {
        rc = format->run(migration);
    }
    if (rc == 0) {
        rc = store_format_write(target, writer->txn, &writer->state.meta.secret);
    }
    if (rc == 0) {
        rc = store_state_write(target, writer->txn, &writer->state);
    }
    return end_transaction(migration, rc);
}

/* ---- reading ---- */

static int take_row(enum row_database database, MDB_val key, MDB_val value, uint64_t *hash,
                    migration_row_fn each, void *context)
{
    if (store_has_items(database)) {
        struct row_key whole;
        int rc = row_item_open(database, store_bytes_of(key), store_bytes_of(value), &whole, hash);
        return rc == 0 ? each(context, row_key_bytes(&whole), (struct bytes){0}) : rc;
    }
    struct bytes body;
    int rc = row_open(database, store_bytes_of(key), store_bytes_of(value), &body, hash);
    return rc == 0 ? each(context, store_bytes_of(key), body) : rc;
}

int migration_read(struct migration *migration, enum row_database database, migration_row_fn each,
                   void *context)
{
    const struct store_totals *expected = &migration->old_state.totals[database];
    MDB_cursor *cursor;
    int rc = store_error_of(
        mdb_cursor_open(migration->read, migration->old->databases[database], &cursor));
    if (rc != 0) {
        return rc;
    }
    struct store_totals seen = {0};
    MDB_val key = {0};
    MDB_val value = {0};
    while ((rc = store_cursor_get(migration->old, cursor, &key, &value, MDB_NEXT)) == 0) {
        uint64_t hash = 0;
        rc = seen.rows++ < expected->rows ? take_row(database, key, value, &hash, each, context)
                                          : ERR_CORRUPT;
        seen.hash += hash;
        if (rc == 0) {
            rc = migration_count_row(migration);
        }
        if (rc != 0) {
            break;
        }
    }
    mdb_cursor_close(cursor);
    if (rc != ERR_NOT_FOUND) {
        return rc;
    }
    return seen.rows == expected->rows && seen.hash == expected->hash ? 0 : ERR_CORRUPT;
}

struct copy {
    struct migration *migration;
    enum row_database database;
};

static int copy_row(void *context, struct bytes key, struct bytes body)
{
    const struct copy *copy = context;
    if (!store_has_items(copy->database)) {
        return migration_put_row(copy->migration, copy->database, key, body, MDB_APPEND);
    }
    struct row_key whole = {.size = key.size};
    memcpy(whole.data, key.data, key.size);
    return migration_append_item(copy->migration, copy->database, &whole);
}

int migration_copy(struct migration *migration, enum row_database database)
{
    struct copy copy = {.migration = migration, .database = database};
    return migration_read(migration, database, copy_row, &copy);
}
