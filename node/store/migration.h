/* What a conversion between store formats is built from. lmdb_convert.c runs it.
 *
 * A migration reads the old store and appends rows to a new one, each database in key order. That
 * keeps its writes linear and its pages full; rows that arrive in another order go through a sorter
 * (sorter.h). The functions here verify what is read, limit the size of transactions, log the
 * progress and notice a cancellation. */
#ifndef RAFTOGRAM_STORE_MIGRATION_H
#define RAFTOGRAM_STORE_MIGRATION_H

#include "store/lmdb_internal.h"

/* What a migration will need, known before it writes anything. */
struct migration_plan {
    uint64_t store_bytes;   /* upper estimate of the new store's rows, in pages */
    uint64_t scratch_bytes; /* of the scratch file */
    uint64_t rows;          /* that it reads or counts: 100 % of the progress */
};

struct migration {
    struct lmdb_store *old; /* read-only; the migration opens its databases, except `meta` */
    MDB_txn *read;
    struct store_state old_state; /* set by the format's plan() */
    struct migration_plan plan;
    int scratch_fd; /* an empty file without a name */
    const struct store_conversion_hooks *hooks;

    struct store_writer writer;         /* of the new store */
    MDB_cursor *cursors[ROW_DATABASES]; /* of the writer's transaction */
    uint64_t uncommitted_bytes;
    uint64_t rows;
    uint64_t logged_percent;
    uint64_t logged_ns;
};

/* The migration of one old format to the present one. */
struct migration_format {
    uint32_t version;
    /* Sets old_state and plan, without reading all rows. Errors: ERR_CORRUPT. */
    int (*plan)(struct migration *migration);
    /* Appends all rows, and sets writer.state except for its totals. */
    int (*run)(struct migration *migration);
};

extern const struct migration_format migration_format_1; /* lmdb_upgrade.c */

/* Errors of all functions below: ERR_CORRUPT (the old store is damaged), ERR_CLOSED (cancelled),
 * ERR_NO_SPACE, ERR_NOMEM, ERR_IO. */

/* Runs the format's migration into the empty store `target`, and commits it durably. */
[[nodiscard]] int migration_run(struct migration *migration, const struct migration_format *format,
                                struct lmdb_store *target);

/* Takes a verified row. For an item `key` is the whole key (row.h), and `body` is empty. */
typedef int (*migration_row_fn)(void *context, struct bytes key, struct bytes body);
/* Calls `each` for every row of an old database in key order, and counts the rows. Compares their
 * number and hash with old_state. */
[[nodiscard]] int migration_read(struct migration *migration, enum row_database database,
                                 migration_row_fn each, void *context);
/* Copies a database whose rows do not change. */
[[nodiscard]] int migration_copy(struct migration *migration, enum row_database database);
/* Counts a row that does not come from migration_read(). */
[[nodiscard]] int migration_count_row(struct migration *migration);

/* Writes a row. `flags` is MDB_APPEND, or MDB_NOOVERWRITE for a few rows that are out of order. */
[[nodiscard]] int migration_put_row(struct migration *migration, enum row_database database,
                                    struct bytes key, struct bytes body, unsigned flags);
[[nodiscard]] int migration_append_item(struct migration *migration, enum row_database database,
                                        const struct row_key *key);

#endif
