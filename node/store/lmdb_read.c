/* Reading the LMDB store: read transactions and those kept for the next, rows by key and in order,
 * messages out of runs, and client message ids. */
#include "store/lmdb_internal.h"

#include "base/check.h"
#include "base/errors.h"
#include "store/ids/tables.h"

#include <stdlib.h>
#include <string.h>

/* ---- transactions ---- */

static struct store_read *take_idle(struct lmdb_store *store)
{
    pthread_mutex_lock(&store->lock);
    struct list *link = list_pop_front(&store->idle_reads);
    store->open_reads++;
    pthread_mutex_unlock(&store->lock);
    return link != NULL ? LIST_ENTRY(link, struct store_read, link) : NULL;
}

/* Keeps a reset transaction for the next read: it keeps its reader slot and its cursors, so that
 * the next read starts without a search or an allocation. NULL only counts. */
static void give_back(struct lmdb_store *store, struct store_read *read)
{
    pthread_mutex_lock(&store->lock);
    if (read != NULL) {
        list_push_front(&store->idle_reads, &read->link);
    }
    store->open_reads--;
    pthread_mutex_unlock(&store->lock);
}

int store_read_begin(struct store *base, struct store_read **out)
{
    struct lmdb_store *store = (struct lmdb_store *)base;
    struct store_read *read = take_idle(store);
    if (read != NULL) {
        int rc = store_error_of(mdb_txn_renew(read->txn));
        if (rc != 0) {
            give_back(store, read);
            return rc;
        }
        memset(read->is_renewed, 0, sizeof(read->is_renewed));
        read->has_place = false;
        *out = read;
        return 0;
    }
    read = calloc(1, sizeof(*read));
    int rc = read != NULL ? store_error_of(mdb_txn_begin(store->env, NULL, MDB_RDONLY, &read->txn))
                          : ERR_NOMEM;
    if (rc != 0) {
        free(read);
        give_back(store, NULL);
        return rc;
    }
    read->store = store;
    *out = read;
    return 0;
}

void store_read_end(struct store_read *read)
{
    if (read == NULL) {
        return;
    }
    mdb_txn_reset(read->txn);
    give_back(read->store, read);
}

/* ---- rows by key ---- */

/* Damage to a key hides its row, and a missing record may grant access: it could be the one that
 * disables a user. A search that such a key has misled ends beside it. Returns ERR_NOT_FOUND if
 * both neighbors of `key` are intact. */
static int confirm_absence(struct store_read *read, enum row_database database, struct bytes key)
{
    MDB_cursor *cursor = NULL;
    int rc = store_read_cursor(read, database, &cursor);
    MDB_val found = store_val(key);
    MDB_cursor_op op = MDB_SET_RANGE;
    for (int side = 0; side < 2 && (rc == 0 || rc == ERR_NOT_FOUND); side++) {
        MDB_val value = {0};
        struct bytes body;
        uint64_t hash;
        rc = store_cursor_get(read->store, cursor, &found, &value, op);
        op = rc == 0 ? MDB_PREV : MDB_LAST;
        if (rc == 0) {
            rc = row_open(database, store_bytes_of(found), store_bytes_of(value), &body, &hash);
        }
    }
    return rc == 0 ? ERR_NOT_FOUND : rc;
}

/* Reads the body of one row. ERR_NOT_FOUND also for keys that no row can have. */
static int get_row(struct store_read *read, enum row_database database, struct bytes key,
                   struct bytes *body)
{
    if (key.size == 0 || key.size > ROW_KEY_BYTES_MAX) {
        return ERR_NOT_FOUND;
    }
    struct bytes value;
    int rc = store_get(read->store, read->txn, database, key, &value);
    if (rc == ERR_NOT_FOUND && database == ROW_RECORDS) {
        return confirm_absence(read, database, key);
    }
    uint64_t hash;
    return rc == 0 ? row_open(database, key, value, body, &hash) : rc;
}

