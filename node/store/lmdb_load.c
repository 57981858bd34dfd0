/* Builds a store from logical rows. They come sorted, so every page is written once and full. */
#include "store/dump.h"

#include "base/check.h"
#include "base/errors.h"
#include "store/gaps.h"
#include "store/ids/sorted.h"
#include "store/lmdb_internal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    SLICE_BYTES = 4 << 20, /* of one transaction, which LMDB holds in memory */
    MAP_FACTOR = 6,        /* a short message also needs a node, a run and a client id */
    MAP_SLACK_BYTES = 64 << 20,
};

struct store_loader {
    int fd;
    struct store *store;
    struct store_dump_head head;
    struct store_writer writer;
    MDB_cursor *cursors[ROW_DATABASES]; /* they end with the transaction */
    size_t slice_bytes;
    uint64_t channel_number; /* these two: of the last message */
    uint64_t sequence;
    struct sorted_ids ids;
    struct store_gaps *gaps; /* NULL: every row must come */
};

static int open_file(int fd, struct store_lmdb_options options, struct store **out)
{
    char path[64];
    char ignored[1];
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    options.copy = path;
    return store_lmdb_open(&options, out, ignored, sizeof(ignored));
}

int store_loaded_open(int fd, struct store **out)
{
    return open_file(fd, (struct store_lmdb_options){0}, out);
}

int store_loaded_create(int fd, uint64_t row_bytes, struct store **out)
{
    const struct store_lmdb_options options = {
        .is_copy_writable = true,
        .is_copy_new = true,
        .map_bytes_max = row_bytes * MAP_FACTOR + MAP_SLACK_BYTES,
    };
    const int rc = open_file(fd, options, out);
    if (rc == 0) { /* the file is nothing until its owner has synced and named it */
        CHECK(mdb_env_set_flags(((struct lmdb_store *)*out)->env, MDB_NOSYNC, 1) == 0);
    }
    return rc;
}

int store_loaded_change(int fd, uint64_t file_bytes, struct store **out)
{
    const struct store_lmdb_options options = {.is_copy_writable = true,
                                               .map_bytes_max = 2 * file_bytes};
    return open_file(fd, options, out);
}

int store_loaded_close(struct store *store, int fd, uint64_t *file_bytes)
{
    MDB_envinfo info;
    MDB_stat stat;
    CHECK(mdb_env_info(((struct lmdb_store *)store)->env, &info) == 0);
    CHECK(mdb_env_stat(((struct lmdb_store *)store)->env, &stat) == 0);
    store->ops->close(store);
    /* LMDB need not write a page that was freed before its commit. */
    const uint64_t size = (info.me_last_pgno + 1) * (uint64_t)stat.ms_psize;
    if (ftruncate(fd, (off_t)size) != 0) {
        return store_error_of(errno);
    }
    *file_bytes = size;
    return store_file_clear_open_flags(fd);
}

int store_loader_create(int fd, const char *scratch_dir, const struct store_dump_head *head,
                        uint64_t row_bytes, struct store_loader **out)
{
    struct store_loader *loader = calloc(1, sizeof(*loader));
    if (loader == NULL) {
        return ERR_NOMEM;
    }
    loader->fd = fd;
    loader->head = *head;
    loader->ids.scratch_dir = scratch_dir;
    int rc = store_loaded_create(fd, row_bytes, &loader->store);
    rc = rc == 0 ? store_writer_begin(&loader->writer, (struct lmdb_store *)loader->store) : rc;
    if (rc != 0) {
        store_loader_destroy(loader);
        return rc;
    }
    *out = loader;
    return 0;
}

void store_loader_destroy(struct store_loader *loader)
{
    if (loader == NULL) {
        return;
    }
    if (loader->writer.txn != NULL) {
        mdb_txn_abort(loader->writer.txn);
    }
    if (loader->store != NULL) {
        loader->store->ops->close(loader->store);
    }
    sorted_ids_finish(&loader->ids);
    free(loader);
}

static int commit(struct store_loader *loader)
{
    int rc = store_writer_end(&loader->writer, 0);
    loader->writer.txn = NULL;
    loader->slice_bytes = 0;
    memset((void *)loader->cursors, 0, sizeof(loader->cursors));
    store_release_pages(loader->writer.store);
    return rc;
}

static int find_cursor(struct store_loader *loader, enum row_database database, size_t bytes)
{
    int rc = 0;
    if (loader->slice_bytes >= SLICE_BYTES) {
        rc = commit(loader);
        rc = rc == 0 ? store_writer_begin(&loader->writer, loader->writer.store) : rc;
    }
    loader->slice_bytes += bytes;
    return rc == 0 && loader->cursors[database] == NULL
               ? store_writer_cursor(&loader->writer, database, &loader->cursors[database])
               : rc;
}

static int put_row(struct store_loader *loader, enum row_database database, struct bytes key,
                   struct bytes body)
{
    if (key.size == 0 || key.size > ROW_KEY_BYTES_MAX) {
        return ERR_CORRUPT;
    }
    int rc = find_cursor(loader, database, key.size + body.size);
    if (rc != 0) {
        return rc;
    }
    MDB_cursor *cursor = loader->cursors[database];
    MDB_val wanted = store_val(key), value;
    if (loader->gaps != NULL && mdb_cursor_get(cursor, &wanted, &value, MDB_SET) == 0) {
        return 0; /* a spare that is not needed */
    }
    rc = store_put_row(&loader->writer, cursor, database, key, body, MDB_APPEND);
    if (rc == store_error_of(MDB_KEYEXIST)) { /* it comes out of order */
        rc = store_put_row(&loader->writer, cursor, database, key, body, MDB_NOOVERWRITE);
    }
    return rc == store_error_of(MDB_KEYEXIST) ? ERR_CORRUPT : rc;
}

