/* Removes what trimming has left: rows of messages that are gone for readers, and client ids that
 * are forgotten. In small steps, on the store thread: with each commit, and alone when it is idle.
 * `garbage` says what is left to do, so a restart goes on.
 *
 * Messages go from the front of a channel's first run, which then begins later. Client ids lie in
 * the order of their digests: a pass reads all ids of a channel. It begins when half of them can
 * go, so that it reads at most two rows for each that it removes. */
#include "store/lmdb_internal.h"

#include "base/check.h"
#include "base/errors.h"
#include "store/ids/tables.h"

#include <string.h>

#define GARBAGE_ROWS_MAX 256u /* looked at in one step without finding work */

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* ---- notes ---- */

static int read_garbage(struct store_writer *writer, MDB_cursor *cursor, struct bytes key,
                        struct row_garbage *out)
{
    struct bytes body;
    *out = (struct row_garbage){0};
    int rc = store_discount_row(writer, cursor, ROW_GARBAGE, key, &body);
    return rc == 0 ? row_garbage_decode(body, out) : rc;
}

/* Replaces the row, which was discounted if there was one; removes it when nothing is left. */
static int write_garbage(struct store_writer *writer, MDB_cursor *cursor, struct bytes key,
                         const struct row_garbage *garbage, bool is_there)
{
    bool is_clean = garbage->messages_to == 0 && garbage->ids_swept == garbage->ids_to &&
                    (garbage->ids_to == 0 || garbage->ids_to == garbage->last_sequence);
    if (is_clean) {
        return is_there ? store_error_of(mdb_cursor_del(cursor, 0)) : 0;
    }
    uint8_t body[ROW_GARBAGE_BODY_BYTES_MAX];
    size_t size = row_garbage_encode(garbage, body);
    return store_put_row(writer, cursor, ROW_GARBAGE, key, (struct bytes){body, size}, 0);
}

/* Client ids up to it can go. */
static uint64_t ids_end(const struct store_channel *channel)
{
    return smaller(channel->state.forgotten_sequence, store_gone_sequence(&channel->state));
}

int store_note_garbage(struct store_writer *writer, const struct store_channel *old,
                       const struct store_channel *channel)
{
    /* Later messages were trimmed before they were written. */
    const uint64_t gone = store_gone_sequence(&channel->state);
    uint64_t messages = smaller(gone, old->state.last_sequence) -
                        smaller(store_gone_sequence(&old->state), old->state.last_sequence);
    if (messages == 0 && ids_end(channel) == ids_end(old)) {
        return 0;
    }
    MDB_cursor *cursor;
    int rc = store_writer_cursor(writer, ROW_GARBAGE, &cursor);
    if (rc != 0) {
        return rc;
    }
    struct row_key key = row_number_key(channel->number);
    struct row_garbage garbage;
    rc = read_garbage(writer, cursor, row_key_bytes(&key), &garbage);
    if (rc == 0 || rc == ERR_NOT_FOUND) {
        garbage.messages_to = messages > 0 ? gone : garbage.messages_to;
        garbage.ids_to = ids_end(channel);
        garbage.last_sequence = channel->state.last_sequence;
        rc = write_garbage(writer, cursor, row_key_bytes(&key), &garbage, rc == 0);
    }
    writer->state.garbage_messages += messages;
    writer->sweep.is_clean = false;
    writer->sweep.is_round_idle = false;
    mdb_cursor_close(cursor);
    return rc;
}

/* ---- messages ---- */

/* A channel's first run, while rows go from its front. */
struct shrinking_run {
    struct row_run run;
    uint64_t messages_to;
    bool is_over; /* the next row is not of this run */
};

