/* The rows of the meta database: the format is written with its secret, the state, the contents'
 * hash, the format of the commands and the marks of deletions by each commit. */
#include "store/lmdb_internal.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"

#include <string.h>

enum { FORMAT_BODY_BYTES = sizeof(uint32_t) + sizeof(struct client_id_secret) };

int store_meta_row_read(const struct lmdb_store *store, MDB_txn *txn, const char *name,
                        struct bytes *body)
{
    struct bytes key = bytes_of_text(name);
    struct bytes value;
    int rc = store_get(store, txn, ROW_META, key, &value);
    uint64_t hash;
    return rc == 0 ? row_open(ROW_META, key, value, body, &hash) : rc;
}

int store_meta_row_write(struct lmdb_store *store, MDB_txn *txn, const char *name, uint8_t *value,
                         size_t size)
{
    struct bytes key = bytes_of_text(name);
    row_seal(ROW_META, key, value, size);
    MDB_val mdb_key = store_val(key);
    MDB_val mdb_value = {.mv_size = size, .mv_data = value};
    return store_error_of(mdb_put(txn, store->databases[ROW_META], &mdb_key, &mdb_value, 0));
}

/* The version is the first field in every version; what follows depends on the version. */
int store_format_read(struct lmdb_store *store, MDB_txn *txn, uint32_t *version)
{
    struct bytes body;
    int rc = store_meta_row_read(store, txn, "format", &body);
    if (rc != 0) {
        return rc;
    }
    if (body.size < sizeof(uint32_t)) {
        return ERR_CORRUPT;
    }
    *version = load_u32(body.data);
    return *version >= STORE_FORMAT_OLDEST && *version <= STORE_FORMAT_FENCED ? 0 : ERR_VERSION;
}

static int write_format(struct lmdb_store *store, MDB_txn *txn, uint32_t version,
                        const struct client_id_secret *secret)
{
    uint8_t value[ROW_CHECKSUM_BYTES + FORMAT_BODY_BYTES];
    store_u32(value + ROW_CHECKSUM_BYTES, version);
    memcpy(value + ROW_CHECKSUM_BYTES + sizeof(uint32_t), secret, sizeof(*secret));
    return store_meta_row_write(store, txn, "format", value, sizeof(value));
}

int store_format_write(struct lmdb_store *store, MDB_txn *txn,
                       const struct client_id_secret *secret)
{
    return write_format(store, txn, STORE_FORMAT_VERSION, secret);
}

static int secret_read(const struct lmdb_store *store, MDB_txn *txn, struct client_id_secret *out)
{
    struct bytes body;
    int rc = store_meta_row_read(store, txn, "format", &body);
    if (rc != 0 || (body.size == sizeof(uint32_t) && load_u32(body.data) == STORE_FORMAT_UNKEYED)) {
        return rc;
    }
    if (body.size != FORMAT_BODY_BYTES) {
        return ERR_CORRUPT;
    }
    memcpy(out, (const uint8_t *)body.data + sizeof(uint32_t), sizeof(*out));
    return 0;
}

/* Numbers; then cluster id, config. */
enum {
    OLD_DATABASES = 7, /* of format 1: up to ROW_IDS */
    OLD_STATE_NUMBERS = 6 + 2 * OLD_DATABASES,
    STATE_NUMBERS = 8 + 2 * ROW_DATABASES,
    STATE_FIXED_BYTES = STATE_NUMBERS * 8 + CLUSTER_ID_BYTES,
    STATE_BYTES_MAX = STATE_FIXED_BYTES + STORE_CONFIG_BYTES_MAX,
};

static size_t state_numbers(struct store_state *state, bool is_old,
                            uint64_t *numbers[STATE_NUMBERS])
{
    struct store_meta *meta = &state->meta;
    size_t n = 0;
    numbers[n++] = &meta->applied_index;
    numbers[n++] = &meta->applied_term;
    numbers[n++] = &meta->result_hash;
    numbers[n++] = &meta->channel_count;
    numbers[n++] = &meta->message_count;
    numbers[n++] = &meta->value_count;
    if (!is_old) {
        numbers[n++] = &state->last_position;
        numbers[n++] = &state->garbage_messages;
    }
    for (size_t i = 0; i < (is_old ? OLD_DATABASES : ROW_DATABASES); i++) {
        numbers[n++] = &state->totals[i].rows;
        numbers[n++] = &state->totals[i].hash;
    }
    CHECK(n == (is_old ? OLD_STATE_NUMBERS : STATE_NUMBERS));
    return n;
}

/* A separate row, which older versions do not update: an index other than the state's shows that
 * it is out of date. */
enum { CONTENTS_BODY_BYTES = 24 };

static int contents_read(const struct lmdb_store *store, MDB_txn *txn, struct store_meta *meta)
{
    struct bytes body;
    meta->content_from = meta->applied_index;
    int rc = store_meta_row_read(store, txn, "contents", &body);
    if (rc == ERR_NOT_FOUND) {
        return 0;
    }
    if (rc == 0 && body.size != CONTENTS_BODY_BYTES) {
        rc = ERR_CORRUPT;
    }
    const uint8_t *numbers = body.data;
    if (rc == 0 && load_u64(numbers) == meta->applied_index) {
        meta->content_hash = load_u64(numbers + 8);
        meta->content_from = load_u64(numbers + 16);
    }
    return rc;
}

static int contents_write(struct lmdb_store *store, MDB_txn *txn, const struct store_meta *meta)
{
    uint8_t value[ROW_CHECKSUM_BYTES + CONTENTS_BODY_BYTES];
    uint8_t *numbers = value + ROW_CHECKSUM_BYTES;
    store_u64(numbers, meta->applied_index);
    store_u64(numbers + 8, meta->content_hash);
    store_u64(numbers + 16, meta->content_from);
    return store_meta_row_write(store, txn, "contents", value, sizeof(value));
}

