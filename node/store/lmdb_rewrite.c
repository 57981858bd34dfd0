/* Rewrites the store row by row into a new file. */
#include "store/rewrite.h"

#include "base/errors.h"
#include "store/lmdb_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

enum {
    SLICE_BYTES = 256 << 10, /* of one transaction: a larger write would delay the log's syncs */
    RELEASE_BYTES = 64 << 20,
    MAP_SLACK_BYTES = 16 << 20,
    /* LMDB's layout: the header of a page, and a node's header with its pointer and padding. */
    PAGE_HEAD_BYTES = 16,
    NODE_HEAD_BYTES = 11,
};

typedef int (*row_fn)(void *context, enum row_database database, MDB_val key, MDB_val value);

static int walk_database(struct store_read *read, enum row_database database, row_fn each,
                         void *context)
{
    MDB_cursor *cursor;
    int rc = store_read_cursor(read, database, &cursor);
    size_t unreleased = 0;
    for (MDB_cursor_op op = MDB_FIRST; rc == 0; op = MDB_NEXT) {
        MDB_val key = {0};
        MDB_val value = {0};
        rc = store_cursor_get(read->store, cursor, &key, &value, op);
        if (rc == ERR_NOT_FOUND) {
            return 0;
        }
        if (rc == 0) {
            rc = each(context, database, key, value);
        }
        unreleased += key.mv_size + value.mv_size;
        if (unreleased >= RELEASE_BYTES) {
            store_release_pages(read->store);
            unreleased = 0;
        }
    }
    return rc;
}

/* Calls `each` for every row of one commit, in order. */
static int walk_rows(struct lmdb_store *store, row_fn each, void *context)
{
    struct store_read *read;
    int rc = store_read_begin(&store->store, &read);
    if (rc != 0) {
        return rc == ERR_FULL ? ERR_NOMEM : rc;
    }
    const struct store_guard *outer = store_fault_enter(&store->guard);
    for (size_t i = 0; i < ROW_DATABASES && rc == 0; i++) {
        rc = walk_database(read, (enum row_database)i, each, context);
    }
    store_fault_leave(outer);
    store_read_end(read);
    store_release_pages(store);
    return rc;
}

/* ---- the new file ---- */

struct target {
    MDB_env *env;
    MDB_dbi databases[ROW_DATABASES];
    MDB_txn *txn;                       /* NULL between two slices */
    MDB_cursor *cursors[ROW_DATABASES]; /* opened at first use; they end with `txn` */
    size_t slice_bytes;
    const atomic_bool *is_cancelled;
};

static int commit_slice(struct target *target)
{
    /* LMDB reports a short write as EIO. Either way the file is discarded. */
    int rc = mdb_txn_commit(target->txn);
    target->txn = NULL;
    target->slice_bytes = 0;
    for (size_t i = 0; i < ROW_DATABASES; i++) {
        target->cursors[i] = NULL;
    }
    int fd;
    rc = rc == 0 ? mdb_env_get_fd(target->env, &fd) : rc;
    if (rc != 0) {
        return rc == EIO ? ERR_NO_SPACE : store_error_of(rc);
    }
    return store_write_back(fd);
}

static int append_row(void *context, enum row_database database, MDB_val key, MDB_val value)
{
    struct target *target = context;
    MDB_cursor **cursor = &target->cursors[database];
    int rc = target->txn == NULL ? mdb_txn_begin(target->env, NULL, 0, &target->txn) : 0;
    if (rc == 0 && *cursor == NULL) {
        rc = mdb_cursor_open(target->txn, target->databases[database], cursor);
    }
    if (rc == 0) {
        rc = mdb_cursor_put(*cursor, &key, &value,
                            store_has_items(database) ? MDB_APPENDDUP : MDB_APPEND);
    }
    target->slice_bytes += key.mv_size + value.mv_size;
    if (rc != 0 || target->slice_bytes < SLICE_BYTES) {
        return store_error_of(rc);
    }
    return atomic_load(target->is_cancelled) ? ERR_CLOSED : commit_slice(target);
}

