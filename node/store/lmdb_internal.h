/* What the files of the LMDB store share. Only they and their tests include this. */
#ifndef RAFTOGRAM_STORE_LMDB_INTERNAL_H
#define RAFTOGRAM_STORE_LMDB_INTERNAL_H

#include "base/list.h"
#include "store/file.h"
#include "store/ids/block.h"
#include "store/lmdb.h"
#include "store/row.h"

#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>

#define STORE_FORMAT_VERSION 3
/* The same rows and tables of client ids, once a command after format STORE_FENCE_COMMAND_FORMAT is
 * applied. Older releases then refuse the store, and its snapshots and backups. */
#define STORE_FORMAT_FENCED 4
#define STORE_FENCE_COMMAND_FORMAT 8
#define STORE_FORMAT_UNKEYED 2 /* the same without a secret; used as it is */
#define STORE_FORMAT_OLDEST 1  /* must be converted (lmdb_convert.c) */
/* Before the fence, client ids wait in `recent` until there are this many, and then move to `ids` a
 * slice at a time (lmdb_commit.c). */
#define STORE_RECENT_ROWS 65536

/* Of the tables of client ids (ids/tables.h); tests lower them. */
struct id_limits {
    size_t block_ids;  /* at most */
    uint64_t tier_ids; /* tables with fewer are in the lowest tier */
    uint64_t step_ids; /* that a merge moves in a commit, at least */
    size_t tables;     /* at most */
};

/* The number of rows of a database, and the sum of their hashes (modulo 2^64). */
struct store_totals {
    uint64_t rows;
    uint64_t hash;
};

/* The meta row: rewritten by each commit. */
struct store_state {
    struct store_meta meta;
    uint64_t last_position;    /* of the last message that was written; it may be gone */
    uint64_t garbage_messages; /* trimmed, and still rows of `messages` */
    struct store_totals totals[ROW_DATABASES]; /* that of ROW_META stays zero */
};

/* A pass over all rows, in slices. Its position is the last row that it has read. */
struct store_scrub {
    bool is_running;
    enum row_database database;
    bool has_key; /* false: at the beginning of `database` */
    size_t key_size;
    uint8_t key[ROW_KEY_BYTES_MAX];
    uint8_t item[ROW_SEALED_BYTES_MAX]; /* in `runs` and `ids`: the duplicate of the key */
    struct store_totals seen[ROW_DATABASES];
    uint64_t unreleased_rows; /* read since store_release_pages() */
};

/* Where sweeping is, and its pass over a channel's client ids. */
struct store_sweep {
    bool is_clean;      /* a round over `garbage` has found no work */
    bool is_round_idle; /* this round has not yet */
    bool is_running;    /* the pass */
    uint64_t channel_number;
    uint64_t ids_to;
    struct row_key position;         /* last row that it has looked at; empty: at the beginning */
    bool has_passed_tables;          /* which come first, */
    struct id_position in_tables;    /*   from here on */
    enum row_database database;      /* ROW_RECENT, then ROW_IDS */
    struct row_key garbage_position; /* last row of `garbage` that was served */
};

/* The keys that commits have changed since the last dump (lmdb_changes.c). */
struct store_changes {
    pthread_mutex_t lock;
    uint64_t ticket; /* of that dump's mark; 0: nothing is noted */
    uint64_t unnoted_commit;
    struct buf keys;
};

/* A write transaction, and its copies of the state that it changes in memory. They replace the
 * originals when it has succeeded. */
struct store_writer {
    struct lmdb_store *store;
    MDB_txn *txn;
    struct store_state state;
    struct store_scrub scrub;
    struct row_key recent_position;
    struct store_sweep sweep;
};

struct lmdb_store {
    struct store store;
    MDB_env *env;
    MDB_dbi databases[ROW_DATABASES];
    uint32_t format;  /* version of the file */
    char *path;       /* of the data file */
    char *shown_path; /* where it will be; NULL: there */
    struct store_guard guard;
    uint64_t recent_rows; /* STORE_RECENT_ROWS; tests lower it */
    struct id_limits id_limits;

    /* Store thread only. */
    struct store_state state;
    struct store_scrub scrub;
    struct row_key recent_position; /* the next slice of `recent` begins after it */
    struct store_sweep sweep;

