/* Converts a store of format 1, in which a client id's row led to its message and channels knew
 * neither bytes nor limits. Rows of messages, runs and values stay as they are.
 *
 * First all messages are read, in slices: each slice writes their client ids, the sums, and what
 * each channel has had so far (the database `upgrade`), in one durable transaction with the
 * position that it has reached. The last transaction writes the channels' rows, drops what is old,
 * and sets the new version. Until then the store is one of format 1, which older programs open and
 * extend: new messages only follow. */
#include "store/lmdb_internal.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "base/log.h"

#include <stdlib.h>
#include <string.h>

#define SLICE_MESSAGES 50000u
#define SLICE_BYTES (64u << 20)

/* What a channel has had up to the position. */
struct upgrade_channel {
    uint64_t number; /* 0: none */
    uint64_t total_bytes;
    uint64_t history_hash;
    int64_t first_timestamp_ms;
};

struct upgrade {
    struct store_writer writer;
    MDB_dbi channels; /* the database `upgrade`: channel number -> numbered fields */
    uint64_t position;
    struct upgrade_channel channel; /* of the last message that was read */
    struct row_key *ids;            /* of the slice: SLICE_MESSAGES */
    size_t id_count;
};

/* ---- progress, in the meta row `upgrade` ---- */

/* Numbers; then the secret, unless a program of format 2 began. It is kept there because an older
 * program may change the membership in between. */
enum { PROGRESS_NUMBERS = 5, PROGRESS_SECRET_OFFSET = PROGRESS_NUMBERS * sizeof(uint64_t) };

static void progress_numbers(struct upgrade *upgrade, uint64_t *numbers[PROGRESS_NUMBERS])
{
    struct store_totals *totals = upgrade->writer.state.totals;
    numbers[0] = &upgrade->position;
    numbers[1] = &totals[ROW_IDS].rows;
    numbers[2] = &totals[ROW_IDS].hash;
    numbers[3] = &totals[ROW_SUMS].rows;
    numbers[4] = &totals[ROW_SUMS].hash;
}

