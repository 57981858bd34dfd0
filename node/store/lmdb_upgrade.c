/* The migration of store format 1, in which a client id's row led to its message and channels knew
 * neither bytes nor limits. Rows of messages, runs and values stay as they are. One pass over the
 * messages gives the sums, the channels' new fields and the client ids, which are sorted on disk.
 *
 * Only the old databases named here are read. Release 71b341c converted in place: what an
 * unfinished attempt of it has left in the file is ignored. */
#include "store/migration.h"

#include "base/errors.h"
#include "store/sorter.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define SORT_BUFFER_RECORDS ((size_t)1 << 19) /* 16 MiB */

/* Upper estimates for the plan, with LMDB's overhead. */
enum {
    CHANNEL_GROWTH_BYTES = 4,  /* of every channel's row */
    CHANNEL_FIELDS_BYTES = 40, /* the new fields of a channel that has messages */
    SUM_BYTES = 128,           /* a row of `sums`, in a page that is half full */
    ITEM_KEY_BYTES = 128,      /* a channel's key in `runs` or `ids` */
};

/* A client id in the sorter: channel number, digest, sequence. That is the order of `ids`. */
enum { ID_DIGEST_OFFSET = 8, ID_SEQUENCE_OFFSET = ID_DIGEST_OFFSET + CLIENT_ID_DIGEST_BYTES };
static_assert(ID_SEQUENCE_OFFSET + 8 == SORTER_RECORD_BYTES, "a client id fills a record");

/* What the messages read so far add up to. */
struct channel_totals {
    uint64_t number;
    uint64_t total_bytes;
    uint64_t history_hash;
    int64_t first_timestamp_ms;
};

struct upgrade {
    struct migration *migration;
    struct client_id_secret secret;
    struct channel_totals *channels; /* sorted by number */
    size_t channel_count;
    struct sorter *ids;
    uint64_t position; /* of the last message that was read */
};

/* ---- the plan ---- */

static int open_old(struct migration *migration, enum row_database database, MDB_stat *stat)
{
    MDB_dbi *handle = &migration->old->databases[database];
    int rc = mdb_dbi_open(migration->read, store_databases[database].name,
                          store_databases[database].flags, handle);
    if (rc == 0) {
        rc = mdb_stat(migration->read, *handle, stat);
    }
    return rc == MDB_NOTFOUND ? ERR_CORRUPT : store_error_of(rc);
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Estimates a database of items. They fill their pages, except for up to one page per channel. */
static uint64_t estimate_items(enum row_database database, uint64_t items, uint64_t channels,
                               uint64_t page_bytes)
{
    uint64_t bytes = items * (row_item_size(database) + ROW_CHECKSUM_BYTES);
    return bytes + bytes / 32 + smaller(channels * page_bytes, bytes) +
           smaller(channels, items) * ITEM_KEY_BYTES;
}

static int plan(struct migration *migration)
{
    static const enum row_database kept[] = {ROW_CHANNELS, ROW_MESSAGES, ROW_VALUES, ROW_RUNS};
    int rc = store_state_read_old(migration->old, migration->read, &migration->old_state);
    const struct store_totals *totals = migration->old_state.totals;
    struct migration_plan *plan = &migration->plan;
    MDB_stat stat = {0};
    for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]) && rc == 0; i++) {
        rc = open_old(migration, kept[i], &stat);
        plan->rows += totals[kept[i]].rows;
        if (!store_has_items(kept[i])) {
            plan->store_bytes +=
                (stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages) *
                stat.ms_psize;
        }
    }
    uint64_t channels = totals[ROW_CHANNELS].rows;
    uint64_t messages = totals[ROW_MESSAGES].rows;
    uint64_t ids = totals[ROW_RECENT].rows + totals[ROW_IDS].rows;
    plan->store_bytes += channels * CHANNEL_GROWTH_BYTES +
                         smaller(channels, messages) * CHANNEL_FIELDS_BYTES +
                         messages / STORE_SUM_MESSAGES * SUM_BYTES +
                         estimate_items(ROW_RUNS, totals[ROW_RUNS].rows, channels, stat.ms_psize) +
                         estimate_items(ROW_IDS, ids, channels, stat.ms_psize);
    plan->scratch_bytes = ids * SORTER_RECORD_BYTES;
    plan->rows += channels + ids; /* channels are read twice */
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

/* ---- channels ---- */

static int compare_channels(const void *left, const void *right)
{
    uint64_t a = ((const struct channel_totals *)left)->number;
    uint64_t b = ((const struct channel_totals *)right)->number;
    return (a > b) - (a < b);
}

static struct channel_totals *find_channel(const struct upgrade *upgrade, uint64_t number)
{
    const struct channel_totals key = {.number = number};
    return bsearch(&key, upgrade->channels, upgrade->channel_count, sizeof(key), compare_channels);
}

static int list_channel(void *context, struct bytes id, struct bytes body)
{
    struct upgrade *upgrade = context;
    struct store_channel channel;
    int rc = row_channel_decode_old(id, body, &channel);
    if (rc == 0) {
        upgrade->channels[upgrade->channel_count++].number = channel.number;
    }
    return rc;
}

static int convert_channel(void *context, struct bytes id, struct bytes body)
{
    struct upgrade *upgrade = context;
    struct store_channel channel;
    int rc = row_channel_decode_old(id, body, &channel);
    const struct channel_totals *totals = rc == 0 ? find_channel(upgrade, channel.number) : NULL;
    if (totals == NULL) {
        return ERR_CORRUPT;
    }
    channel.state.total_bytes = totals->total_bytes;
    channel.state.history_hash = totals->history_hash;
    channel.state.first_timestamp_ms = totals->first_timestamp_ms;
    uint8_t encoded[ROW_CHANNEL_BODY_BYTES_MAX];
    size_t size = row_channel_encode(&channel, encoded);
    return migration_put_row(upgrade->migration, ROW_CHANNELS, id, (struct bytes){encoded, size},
                             MDB_APPEND);
}