    struct store_changes changes;

    pthread_mutex_t lock; /* over the lists */
    struct list idle_reads;
    size_t open_reads;

    atomic_uint_least64_t bytes_used;
    atomic_uint_least64_t commits;
    atomic_uint_least64_t bytes_max;
    atomic_uint_least64_t bytes_free;
};

struct store_read {
    struct lmdb_store *store;
    MDB_txn *txn;
    struct list link;
    MDB_cursor *cursors[ROW_DATABASES]; /* opened at first use, closed with the store */
    bool is_renewed[ROW_DATABASES];
    /* The message at the cursor of `messages`: its neighbour is found without a search. */
    bool has_place;
    uint64_t place_channel;
    uint64_t place_sequence;
};

struct store_database {
    const char *name;
    unsigned flags; /* of mdb_dbi_open() */
};
extern const struct store_database store_databases[ROW_DATABASES];

/* lmdb_base.c */

/* Returns the ERR_* for an error of LMDB or an errno. */
int store_error_of(int rc);
/* Allocates the first page of the lock file. LMDB maps it sparse, so on a full volume its first
 * write would be a SIGBUS. No store in `dir` may be open: closing the file drops its locks. */
int store_allocate_lock_file(const char *dir);
MDB_val store_val(struct bytes bytes);
struct bytes store_bytes_of(MDB_val value);

/* For pointers that come from a damaged page. */
bool store_map_holds(const struct lmdb_store *store, const MDB_val *value);
/* mdb_get and mdb_cursor_get for readers, under the guard: MDB_NOTFOUND is ERR_NOT_FOUND, a view
 * outside the map ERR_CORRUPT. */
int store_get(const struct lmdb_store *store, MDB_txn *txn, enum row_database database,
              struct bytes key, struct bytes *value);
int store_cursor_get(const struct lmdb_store *store, MDB_cursor *cursor, MDB_val *key,
                     MDB_val *value, MDB_cursor_op op);
/* The read's cursor on a database, at an unspecified position. */
int store_read_cursor(struct store_read *read, enum row_database database, MDB_cursor **out);
/* Opens all databases; with MDB_CREATE also those that are not there. Errors: ERR_CORRUPT … */
int store_open_databases(struct lmdb_store *store, MDB_txn *txn, unsigned create);
/* Whether its rows are sealed items, duplicates of the channel's number. */
bool store_has_items(enum row_database database);

/* Gives the mapped pages back to the page cache. A full pass maps the whole file, and the
 * process would otherwise appear to grow with its store. */
void store_release_pages(const struct lmdb_store *store);

/* lmdb_meta.c: the rows of `meta`. Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_VERSION. */
int store_format_read(struct lmdb_store *store, MDB_txn *txn, uint32_t *version);
int store_format_write(struct lmdb_store *store, MDB_txn *txn,
                       const struct client_id_secret *secret);
int store_meta_row_read(const struct lmdb_store *store, MDB_txn *txn, const char *name,
                        struct bytes *body);
/* `value` begins with ROW_CHECKSUM_BYTES for the checksum. */
int store_meta_row_write(struct lmdb_store *store, MDB_txn *txn, const char *name, uint8_t *value,
                         size_t size);
int store_state_read(const struct lmdb_store *store, MDB_txn *txn, struct store_state *out);
/* The hash of the contents, without what differs between replicas. */
uint64_t store_state_hash(const struct store_state *state);
int store_state_write(struct lmdb_store *store, MDB_txn *txn, const struct store_state *state);
/* The state of format 1: without the databases that came later. */
int store_state_read_old(const struct lmdb_store *store, MDB_txn *txn, struct store_state *out);

/* lmdb_changes.c: called before the writer commits the batch. */
void store_changes_note(struct store_writer *writer, const struct store_batch *batch);

/* lmdb_commit.c */

int store_commit(struct store *store, const struct store_batch *batch);

/* lmdb_erase.c: writes the erased messages in place of their rows. */
int store_erase_messages(struct store_writer *writer, const struct store_batch *batch);

/* lmdb_write.c: what all writers share. The store thread alone. */