/* The first row with a key >= `from`, or > `from`. */
static int seek_row(struct store_read *read, enum row_database database, struct bytes from,
                    bool is_exclusive, struct bytes *key, struct bytes *body)
{
    if (from.size > ROW_KEY_BYTES_MAX) {
        /* No key is this long: the keys after `from` are those after its prefix. */
        from.size = ROW_KEY_BYTES_MAX;
        is_exclusive = true;
    }
    MDB_cursor *cursor;
    int rc = store_read_cursor(read, database, &cursor);
    if (rc != 0) {
        return rc;
    }
    MDB_val found = store_val(from);
    MDB_val value = {0};
    rc = store_cursor_get(read->store, cursor, &found, &value,
                          from.size != 0 ? MDB_SET_RANGE : MDB_FIRST);
    if (rc == 0 && is_exclusive && from.size != 0 && bytes_equal(store_bytes_of(found), from)) {
        rc = store_cursor_get(read->store, cursor, &found, &value, MDB_NEXT);
    }
    uint64_t hash;
    if (rc == 0) {
        rc = row_open(database, store_bytes_of(found), store_bytes_of(value), body, &hash);
    }
    if (rc == 0) {
        *key = store_bytes_of(found);
    }
    return rc;
}

int store_read_meta(struct store_read *read, struct store_meta *out)
{
    struct store_state state;
    int rc = store_state_read(read->store, read->txn, &state);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
    }
    *out = state.meta;
    return 0;
}

int store_get_channel(struct store_read *read, struct bytes id, struct store_channel *out)
{
    struct bytes body;
    int rc = get_row(read, ROW_CHANNELS, id, &body);
    if (rc == ERR_NOT_FOUND) {
        rc = get_row(read, ROW_DELETED, id, &body);
    }
    return rc == 0 ? row_channel_decode(id, body, out) : rc;
}

int store_seek_channel(struct store_read *read, struct bytes from, bool is_exclusive,
                       struct store_channel *out)
{
    struct bytes key, body;
    int rc = seek_row(read, ROW_CHANNELS, from, is_exclusive, &key, &body);
    return rc == 0 ? row_channel_decode(key, body, out) : rc;
}

static enum row_database value_database(struct bytes key)
{
    return store_is_record(key) ? ROW_RECORDS : ROW_VALUES;
}

int store_get_value(struct store_read *read, struct bytes key, struct bytes *out)
{
    return get_row(read, value_database(key), key, out);
}

int store_seek_value(struct store_read *read, struct bytes from, bool is_exclusive,
                     struct bytes *out_key, struct bytes *out_value)
{
    return seek_row(read, value_database(from), from, is_exclusive, out_key, out_value);
}

/* ---- messages ---- */

static int open_message(struct bytes key, struct bytes value, struct row_message *out)
{
    struct bytes body;
    uint64_t hash;
    int rc = row_open(ROW_MESSAGES, key, value, &body, &hash);
    return rc == 0 ? row_message_decode(body, out) : rc;
}

static int open_run(uint64_t channel_number, MDB_val item, struct row_run *out)
{
    struct row_key channel = row_number_key(channel_number);
    struct row_key key;
    uint64_t hash;
    int rc = row_item_open(ROW_RUNS, row_key_bytes(&channel), store_bytes_of(item), &key, &hash);
    return rc == 0 ? row_run_decode(row_key_bytes(&key), out) : rc;
}

/* Finds the run that holds the message if it exists: the last run that begins at or before it. */
static int find_run(struct store_read *read, uint64_t channel_number, uint64_t sequence,
                    struct row_run *out)
{
    const struct lmdb_store *store = read->store;
    MDB_cursor *cursor = NULL; /* gcc 14 does not see that it is set */
    int rc = store_read_cursor(read, ROW_RUNS, &cursor);
    if (rc != 0) {
        return rc;
    }
    struct row_run wanted = {.channel_number = channel_number, .sequence = sequence};
    struct row_key first = row_run_key(&wanted);
    size_t key_size = first.size - ROW_RUN_BYTES;
    uint8_t item[ROW_RUN_BYTES + ROW_CHECKSUM_BYTES] = {0};
    memcpy(item, first.data + key_size, ROW_RUN_BYTES);
    MDB_val key = {.mv_size = key_size, .mv_data = first.data};
    MDB_val found = {.mv_size = sizeof(item), .mv_data = item};
    rc = store_cursor_get(store, cursor, &key, &found, MDB_GET_BOTH_RANGE);
    if (rc == ERR_NOT_FOUND) {
        /* After the begin of the channel's last run, or the channel has none. */
        rc = store_cursor_get(store, cursor, &key, &found, MDB_SET);
        if (rc == 0) {
            rc = store_cursor_get(store, cursor, &key, &found, MDB_LAST_DUP);
        }
        return rc == 0 ? open_run(channel_number, found, out) : rc;
    }
    struct row_run run;
    if (rc == 0) {
        rc = open_run(channel_number, found, &run);
    }
    if (rc == 0 && run.sequence > sequence) {
        rc = store_cursor_get(store, cursor, &key, &found, MDB_PREV_DUP);
        if (rc == 0) {
            rc = open_run(channel_number, found, &run);
        }
    }
    if (rc == 0) {
        *out = run;
    }
    return rc;
}