/* Another row that older versions leave as it is. */
static int commands_read(const struct lmdb_store *store, MDB_txn *txn, struct store_meta *meta)
{
    struct bytes body;
    int rc = store_meta_row_read(store, txn, "commands", &body);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (body.size != sizeof(uint32_t)) {
        return ERR_CORRUPT;
    }
    meta->command_format = load_u32(body.data);
    return 0;
}

static int commands_write(struct lmdb_store *store, MDB_txn *txn, const struct store_meta *meta)
{
    uint8_t value[ROW_CHECKSUM_BYTES + sizeof(uint32_t)];
    store_u32(value + ROW_CHECKSUM_BYTES, meta->command_format);
    int rc = store_meta_row_write(store, txn, "commands", value, sizeof(value));
    return rc == 0 && meta->command_format > STORE_FENCE_COMMAND_FORMAT
               ? write_format(store, txn, STORE_FORMAT_FENCED, &meta->secret)
               : rc;
}

/* Absent until the first mark, so no release that does not know the row ever meets it. */
enum { DELETIONS_BODY_BYTES = 24 };

static int deletions_read(const struct lmdb_store *store, MDB_txn *txn, struct store_deletions *out)
{
    struct bytes body;
    int rc = store_meta_row_read(store, txn, "deletions", &body);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (body.size != DELETIONS_BODY_BYTES) {
        return ERR_CORRUPT;
    }
    const uint8_t *numbers = body.data;
    out->first_ms = load_u64(numbers);
    out->last_index = load_u64(numbers + 8);
    out->account_index = load_u64(numbers + 16);
    return 0;
}

static int deletions_write(struct lmdb_store *store, MDB_txn *txn,
                           const struct store_deletions *deletions)
{
    if (deletions->last_index == 0 && deletions->account_index == 0) {
        return 0;
    }
    uint8_t value[ROW_CHECKSUM_BYTES + DELETIONS_BODY_BYTES];
    uint8_t *numbers = value + ROW_CHECKSUM_BYTES;
    store_u64(numbers, deletions->first_ms);
    store_u64(numbers + 8, deletions->last_index);
    store_u64(numbers + 16, deletions->account_index);
    return store_meta_row_write(store, txn, "deletions", value, sizeof(value));
}

static int read_state(const struct lmdb_store *store, MDB_txn *txn, bool is_old,
                      struct store_state *out)
{
    struct bytes body;
    int rc = store_meta_row_read(store, txn, "state", &body);
    if (rc != 0) {
        return rc;
    }
    *out = (struct store_state){0};
    uint64_t *numbers[STATE_NUMBERS];
    size_t count = state_numbers(out, is_old, numbers);
    size_t fixed = count * sizeof(uint64_t) + CLUSTER_ID_BYTES;
    if (body.size < fixed || body.size > fixed + STORE_CONFIG_BYTES_MAX) {
        return ERR_CORRUPT;
    }
    const uint8_t *next = body.data;
    for (size_t i = 0; i < count; i++, next += sizeof(uint64_t)) {
        *numbers[i] = load_u64(next);
    }
    memcpy(out->meta.cluster_id, next, CLUSTER_ID_BYTES);
    out->meta.config_size = (uint32_t)(body.size - fixed);
    memcpy(out->meta.config, next + CLUSTER_ID_BYTES, out->meta.config_size);
    return contents_read(store, txn, &out->meta);
}

int store_state_read(const struct lmdb_store *store, MDB_txn *txn, struct store_state *out)
{
    int rc = read_state(store, txn, false, out);
    rc = rc == 0 ? commands_read(store, txn, &out->meta) : rc;
    rc = rc == 0 ? deletions_read(store, txn, &out->meta.deletions) : rc;
    return rc == 0 ? secret_read(store, txn, &out->meta.secret) : rc;
}

int store_state_read_old(const struct lmdb_store *store, MDB_txn *txn, struct store_state *out)
{
    return read_state(store, txn, true, out);
}

int store_state_write(struct lmdb_store *store, MDB_txn *txn, const struct store_state *state)
{
    uint8_t value[ROW_CHECKSUM_BYTES + STATE_BYTES_MAX];
    struct store_state copy = *state;
    uint64_t *numbers[STATE_NUMBERS];
    size_t count = state_numbers(&copy, false, numbers);
    uint8_t *next = value + ROW_CHECKSUM_BYTES;
    for (size_t i = 0; i < count; i++, next += sizeof(uint64_t)) {
        store_u64(next, *numbers[i]);
    }
    memcpy(next, copy.meta.cluster_id, CLUSTER_ID_BYTES);
    memcpy(next + CLUSTER_ID_BYTES, copy.meta.config, copy.meta.config_size);
    int rc = store_meta_row_write(store, txn, "state", value,
                                  ROW_CHECKSUM_BYTES + STATE_FIXED_BYTES + copy.meta.config_size);
    rc = rc == 0 ? commands_write(store, txn, &copy.meta) : rc;
    rc = rc == 0 ? deletions_write(store, txn, &copy.meta.deletions) : rc;
    return rc == 0 ? contents_write(store, txn, &copy.meta) : rc;
}

uint64_t store_state_hash(const struct store_state *state)
{
    /* A channel's row covers its messages and client ids, by history_hash. */
    return state->totals[ROW_CHANNELS].hash + state->totals[ROW_DELETED].hash +
           state->totals[ROW_VALUES].hash + state->totals[ROW_RECORDS].hash;
}