static int open_target(struct target *target, const char *dir, uint64_t used_bytes)
{
    uint64_t page = (uint64_t)sysconf(_SC_PAGESIZE);
    uint64_t map_bytes = used_bytes + used_bytes / 8 + MAP_SLACK_BYTES;
    int rc = mdb_env_set_mapsize(target->env, map_bytes / page * page);
    if (rc == 0) {
        rc = mdb_env_set_maxdbs(target->env, ROW_DATABASES);
    }
    if (rc == 0) {
        /* Not MDB_NOSUBDIR: LMDB would record that flag in the meta pages. */
        rc = mdb_env_open(target->env, dir, MDB_NOLOCK | MDB_NOSYNC, 0600);
    }
    if (rc == 0) {
        rc = mdb_txn_begin(target->env, NULL, 0, &target->txn);
    }
    for (size_t i = 0; i < ROW_DATABASES && rc == 0; i++) {
        rc = mdb_dbi_open(target->txn, store_databases[i].name,
                          store_databases[i].flags | MDB_CREATE, &target->databases[i]);
    }
    return store_error_of(rc);
}

int store_lmdb_rewrite(struct store *base, const char *dir, const atomic_bool *is_cancelled)
{
    struct lmdb_store *store = (struct lmdb_store *)base;
    struct target target = {.is_cancelled = is_cancelled};
    char path[PATH_MAX + 16];
    snprintf(path, sizeof(path), "%s/data.mdb", dir);
    if (unlink(path) != 0 && errno != ENOENT) {
        return store_error_of(errno);
    }
    int rc = store_allocate_lock_file(dir);
    if (rc == 0) {
        rc = store_error_of(mdb_env_create(&target.env));
    }
    if (rc != 0) {
        return rc;
    }
    rc = open_target(&target, dir, atomic_load(&store->bytes_used));
    if (rc == 0) {
        rc = walk_rows(store, append_row, &target);
    }
    if (rc == 0 && target.txn != NULL) {
        rc = commit_slice(&target);
    }
    if (rc == 0) {
        rc = store_error_of(mdb_env_sync(target.env, 1));
    }
    if (target.txn != NULL) {
        mdb_txn_abort(target.txn);
    }
    mdb_env_close(target.env);
    if (rc != 0) {
        unlink(path);
    }
    return rc;
}

/* ---- its size ---- */

struct estimate {
    uint64_t page_bytes;
    uint64_t bytes;
    uint64_t bytes_max;
    uint64_t left_in_leaf;
};

static int count_row(void *context, enum row_database database, MDB_val key, MDB_val value)
{
    struct estimate *estimate = context;
    uint64_t page = estimate->page_bytes;
    uint64_t size = value.mv_size;
    if (!store_has_items(database)) {
        size += NODE_HEAD_BYTES + key.mv_size;
    }
    if (size > (page - PAGE_HEAD_BYTES) / 2) { /* the value gets overflow pages */
        estimate->bytes += (PAGE_HEAD_BYTES + value.mv_size + page - 1) / page * page;
        size = NODE_HEAD_BYTES + key.mv_size + sizeof(size_t);
    }
    if (size > estimate->left_in_leaf) {
        estimate->bytes += page + NODE_HEAD_BYTES + key.mv_size; /* and its place in a branch */
        estimate->left_in_leaf = page - PAGE_HEAD_BYTES;
    }
    estimate->left_in_leaf -= size;
    return estimate->bytes > estimate->bytes_max ? ERR_FULL : 0;
}

int store_lmdb_rewritten_bytes(struct store *base, uint64_t bytes_max, uint64_t *out)
{
    struct estimate estimate = {.page_bytes = (uint64_t)sysconf(_SC_PAGESIZE),
                                .bytes_max = bytes_max};
    int rc = walk_rows((struct lmdb_store *)base, count_row, &estimate);
    if (rc == 0) {
        *out = estimate.bytes;
    }
    return rc;
}