/* Moves the cursor of `messages` to the message. */
static int find_message(struct store_read *read, uint64_t channel_number, uint64_t sequence,
                        struct row_message *out)
{
    struct row_run run;
    int rc = find_run(read, channel_number, sequence, &run);
    if (rc != 0) {
        return rc;
    }
    MDB_cursor *cursor;
    rc = store_read_cursor(read, ROW_MESSAGES, &cursor);
    if (rc != 0) {
        return rc;
    }
    uint64_t position = run.position + (sequence - run.sequence);
    if (position < run.position || position > ROW_POSITION_MAX) {
        return ERR_NOT_FOUND;
    }
    struct row_key wanted = row_number_key(position);
    MDB_val key = store_val(row_key_bytes(&wanted));
    MDB_val value = {0};
    rc = store_cursor_get(read->store, cursor, &key, &value, MDB_SET_KEY);
    if (rc == 0) {
        rc = open_message(store_bytes_of(key), store_bytes_of(value), out);
    }
    /* A run has at least its first message. */
    if (rc == ERR_NOT_FOUND && sequence == run.sequence) {
        return ERR_CORRUPT;
    }
    bool is_found = rc == 0 && out->channel_number == channel_number && out->sequence == sequence;
    return rc == 0 && !is_found ? ERR_NOT_FOUND : rc;
}

/* Moves to the next message if it is the wanted one. */
static int step_to_message(struct store_read *read, uint64_t channel_number, uint64_t sequence,
                           struct row_message *out)
{
    if (!read->has_place || read->place_channel != channel_number ||
        read->place_sequence + 1 != sequence) {
        return ERR_NOT_FOUND;
    }
    MDB_val key = {0}, value = {0};
    int rc = store_cursor_get(read->store, read->cursors[ROW_MESSAGES], &key, &value, MDB_NEXT);
    if (rc == 0) {
        rc = open_message(store_bytes_of(key), store_bytes_of(value), out);
    }
    if (rc != 0) {
        return rc;
    }
    return out->channel_number == channel_number && out->sequence == sequence ? 0 : ERR_NOT_FOUND;
}

/* Finds the message after `after_sequence`, and remembers its place. */
static int next_row(struct store_read *read, uint64_t channel_number, uint64_t after_sequence,
                    struct row_message *out)
{
    if (after_sequence == UINT64_MAX) {
        return ERR_NOT_FOUND;
    }
    uint64_t sequence = after_sequence + 1;
    int rc = step_to_message(read, channel_number, sequence, out);
    read->has_place = false;
    if (rc == ERR_NOT_FOUND) {
        rc = find_message(read, channel_number, sequence, out);
    }
    if (rc == 0) {
        read->has_place = true;
        read->place_channel = channel_number;
        read->place_sequence = sequence;
    }
    return rc;
}

int store_next_message(struct store_read *read, uint64_t channel_number, uint64_t after_sequence,
                       struct message **out)
{
    struct row_message row;
    int rc = next_row(read, channel_number, after_sequence, &row);
    struct message *message = rc == 0 ? row_message_create(&row) : NULL;
    if (rc == 0 && message == NULL) {
        return ERR_NOMEM;
    }
    if (rc == 0) {
        *out = message;
    }
    return rc;
}

int store_find_message_key(struct store_read *read, uint64_t channel_number, uint64_t sequence,
                           struct row_key *out)
{
    struct row_message row;
    int rc = find_message(read, channel_number, sequence, &row);
    MDB_val key = {0}, value = {0};
    if (rc == 0) {
        rc = store_cursor_get(read->store, read->cursors[ROW_MESSAGES], &key, &value,
                              MDB_GET_CURRENT);
    }
    if (rc == 0) {
        out->size = key.mv_size;
        memcpy(out->data, key.mv_data, key.mv_size);
    }
    return rc;
}