int store_writer_begin(struct store_writer *writer, struct lmdb_store *store);
/* Commits if `rc` is 0, else aborts and returns it. ERR_NO_SPACE and ERR_NOMEM: nothing changed. */
int store_writer_end(struct store_writer *writer, int rc);
/* Accounts for a row that came (+1) or goes (-1). `item` only if store_has_items(). */
void store_account(struct store_writer *writer, enum row_database database, struct bytes key,
                   const uint8_t *item, int rows, uint64_t hash);
int store_writer_cursor(struct store_writer *writer, enum row_database database, MDB_cursor **out);
/* False if a view leaves the map. */
bool store_is_sane(const struct store_writer *writer, const MDB_val *value);
/* Reserves space for a row's value, with its checksum, in its page. */
int store_reserve(MDB_cursor *cursor, struct bytes key, size_t size, unsigned flags, uint8_t **out);
/* Subtracts the key's row from the totals if there is one. The row stays, and the cursor is at it.
 * `body` is a view. Errors: ERR_NOT_FOUND; ERR_CORRUPT: a damaged row is never overwritten, as that
 * would hide the damage. */
int store_discount_row(struct store_writer *writer, MDB_cursor *cursor, enum row_database database,
                       struct bytes key, struct bytes *body);
/* Writes a row whose key is new, or was discounted. */
int store_put_row(struct store_writer *writer, MDB_cursor *cursor, enum row_database database,
                  struct bytes key, struct bytes body, unsigned flags);
int store_put_item(struct store_writer *writer, MDB_cursor *cursor, enum row_database database,
                   const struct row_key *key, unsigned flags);
/* Removes the item at the cursor, which is sealed in `value`. */
int store_remove_item(struct store_writer *writer, MDB_cursor *cursor, enum row_database database,
                      MDB_val key, MDB_val value);

/* lmdb_sweep.c */

/* Notes what a channel's new row leaves behind; `old` is its row so far. */
int store_note_garbage(struct store_writer *writer, const struct store_channel *old,
                       const struct store_channel *channel);
/* Removes up to about `rows_max` rows. */
int store_sweep_rows(struct store_writer *writer, uint64_t rows_max, bool *is_done);
int store_sweep(struct store *store, uint64_t rows_max, bool *is_done);

/* lmdb_scrub.c */

/* Accounts for a row that was added (+1) or removed (-1) before the position of a running pass.
 * `item` only if store_has_items(). */
void store_scrub_account(struct store_scrub *scrub, enum row_database database, struct bytes key,
                         const uint8_t *item, int rows, uint64_t hash);

/* The read half of the vtable, in lmdb_read.c. */
int store_read_begin(struct store *store, struct store_read **out);
void store_read_end(struct store_read *read);
int store_read_meta(struct store_read *read, struct store_meta *out);
int store_get_channel(struct store_read *read, struct bytes id, struct store_channel *out);
int store_seek_channel(struct store_read *read, struct bytes from, bool is_exclusive,
                       struct store_channel *out);
int store_next_message(struct store_read *read, uint64_t channel_number, uint64_t after_sequence,
                       struct message **out);
/* Finds the key of a message's row. */
int store_find_message_key(struct store_read *read, uint64_t channel_number, uint64_t sequence,
                           struct row_key *out);
int store_next_extent(struct store_read *read, uint64_t channel_number, uint64_t after_sequence,
                      struct store_extent *out);
int store_get_sum(struct store_read *read, uint64_t channel_number, uint64_t sequence,
                  struct store_sum *out);
int store_get_client_id(struct store_read *read, uint64_t channel_number,
                        const struct client_id_digest *digest, uint64_t *out_sequence);
uint64_t store_count_client_ids(struct store_read *read);
int store_walk_client_ids(struct store_read *read, struct store_id_place *place, uint64_t rows_max,
                          store_id_fn each, void *context, bool *is_done);
int store_get_value(struct store_read *read, struct bytes key, struct bytes *out);
int store_seek_value(struct store_read *read, struct bytes from, bool is_exclusive,
                     struct bytes *out_key, struct bytes *out_value);

/* Waits for a new file's last piece to reach the disk, and sends the next one there: a whole file
 * at once would hold up the log's commits behind it. Errors: ERR_IO, ERR_NO_SPACE. */
int store_write_back(int fd);

#endif