static int read_progress(struct upgrade *upgrade)
{
    struct bytes body;
    uint64_t *numbers[PROGRESS_NUMBERS];
    progress_numbers(upgrade, numbers);
    int rc = store_meta_row_read(upgrade->writer.store, upgrade->writer.txn, "upgrade", &body);
    struct store_meta *meta = &upgrade->writer.state.meta;
    if (rc != 0) {
        client_id_derive_secret((struct bytes){meta->config, meta->config_size}, &meta->secret);
    } else if (body.size == PROGRESS_SECRET_OFFSET + sizeof(meta->secret)) {
        memcpy(&meta->secret, (const uint8_t *)body.data + PROGRESS_SECRET_OFFSET,
               sizeof(meta->secret));
    } else if (body.size != PROGRESS_SECRET_OFFSET) {
        return ERR_CORRUPT;
    }
    for (size_t i = 0; i < PROGRESS_NUMBERS; i++) {
        *numbers[i] = rc == 0 ? load_u64((const uint8_t *)body.data + i * sizeof(uint64_t)) : 0;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int write_progress(struct upgrade *upgrade)
{
    const struct client_id_secret *secret = &upgrade->writer.state.meta.secret;
    uint8_t value[ROW_CHECKSUM_BYTES + PROGRESS_SECRET_OFFSET + sizeof(*secret)];
    memcpy(value + ROW_CHECKSUM_BYTES + PROGRESS_SECRET_OFFSET, secret, sizeof(*secret));
    uint64_t *numbers[PROGRESS_NUMBERS];
    progress_numbers(upgrade, numbers);
    for (size_t i = 0; i < PROGRESS_NUMBERS; i++) {
        store_u64(value + ROW_CHECKSUM_BYTES + i * sizeof(uint64_t), *numbers[i]);
    }
    return store_meta_row_write(upgrade->writer.store, upgrade->writer.txn, "upgrade", value,
                                sizeof(value));
}

/* ---- channels so far ---- */

static int load_channel(struct upgrade *upgrade, uint64_t number, struct upgrade_channel *out)
{
    struct row_key key = row_number_key(number);
    MDB_val mdb_key = store_val(row_key_bytes(&key));
    MDB_val value;
    *out = (struct upgrade_channel){.number = number};
    int rc = store_error_of(mdb_get(upgrade->writer.txn, upgrade->channels, &mdb_key, &value));
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    uint64_t values[4] = {0};
    if (!store_is_sane(&upgrade->writer, &value) || value.mv_size != sizeof(values)) {
        return ERR_CORRUPT;
    }
    memcpy(values, value.mv_data, sizeof(values));
    if (values[3] != checksum64(values, 3 * sizeof(values[0]))) {
        return ERR_CORRUPT;
    }
    out->total_bytes = values[0];
    out->history_hash = values[1];
    out->first_timestamp_ms = (int64_t)values[2];
    return 0;
}

static int save_channel(struct upgrade *upgrade)
{
    const struct upgrade_channel *channel = &upgrade->channel;
    if (channel->number == 0) {
        return 0;
    }
    uint64_t values[4] = {channel->total_bytes, channel->history_hash,
                          (uint64_t)channel->first_timestamp_ms};
    values[3] = checksum64(values, 3 * sizeof(values[0]));
    struct row_key key = row_number_key(channel->number);
    MDB_val mdb_key = store_val(row_key_bytes(&key));
    MDB_val value = {.mv_size = sizeof(values), .mv_data = values};
    return store_error_of(mdb_put(upgrade->writer.txn, upgrade->channels, &mdb_key, &value, 0));
}

/* ---- messages ---- */

static int put_sum(struct upgrade *upgrade, const struct row_message *row)
{
    MDB_cursor *cursor;
    int rc = store_writer_cursor(&upgrade->writer, ROW_SUMS, &cursor);
    if (rc != 0) {
        return rc;
    }
    struct store_sum sum = {.channel_number = row->channel_number,
                            .sequence = row->sequence,
                            .total_bytes = upgrade->channel.total_bytes,
                            .timestamp_ms = row->timestamp_ms};
    struct row_key key = row_sum_key(sum.channel_number, sum.sequence);
    uint8_t body[ROW_SUM_BODY_BYTES_MAX];
    size_t size = row_sum_encode(&sum, body);
    rc = store_put_row(&upgrade->writer, cursor, ROW_SUMS, row_key_bytes(&key),
                       (struct bytes){body, size}, MDB_NOOVERWRITE);
    mdb_cursor_close(cursor);
    return rc;
}

static int read_message(struct upgrade *upgrade, const struct row_message *row)
{
    struct upgrade_channel *channel = &upgrade->channel;
    int rc = 0;
    if (channel->number != row->channel_number) {
        rc = save_channel(upgrade);
        if (rc == 0) {
            rc = load_channel(upgrade, row->channel_number, channel);
        }
    }
    struct message *message = rc == 0 ? row_message_create(row) : NULL;
    if (message == NULL) {
        return rc == 0 ? ERR_NOMEM : rc;
    }
    channel->first_timestamp_ms =
        row->sequence == 1 ? row->timestamp_ms : channel->first_timestamp_ms;
    channel->total_bytes += message_stored_bytes(message);
    channel->history_hash += message_hash(message);
    message_unref(message);
    if (row->client_id.size > 0) {
        struct store_client_id id = {.channel_number = row->channel_number,
                                     .sequence = row->sequence};
        client_id_digest(&upgrade->writer.state.meta.secret, row->client_id, (struct bytes){0},
                         &id.digest);
        upgrade->ids[upgrade->id_count++] = row_id_key(&id);
    }
    return row->sequence % STORE_SUM_MESSAGES == 0 ? put_sum(upgrade, row) : 0;
}

static int compare_keys(const void *left, const void *right)
{
    const struct row_key *a = left;
    const struct row_key *b = right;
    return memcmp(a->data, b->data, a->size < b->size ? a->size : b->size);
}

static int put_ids(struct upgrade *upgrade)
{
    MDB_cursor *cursor;
    int rc = store_writer_cursor(&upgrade->writer, ROW_IDS, &cursor);
    if (rc != 0) {
        return rc;
    }
    qsort(upgrade->ids, upgrade->id_count, sizeof(*upgrade->ids), compare_keys);
    for (size_t i = 0; i < upgrade->id_count && rc == 0; i++) {
        rc = store_put_item(&upgrade->writer, cursor, ROW_IDS, &upgrade->ids[i], MDB_NODUPDATA);
    }
    upgrade->id_count = 0;
    mdb_cursor_close(cursor);
    return rc;
}

/* Reads the messages of a slice. */
static int read_slice(struct upgrade *upgrade, bool *is_end)
{
    MDB_cursor *cursor;
    int rc = store_writer_cursor(&upgrade->writer, ROW_MESSAGES, &cursor);
    if (rc != 0) {
        return rc;
    }
    size_t bytes = 0;
    for (size_t i = 0; i < SLICE_MESSAGES && bytes < SLICE_BYTES && rc == 0; i++) {
        /* By key each time: views end when another database changes. */
        struct row_key key = row_number_key(upgrade->position + 1);
        MDB_val mdb_key = store_val(row_key_bytes(&key));
        MDB_val value = {0};
        struct bytes body;
        uint64_t hash;
        struct row_message row;
        rc = store_error_of(mdb_cursor_get(cursor, &mdb_key, &value, MDB_SET));
        if (rc != 0) {
            break;
        }
        rc = store_is_sane(&upgrade->writer, &value)
                 ? row_open(ROW_MESSAGES, row_key_bytes(&key), store_bytes_of(value), &body, &hash)
                 : ERR_CORRUPT;
        if (rc == 0) {
            rc = row_message_decode(body, &row);
        }
        if (rc == 0) {
            rc = read_message(upgrade, &row);
        }
        upgrade->position++;
        bytes += value.mv_size;
    }
    mdb_cursor_close(cursor);
    *is_end = rc == ERR_NOT_FOUND;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* ---- the last step ---- */

static int convert_channel(struct upgrade *upgrade, MDB_cursor *cursor, MDB_val value,
                           struct bytes id)
{
    struct store_channel channel;
    struct upgrade_channel so_far;
    struct bytes body;
    uint64_t hash;
    int rc = store_is_sane(&upgrade->writer, &value)
                 ? row_open(ROW_CHANNELS, id, store_bytes_of(value), &body, &hash)
                 : ERR_CORRUPT;
    if (rc == 0) {
        rc = row_channel_decode_old(id, body, &channel);
    }
    if (rc == 0) {
        rc = load_channel(upgrade, channel.number, &so_far);
    }
    if (rc != 0) {
        return rc;
    }
    channel.state.total_bytes = so_far.total_bytes;
    channel.state.history_hash = so_far.history_hash;
    channel.state.first_timestamp_ms = so_far.first_timestamp_ms;
    uint8_t encoded[ROW_CHANNEL_BODY_BYTES_MAX];
    size_t size = row_channel_encode(&channel, encoded);
    return store_put_row(&upgrade->writer, cursor, ROW_CHANNELS, id, (struct bytes){encoded, size},
                         0);
}

static int convert_channels(struct upgrade *upgrade)
{
    MDB_cursor *cursor;
    int rc = store_writer_cursor(&upgrade->writer, ROW_CHANNELS, &cursor);
    if (rc != 0) {
        return rc;
    }
    uint64_t expected = upgrade->writer.state.totals[ROW_CHANNELS].rows;
    upgrade->writer.state.totals[ROW_CHANNELS] = (struct store_totals){0};
    uint8_t id[ROW_KEY_BYTES_MAX];
    MDB_val key = {0}, value = {0};
    rc = store_error_of(mdb_cursor_get(cursor, &key, &value, MDB_FIRST));
    while (rc == 0) {
        if (!store_is_sane(&upgrade->writer, &key) || key.mv_size > sizeof(id)) {
            rc = ERR_CORRUPT;
            break;
        }
        memcpy(id, key.mv_data, key.mv_size);
        struct bytes own_id = {id, key.mv_size};
        rc = convert_channel(upgrade, cursor, value, own_id);
        if (rc == 0) {
            rc = store_error_of(mdb_cursor_get(cursor, &key, &value, MDB_NEXT));
        }
    }
    mdb_cursor_close(cursor);
    if (rc == ERR_NOT_FOUND) {
        rc = upgrade->writer.state.totals[ROW_CHANNELS].rows == expected ? 0 : ERR_CORRUPT;
    }
    return rc;
}

/* Drops a database of format 1. */
static int drop(struct upgrade *upgrade, const char *name, unsigned flags)
{
    MDB_dbi database;
    int rc = store_error_of(mdb_dbi_open(upgrade->writer.txn, name, flags, &database));
    return rc == 0 ? store_error_of(mdb_drop(upgrade->writer.txn, database, 1)) : rc;
}

static int delete_progress(struct upgrade *upgrade)
{
    MDB_val key = store_val(bytes_of_text("upgrade"));
    MDB_dbi meta = upgrade->writer.store->databases[ROW_META];
    int rc = store_error_of(mdb_del(upgrade->writer.txn, meta, &key, NULL));
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int finish(struct upgrade *upgrade)
{
    struct store_writer *writer = &upgrade->writer;
    int rc = convert_channels(upgrade);
    if (rc == 0) {
        rc = store_error_of(mdb_drop(writer->txn, upgrade->channels, 1));
    }
    if (rc == 0) {
        rc = drop(upgrade, "recent", 0);
    }
    if (rc == 0) {
        rc = drop(upgrade, "dedupe", MDB_DUPSORT | MDB_DUPFIXED);
    }
    if (rc == 0) {
        rc = delete_progress(upgrade);
    }
    if (rc == 0) {
        rc = store_format_write(writer->store, writer->txn, &writer->state.meta.secret);
    }
    return rc == 0 ? store_state_write(writer->store, writer->txn, &writer->state) : rc;
}

/* ---- transactions ---- */

/* One transaction: a slice, and after the last one the rest. */
static int step(struct upgrade *upgrade, bool *is_done)
{
    struct store_writer *writer = &upgrade->writer;
    int rc = store_writer_begin(writer, writer->store);
    if (rc != 0) {
        return rc;
    }
    rc = store_open_databases(writer->store, writer->txn, MDB_CREATE);
    if (rc == 0) {
        rc = store_error_of(mdb_dbi_open(writer->txn, "upgrade", MDB_CREATE, &upgrade->channels));
    }
    if (rc == 0) {
        rc = store_state_read_old(writer->store, writer->txn, &writer->state);
    }
    if (rc == 0) {
        writer->state.totals[ROW_RECENT] = (struct store_totals){0};
        writer->state.last_position = writer->state.totals[ROW_MESSAGES].rows;
        rc = read_progress(upgrade);
    }
    upgrade->channel.number = 0;
    if (rc == 0) {
        rc = read_slice(upgrade, is_done);
    }
    if (rc == 0) {
        rc = save_channel(upgrade);
    }
    if (rc == 0) {
        rc = put_ids(upgrade);
    }
    if (rc == 0 && *is_done && upgrade->position != writer->state.last_position) {
        rc = ERR_CORRUPT; /* rows are missing */
    }
    if (rc == 0) {
        rc = *is_done ? finish(upgrade) : write_progress(upgrade);
    }
    return store_writer_end(writer, rc);
}

int store_upgrade(struct lmdb_store *store)
{
    struct upgrade upgrade = {.writer.store = store};
    upgrade.ids = malloc(SLICE_MESSAGES * sizeof(*upgrade.ids));
    if (upgrade.ids == NULL) {
        return ERR_NOMEM;
    }
    log_info("store", "converting the store to a newer format; this node serves afterwards",
             LOG_STR("file", store->guard.path));
    bool is_done = false;
    int rc = 0;
    while (rc == 0 && !is_done) {
        rc = step(&upgrade, &is_done);
    }
    free(upgrade.ids);
    if (rc == 0) {
        log_info("store", "the store is converted", LOG_STR("file", store->guard.path),
                 LOG_U64("messages", store->state.meta.message_count));
    }
    return rc;
}