/* Reads the row at the cursor. Sets is_over when it is not the run's next message. */
static int look_at_message(struct store_writer *writer, MDB_val key, MDB_val value,
                           struct shrinking_run *shrinking, uint64_t *hash)
{
    struct bytes body;
    struct row_message row;
    if (!store_is_sane(writer, &key) || !store_is_sane(writer, &value)) {
        return ERR_CORRUPT;
    }
    int rc = row_open(ROW_MESSAGES, store_bytes_of(key), store_bytes_of(value), &body, hash);
    if (rc == 0) {
        rc = row_message_decode(body, &row);
    }
    if (rc == 0) {
        struct row_key expected = row_number_key(shrinking->run.position);
        shrinking->is_over = row.channel_number != shrinking->run.channel_number ||
                             row.sequence != shrinking->run.sequence ||
                             !bytes_equal(row_key_bytes(&expected), store_bytes_of(key));
    }
    return rc;
}

/* Removes the sum at a message that goes. */
static int remove_sum(struct store_writer *writer, const struct row_run *run)
{
    if (run->sequence % STORE_SUM_MESSAGES != 0) {
        return 0;
    }
    MDB_cursor *cursor;
    int rc = store_writer_cursor(writer, ROW_SUMS, &cursor);
    if (rc != 0) {
        return rc;
    }
    struct row_key key = row_sum_key(run->channel_number, run->sequence);
    struct bytes body;
    rc = store_discount_row(writer, cursor, ROW_SUMS, row_key_bytes(&key), &body);
    if (rc == 0) {
        rc = store_error_of(mdb_cursor_del(cursor, 0));
    }
    mdb_cursor_close(cursor);
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

/* Removes rows from the run's front until it is over, it reaches what stays, or `*left` is 0. */
static int shrink_run(struct store_writer *writer, struct shrinking_run *shrinking, uint64_t *left)
{
    MDB_cursor *cursor;
    int rc = store_writer_cursor(writer, ROW_MESSAGES, &cursor);
    if (rc != 0) {
        return rc;
    }
    struct row_key first = row_number_key(shrinking->run.position);
    MDB_val key = store_val(row_key_bytes(&first));
    MDB_val value = {0};
    rc = store_error_of(mdb_cursor_get(cursor, &key, &value, MDB_SET_KEY));
    while (rc == 0) {
        uint64_t hash;
        rc = look_at_message(writer, key, value, shrinking, &hash);
        if (rc != 0 || shrinking->is_over || *left == 0 ||
            shrinking->run.sequence > shrinking->messages_to) {
            break;
        }
        struct row_key gone = row_number_key(shrinking->run.position);
        rc = store_error_of(mdb_cursor_del(cursor, 0));
        if (rc != 0) {
            break;
        }
        store_account(writer, ROW_MESSAGES, row_key_bytes(&gone), NULL, -1, hash);
        rc = remove_sum(writer, &shrinking->run);
        if (rc != 0) {
            break;
        }
        CHECK(writer->state.garbage_messages > 0);
        writer->state.garbage_messages--;
        shrinking->run.sequence++;
        shrinking->run.position++;
        --*left;
        /* After a deletion the cursor is before the next row. */
        rc = store_error_of(mdb_cursor_get(cursor, &key, &value, MDB_NEXT));
    }
    shrinking->is_over |= rc == ERR_NOT_FOUND; /* the last row of all */
    mdb_cursor_close(cursor);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Works on the channel's first run. Sets `is_done` when no message is left to remove. */
static int sweep_run(struct store_writer *writer, MDB_cursor *runs, const struct row_key *channel,
                     uint64_t messages_to, uint64_t *left, bool *is_done)
{
    MDB_val key = store_val(row_key_bytes(channel));
    MDB_val value = {0};
    int rc = store_error_of(mdb_cursor_get(runs, &key, &value, MDB_SET_KEY));
    if (rc != 0) {
        *is_done = rc == ERR_NOT_FOUND;
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    struct row_key whole;
    uint64_t hash;
    struct shrinking_run shrinking = {.messages_to = messages_to};
    rc = store_is_sane(writer, &value)
             ? row_item_open(ROW_RUNS, row_key_bytes(channel), store_bytes_of(value), &whole, &hash)
             : ERR_CORRUPT;
    if (rc == 0) {
        rc = row_run_decode(row_key_bytes(&whole), &shrinking.run);
    }
    if (rc != 0) {
        return rc;
    }
    *is_done = shrinking.run.sequence > messages_to;
    if (*is_done) {
        return 0;
    }
    rc = shrink_run(writer, &shrinking, left);
    if (rc == 0) {
        /* The views ended with the first change. */
        key = store_val(row_key_bytes(channel));
        rc = store_error_of(mdb_cursor_get(runs, &key, &value, MDB_SET_KEY));
    }
    if (rc == 0) {
        rc = store_remove_item(writer, runs, ROW_RUNS, key, value);
    }
    if (rc == 0 && !shrinking.is_over) {
        struct row_key later = row_run_key(&shrinking.run);
        rc = store_put_item(writer, runs, ROW_RUNS, &later, MDB_NODUPDATA);
    }
    return rc;
}

static int sweep_messages(struct store_writer *writer, const struct row_key *channel,
                          uint64_t messages_to, uint64_t *left, bool *is_done)
{
    MDB_cursor *runs;
    int rc = store_writer_cursor(writer, ROW_RUNS, &runs);
    if (rc != 0) {
        return rc;
    }
    *is_done = false;
    while (rc == 0 && !*is_done && *left > 0) {
        rc = sweep_run(writer, runs, channel, messages_to, left, is_done);
    }
    mdb_cursor_close(runs);
    return rc;
}

/* ---- client ids ---- */

/* Finds the first id of the channel at or after the position. */
static int seek_id(struct store_writer *writer, MDB_cursor *cursor, const struct row_key *channel,
                   MDB_val *key, MDB_val *value)
{
    const struct row_key *position = &writer->sweep.position;
    if (writer->sweep.database == ROW_RECENT) {
        *key = store_val(row_key_bytes(position));
        return store_error_of(mdb_cursor_get(cursor, key, value, MDB_SET_RANGE));
    }
    *key = store_val(row_key_bytes(channel));
    if (position->size == channel->size) {
        return store_error_of(mdb_cursor_get(cursor, key, value, MDB_SET_KEY));
    }
    uint8_t item[ROW_SEALED_BYTES_MAX] = {0};
    memcpy(item, position->data + channel->size, ROW_ID_BYTES);
    *value = (MDB_val){.mv_size = ROW_ID_BYTES + ROW_CHECKSUM_BYTES, .mv_data = item};
    return store_error_of(mdb_cursor_get(cursor, key, value, MDB_GET_BOTH_RANGE));
}

static int open_id(struct store_writer *writer, const struct row_key *channel, MDB_val key,
                   MDB_val value, struct row_key *whole, uint64_t *hash)
{
    if (!store_is_sane(writer, &key) || !store_is_sane(writer, &value)) {
        return ERR_CORRUPT;
    }
    if (writer->sweep.database == ROW_IDS) {
        return row_item_open(ROW_IDS, row_key_bytes(channel), store_bytes_of(value), whole, hash);
    }
    struct bytes body;
    if (key.mv_size > sizeof(whole->data)) {
        return ERR_CORRUPT;
    }
    whole->size = key.mv_size;
    memcpy(whole->data, key.mv_data, key.mv_size);
    return row_open(ROW_IDS, store_bytes_of(key), store_bytes_of(value), &body, hash);
}

/* Looks at one id, and removes it if it is forgotten. ERR_NOT_FOUND: the channel has no more in
 * this database. */
static int sweep_id(struct store_writer *writer, MDB_cursor *cursor, const struct row_key *channel)
{
    MDB_val key, value = {0};
    struct row_key whole;
    struct store_client_id id;
    uint64_t hash;
    int rc = seek_id(writer, cursor, channel, &key, &value);
    if (rc == 0) {
        rc = open_id(writer, channel, key, value, &whole, &hash);
    }
    if (rc == 0) {
        rc = row_id_decode(row_key_bytes(&whole), &id);
    }
    if (rc != 0) {
        return rc;
    }
    if (id.channel_number != writer->sweep.channel_number) {
        return ERR_NOT_FOUND;
    }
    if (id.sequence <= writer->sweep.ids_to && writer->sweep.database == ROW_IDS) {
        rc = store_remove_item(writer, cursor, ROW_IDS, key, value);
    } else if (id.sequence <= writer->sweep.ids_to) {
        rc = store_error_of(mdb_cursor_del(cursor, 0));
        if (rc == 0) {
            store_account(writer, ROW_RECENT, row_key_bytes(&whole), NULL, -1, hash);
        }
    }
    /* The key after this one; no two ids of a message have the same digest. */
    id.sequence++;
    writer->sweep.position = row_id_key(&id);
    return rc;
}

/* Notes that the pass is complete. Until then a restart begins it again. */
static int finish_pass(struct store_writer *writer, const struct row_key *channel)
{
    MDB_cursor *cursor;
    struct row_garbage garbage;
    int rc = store_writer_cursor(writer, ROW_GARBAGE, &cursor);
    if (rc != 0) {
        return rc;
    }
    rc = read_garbage(writer, cursor, row_key_bytes(channel), &garbage);
    if (rc == 0) {
        garbage.ids_swept = writer->sweep.ids_to;
        rc = write_garbage(writer, cursor, row_key_bytes(channel), &garbage, true);
    }
    mdb_cursor_close(cursor);
    writer->sweep.is_running = false;
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

/* Goes on with the running pass. */
static int sweep_ids(struct store_writer *writer, uint64_t *left)
{
    struct store_sweep *sweep = &writer->sweep;
    if (!sweep->has_passed_tables) {
        int rc = id_tables_sweep(writer, left);
        if (rc != ERR_NOT_FOUND) {
            return rc;
        }
        sweep->has_passed_tables = true;
    }
    struct row_key channel = row_number_key(sweep->channel_number);
    MDB_cursor *cursor;
    int rc = store_writer_cursor(writer, sweep->database, &cursor);
    if (rc != 0) {
        return rc;
    }
    while (rc == 0 && *left > 0) {
        rc = sweep_id(writer, cursor, &channel);
        --*left;
    }
    mdb_cursor_close(cursor);
    if (rc == ERR_NOT_FOUND && sweep->database == ROW_IDS) {
        return finish_pass(writer, &channel);
    }
    if (rc == ERR_NOT_FOUND) {
        sweep->database = ROW_IDS;
        sweep->position = channel;
        rc = 0;
    }
    return rc;
}

/* ---- steps ---- */

static bool are_ids_due(const struct row_garbage *garbage)
{
    uint64_t forgotten = garbage->ids_to - smaller(garbage->ids_swept, garbage->ids_to);
    return forgotten > 0 && forgotten >= garbage->last_sequence - garbage->ids_to;
}

/* Finds the next row of `garbage` after the one that was served last. */
static int next_garbage(struct store_writer *writer, MDB_cursor *cursor, struct row_key *key,
                        struct row_garbage *out)
{
    const struct row_key *after = &writer->sweep.garbage_position;
    MDB_val found = store_val(row_key_bytes(after));
    MDB_val value = {0};
    int rc = store_error_of(
        mdb_cursor_get(cursor, &found, &value, after->size > 0 ? MDB_SET_RANGE : MDB_FIRST));
    if (rc == 0 && after->size > 0 && bytes_equal(store_bytes_of(found), row_key_bytes(after))) {
        rc = store_error_of(mdb_cursor_get(cursor, &found, &value, MDB_NEXT));
    }
    struct bytes body;
    uint64_t hash;
    if (rc != 0) {
        return rc;
    }
    if (!store_is_sane(writer, &found) || !store_is_sane(writer, &value) ||
        found.mv_size > sizeof(key->data)) {
        return ERR_CORRUPT;
    }
    rc = row_open(ROW_GARBAGE, store_bytes_of(found), store_bytes_of(value), &body, &hash);
    if (rc == 0) {
        rc = row_garbage_decode(body, out);
    }
    key->size = found.mv_size;
    memcpy(key->data, found.mv_data, found.mv_size);
    return rc;
}

/* Serves one channel. Its row may say afterwards that more is left. */
static int serve_channel(struct store_writer *writer, MDB_cursor *cursor, const struct row_key *key,
                         struct row_garbage garbage, uint64_t *left)
{
    struct store_sweep *sweep = &writer->sweep;
    int rc = 0;
    if (garbage.messages_to != 0) {
        bool is_done;
        rc = sweep_messages(writer, key, garbage.messages_to, left, &is_done);
        garbage.messages_to = is_done ? 0 : garbage.messages_to;
    }
    if (rc == 0 && !sweep->is_running && are_ids_due(&garbage)) {
        uint64_t number = 0;
        if (fields_get_integer(key->data, key->size, &number) != key->size) {
            return ERR_CORRUPT;
        }
        sweep->is_running = true;
        sweep->channel_number = number;
        sweep->ids_to = garbage.ids_to;
        sweep->has_passed_tables = false;
        sweep->in_tables = (struct id_position){0};
        sweep->database = ROW_RECENT;
        sweep->position = *key;
    }
    struct row_garbage before;
    if (rc == 0) {
        rc = read_garbage(writer, cursor, row_key_bytes(key), &before);
    }
    return rc == 0 ? write_garbage(writer, cursor, row_key_bytes(key), &garbage, true) : rc;
}

int store_sweep_rows(struct store_writer *writer, uint64_t rows_max, bool *is_done)
{
    struct store_sweep *sweep = &writer->sweep;
    uint64_t left = rows_max;
    *is_done = sweep->is_clean && !sweep->is_running;
    if (*is_done) {
        return 0;
    }
    MDB_cursor *cursor;
    int rc = store_writer_cursor(writer, ROW_GARBAGE, &cursor);
    if (rc != 0) {
        return rc;
    }
    for (uint32_t looked_at = 0; rc == 0 && left > 0 && looked_at < GARBAGE_ROWS_MAX; looked_at++) {
        if (sweep->is_running) {
            rc = sweep_ids(writer, &left);
            continue;
        }
        struct row_key key;
        struct row_garbage garbage;
        rc = next_garbage(writer, cursor, &key, &garbage);
        if (rc == ERR_NOT_FOUND) {
            /* The end of a round. It was clean if no row had work. */
            rc = 0;
            bool was_idle = sweep->is_round_idle;
            sweep->garbage_position.size = 0;
            sweep->is_round_idle = true;
            if (was_idle) {
                sweep->is_clean = true;
                break;
            }
        } else if (rc == 0) {
            sweep->garbage_position = key;
            if (garbage.messages_to != 0 || are_ids_due(&garbage)) {
                sweep->is_round_idle = false;
                rc = serve_channel(writer, cursor, &key, garbage, &left);
            }
        }
    }
    mdb_cursor_close(cursor);
    *is_done = sweep->is_clean && !sweep->is_running;
    return rc;
}

static int try_sweep(struct lmdb_store *store, uint64_t rows_max, bool *is_done)
{
    struct store_writer writer;
    bool is_end = false;
    int rc = store_writer_begin(&writer, store);
    if (rc != 0) {
        return rc;
    }
    rc = store_sweep_rows(&writer, rows_max, &is_end);
    if (rc == 0) {
        rc = store_state_write(store, writer.txn, &writer.state);
    }
    rc = store_writer_end(&writer, rc);
    if (rc == 0) {
        *is_done = is_end;
    }
    return rc;
}

int store_sweep(struct store *base, uint64_t rows_max, bool *is_done)
{
    struct lmdb_store *store = (struct lmdb_store *)base;
    *is_done = store->sweep.is_clean && !store->sweep.is_running;
    if (*is_done) {
        return 0;
    }
    /* Each page that a step changes is copied first: a nearly full store takes smaller steps. */
    int rc = try_sweep(store, rows_max, is_done);
    if (rc == ERR_NO_SPACE) {
        /* LMDB reuses the pages that a transaction has freed only after the next one. */
        rc = try_sweep(store, 0, is_done);
        rc = rc == 0 ? try_sweep(store, rows_max, is_done) : rc;
    }
    while (rc == ERR_NO_SPACE && rows_max > 1) {
        rows_max = (rows_max + 7) / 8;
        rc = try_sweep(store, rows_max, is_done);
    }
    return rc;
}