/* ---- messages ---- */

static int add_to_channel(struct channel_totals *channel, const struct row_message *row)
{
    struct message *message = row_message_create(row);
    if (message == NULL) {
        return ERR_NOMEM;
    }
    if (row->sequence == 1) {
        channel->first_timestamp_ms = row->timestamp_ms;
    }
    channel->total_bytes += message_stored_bytes(message);
    channel->history_hash += message_hash(message);
    message_unref(message);
    return 0;
}

static int put_sum(struct upgrade *upgrade, const struct row_message *row, uint64_t total_bytes)
{
    const struct store_sum sum = {.channel_number = row->channel_number,
                                  .sequence = row->sequence,
                                  .total_bytes = total_bytes,
                                  .timestamp_ms = row->timestamp_ms};
    struct row_key key = row_sum_key(sum.channel_number, sum.sequence);
    uint8_t body[ROW_SUM_BODY_BYTES_MAX];
    size_t size = row_sum_encode(&sum, body);
    return migration_put_row(upgrade->migration, ROW_SUMS, row_key_bytes(&key),
                             (struct bytes){body, size}, MDB_NOOVERWRITE);
}

static int add_client_id(struct upgrade *upgrade, const struct row_message *row)
{
    struct client_id_digest digest;
    client_id_digest(&upgrade->secret, row->client_id, (struct bytes){0}, &digest);
    struct sorter_record record;
    store_u64_be(record.bytes, row->channel_number);
    memcpy(record.bytes + ID_DIGEST_OFFSET, digest.bytes, sizeof(digest.bytes));
    store_u64_be(record.bytes + ID_SEQUENCE_OFFSET, row->sequence);
    return sorter_add(upgrade->ids, &record);
}

static int convert_message(void *context, struct bytes key, struct bytes body)
{
    struct upgrade *upgrade = context;
    struct row_key expected = row_number_key(++upgrade->position);
    struct row_message row;
    int rc = row_message_decode(body, &row);
    struct channel_totals *channel = rc == 0 ? find_channel(upgrade, row.channel_number) : NULL;
    if (channel == NULL || !bytes_equal(key, row_key_bytes(&expected))) {
        return ERR_CORRUPT;
    }
    rc = add_to_channel(channel, &row);
    if (rc == 0 && row.sequence % STORE_SUM_MESSAGES == 0) {
        rc = put_sum(upgrade, &row, channel->total_bytes);
    }
    if (rc == 0 && row.client_id.size > 0) {
        rc = add_client_id(upgrade, &row);
    }
    return rc == 0 ? migration_put_row(upgrade->migration, ROW_MESSAGES, key, body, MDB_APPEND)
                   : rc;
}

static int append_client_ids(struct upgrade *upgrade)
{
    for (;;) {
        struct sorter_record record;
        int rc = sorter_next(upgrade->ids, &record);
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        struct store_client_id id = {.channel_number = load_u64_be(record.bytes),
                                     .sequence = load_u64_be(record.bytes + ID_SEQUENCE_OFFSET)};
        memcpy(id.digest.bytes, record.bytes + ID_DIGEST_OFFSET, sizeof(id.digest.bytes));
        if (id.sequence > ROW_POSITION_MAX) {
            return ERR_IO; /* the scratch file is damaged */
        }
        struct row_key key = row_id_key(&id);
        rc = migration_append_item(upgrade->migration, ROW_IDS, &key);
        if (rc == 0) {
            rc = migration_count_row(upgrade->migration);
        }
        if (rc != 0) {
            return rc == ERR_CORRUPT ? ERR_IO : rc; /* out of order: the same cause */
        }
    }
}

/* ---- the whole ---- */

static int convert_rows(struct upgrade *upgrade)
{
    struct migration *migration = upgrade->migration;
    int rc = migration_read(migration, ROW_CHANNELS, list_channel, upgrade);
    if (rc == 0) {
        qsort(upgrade->channels, upgrade->channel_count, sizeof(*upgrade->channels),
              compare_channels);
        rc = migration_read(migration, ROW_MESSAGES, convert_message, upgrade);
    }
    if (rc == 0) {
        rc = append_client_ids(upgrade);
    }
    if (rc == 0) {
        rc = migration_read(migration, ROW_CHANNELS, convert_channel, upgrade);
    }
    if (rc == 0) {
        rc = migration_copy(migration, ROW_RUNS);
    }
    return rc == 0 ? migration_copy(migration, ROW_VALUES) : rc;
}

static int run(struct migration *migration)
{
    const struct store_state *old = &migration->old_state;
    struct upgrade upgrade = {.migration = migration};
    client_id_derive_secret((struct bytes){old->meta.config, old->meta.config_size},
                            &upgrade.secret);
    upgrade.channels = calloc(old->totals[ROW_CHANNELS].rows + 1, sizeof(*upgrade.channels));
    int rc = upgrade.channels != NULL
                 ? sorter_create(migration->scratch_fd, SORT_BUFFER_RECORDS, &upgrade.ids)
                 : ERR_NOMEM;
    if (rc == 0) {
        rc = convert_rows(&upgrade);
    }
    sorter_destroy(upgrade.ids);
    free(upgrade.channels);
    struct store_state *state = &migration->writer.state;
    state->meta = old->meta;
    state->meta.secret = upgrade.secret;
    state->last_position = upgrade.position;
    return rc;
}

const struct migration_format migration_format_1 = {.version = 1, .plan = plan, .run = run};