static int put_item(struct store_loader *loader, enum row_database database, struct row_key key)
{
    int rc = find_cursor(loader, database, key.size);
    return rc == 0 ? store_put_item(&loader->writer, loader->cursors[database], database, &key,
                                    MDB_APPENDDUP)
                   : rc;
}

static int add_id(struct store_loader *loader, struct store_client_id id)
{
    const struct sorter_record record = id_record_of(&id, ID_BY_DIGEST);
    return id.sequence <= ROW_POSITION_MAX ? sorted_ids_add(&loader->ids, &record) : ERR_CORRUPT;
}

static int add_message(struct store_loader *loader, struct bytes body)
{
    struct row_message message;
    int rc = row_message_decode(body, &message);
    if (rc != 0) {
        return rc;
    }
    const bool is_first = message.channel_number > loader->channel_number;
    const bool is_next = loader->gaps != NULL ? message.sequence > loader->sequence
                                              : message.sequence == loader->sequence + 1;
    if (!is_first && (message.channel_number != loader->channel_number || !is_next)) {
        return ERR_CORRUPT;
    }
    loader->channel_number = message.channel_number;
    loader->sequence = message.sequence;
    const uint64_t position = ++loader->writer.state.last_position;
    const struct row_key key = row_number_key(position);
    rc = put_row(loader, ROW_MESSAGES, row_key_bytes(&key), body);
    if (rc == 0 && is_first) {
        const struct row_run run = {message.channel_number, message.sequence, position};
        rc = put_item(loader, ROW_RUNS, row_run_key(&run));
    }
    if (rc == 0 && message.client_id.size > 0 && !loader->head.has_all_ids) {
        rc = add_id(loader, id_of_message(&loader->head.meta.secret, &message));
    }
    return rc;
}

static int add_row(struct store_loader *loader, const struct store_dump_row *row)
{
    switch (row->kind) {
    case STORE_DUMP_CHANNEL:
        return put_row(loader, ROW_CHANNELS, row->key, row->body);
    case STORE_DUMP_DELETED:
        return put_row(loader, ROW_DELETED, row->key, row->body);
    case STORE_DUMP_MESSAGE:
        return add_message(loader, row->body);
    case STORE_DUMP_CLIENT_ID:
        return row->key.size == SORTER_RECORD_BYTES
                   ? add_id(loader, id_of_record(row->key.data, ID_BY_SEQUENCE))
                   : ERR_CORRUPT;
    case STORE_DUMP_SUM:
        return put_row(loader, ROW_SUMS, row->key, row->body);
    case STORE_DUMP_VALUE:
        return put_row(loader, ROW_VALUES, row->key, row->body);
    case STORE_DUMP_RECORD:
        return put_row(loader, ROW_RECORDS, row->key, row->body);
    default:
        return ERR_VERSION;
    }
}

void store_loader_allow_gaps(struct store_loader *loader, struct store_gaps *gaps)
{
    loader->gaps = gaps;
}

int store_loader_add(struct store_loader *loader, const struct store_dump_row *row)
{
    if (loader->gaps == NULL) {
        return store_dump_is_spare(row) ? 0 : add_row(loader, row);
    }
    struct store_dump_row taken = *row;
    const int rc = store_gaps_take_row(loader->gaps, &taken);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return add_row(loader, &taken);
}

static int put_ids(struct store_loader *loader)
{
    int rc = 0;
    while (rc == 0) {
        struct sorter_record record;
        rc = sorted_ids_next(&loader->ids, &record);
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        const struct store_client_id id = id_of_record(record.bytes, ID_BY_DIGEST);
        rc = put_item(loader, ROW_IDS, row_id_key(&id));
    }
    return rc;
}

static int put_meta(struct store_loader *loader)
{
    struct store_writer *writer = &loader->writer;
    const struct store_meta *expected = &loader->head.meta;
    struct store_meta *meta = &writer->state.meta;
    const uint64_t missing_hash = loader->head.state_hash - store_state_hash(&writer->state);
    *meta = *expected;
    meta->channel_count = writer->state.totals[ROW_CHANNELS].rows;
    meta->message_count = writer->state.totals[ROW_MESSAGES].rows;
    meta->value_count = writer->state.totals[ROW_VALUES].rows;
    /* Restored nodes compare this, so stores that lack different rows cannot form a cluster. */
    meta->result_hash += missing_hash + expected->message_count - meta->message_count;
    const bool is_whole = missing_hash == 0 && meta->channel_count == expected->channel_count &&
                          meta->message_count == expected->message_count &&
                          meta->value_count == expected->value_count;
    if (!is_whole && (loader->gaps == NULL || loader->gaps->count == 0)) {
        return ERR_CORRUPT;
    }
    if (loader->gaps != NULL && missing_hash == 0) {
        store_gaps_rule_out(loader->gaps, STORE_DUMP_CHANNEL);
        store_gaps_rule_out(loader->gaps, STORE_DUMP_DELETED);
        store_gaps_rule_out(loader->gaps, STORE_DUMP_RECORD);
    }
    int rc = store_format_write(writer->store, writer->txn, &meta->secret);
    return rc == 0 ? store_state_write(writer->store, writer->txn, &writer->state) : rc;
}

int store_loader_complete(struct store_loader *loader, uint64_t *file_bytes)
{
    int rc = put_ids(loader);
    rc = rc == 0 ? put_meta(loader) : rc;
    rc = rc == 0 ? commit(loader) : rc;
    if (rc == 0) {
        rc = store_loaded_close(loader->store, loader->fd, file_bytes);
        loader->store = NULL;
    }
    return rc;
}