int store_next_extent(struct store_read *read, uint64_t channel_number, uint64_t after_sequence,
                      struct store_extent *out)
{
    struct row_message row;
    int rc = next_row(read, channel_number, after_sequence, &row);
    if (rc == 0) {
        *out = (struct store_extent){.bytes = row_message_stored_bytes(&row),
                                     .timestamp_ms = row.timestamp_ms};
    }
    return rc;
}

int store_get_sum(struct store_read *read, uint64_t channel_number, uint64_t sequence,
                  struct store_sum *out)
{
    struct row_key key = row_sum_key(channel_number, sequence);
    struct bytes body;
    int rc = get_row(read, ROW_SUMS, row_key_bytes(&key), &body);
    return rc == 0 ? row_sum_decode(row_key_bytes(&key), body, out) : rc;
}

/* ---- client ids ---- */

/* Notes the sequence if the key has the wanted id. ERR_NOT_FOUND: it has another one. */
static int match_id(struct bytes key, const struct store_client_id *wanted, uint64_t *newest)
{
    struct store_client_id id;
    int rc = row_id_decode(key, &id);
    if (rc != 0) {
        return rc;
    }
    if (id.channel_number != wanted->channel_number ||
        memcmp(id.digest.bytes, wanted->digest.bytes, sizeof(id.digest.bytes)) != 0) {
        return ERR_NOT_FOUND;
    }
    *newest = id.sequence > *newest ? id.sequence : *newest;
    return 0;
}

/* An id that was forgotten and came again has several rows. */
static int find_recent(struct store_read *read, const struct store_client_id *wanted,
                       uint64_t *newest)
{
    MDB_cursor *cursor;
    int rc = store_read_cursor(read, ROW_RECENT, &cursor);
    struct row_key first = row_id_key(wanted);
    MDB_val key = store_val(row_key_bytes(&first));
    MDB_val value = {0};
    if (rc == 0) {
        rc = store_cursor_get(read->store, cursor, &key, &value, MDB_SET_RANGE);
    }
    while (rc == 0) {
        struct bytes body;
        uint64_t hash;
        rc = row_open(ROW_IDS, store_bytes_of(key), store_bytes_of(value), &body, &hash);
        if (rc == 0) {
            rc = match_id(store_bytes_of(key), wanted, newest);
        }
        if (rc == 0) {
            rc = store_cursor_get(read->store, cursor, &key, &value, MDB_NEXT);
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int find_settled(struct store_read *read, const struct store_client_id *wanted,
                        uint64_t *newest)
{
    MDB_cursor *cursor;
    int rc = store_read_cursor(read, ROW_IDS, &cursor);
    struct row_key first = row_id_key(wanted);
    size_t key_size = first.size - ROW_ID_BYTES;
    uint8_t item[ROW_ID_BYTES + ROW_CHECKSUM_BYTES] = {0};
    memcpy(item, first.data + key_size, ROW_ID_BYTES);
    MDB_val key = {.mv_size = key_size, .mv_data = first.data};
    MDB_val value = {.mv_size = sizeof(item), .mv_data = item};
    if (rc == 0) {
        rc = store_cursor_get(read->store, cursor, &key, &value, MDB_GET_BOTH_RANGE);
    }
    while (rc == 0) {
        struct row_key row;
        uint64_t hash;
        rc = row_item_open(ROW_IDS, (struct bytes){first.data, key_size}, store_bytes_of(value),
                           &row, &hash);
        if (rc == 0) {
            rc = match_id(row_key_bytes(&row), wanted, newest);
        }
        if (rc == 0) {
            rc = store_cursor_get(read->store, cursor, &key, &value, MDB_NEXT_DUP);
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int store_get_client_id(struct store_read *read, uint64_t channel_number,
                        const struct client_id_digest *digest, uint64_t *out_sequence)
{
    const struct store_client_id wanted = {.channel_number = channel_number, .digest = *digest};
    uint64_t newest = 0;
    /* No channel has the number 0: the keys of tables begin with it. */
    int rc = channel_number != 0 ? id_tables_find(read, &wanted, &newest) : ERR_NOT_FOUND;
    if (rc == 0) {
        rc = find_recent(read, &wanted, &newest);
    }
    if (rc == 0) {
        rc = find_settled(read, &wanted, &newest);
    }
    if (rc == 0 && newest == 0) {
        return ERR_NOT_FOUND;
    }
    if (rc == 0) {
        *out_sequence = newest;
    }
    return rc;
}
