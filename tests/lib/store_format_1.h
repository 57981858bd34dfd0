/* Writes a store of format 1, as release e902af4 did, with generated contents that depend only on
 * the arguments. Any LMDB error aborts the program. */
#ifndef RAFTOGRAM_TESTS_STORE_FORMAT_1_H
#define RAFTOGRAM_TESTS_STORE_FORMAT_1_H

#include "base/check.h"
#include "base/checksum.h"
#include "base/random.h"
#include "store/lmdb_internal.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FORMAT_1_DATABASES 7
#define FORMAT_1_FIRST_CHANNEL UINT64_C(1000000000) /* beyond the log indexes of any test */
#define FORMAT_1_TIME_MS INT64_C(1700000000000)
#define FORMAT_1_RUN_MESSAGES 5
#define FORMAT_1_VALUES 50
#define FORMAT_1_PAYLOAD_BYTES_MAX 8192

/* Channels are "c0", "c1" and so on, and take turns with FORMAT_1_RUN_MESSAGES messages each. Nine
 * of ten messages have a random client id. Keys are "k0" to "k49". */
struct format_1_contents {
    uint64_t channels;
    uint64_t messages;
    size_t payload_bytes;
};

struct format_1_writer {
    MDB_txn *txn;
    MDB_dbi databases[FORMAT_1_DATABASES];
    struct store_totals totals[FORMAT_1_DATABASES];
    struct random random;
};

/* `value` has the body after ROW_CHECKSUM_BYTES. */
static inline void format_1_put(struct format_1_writer *writer, enum row_database database,
                                struct bytes key, uint8_t *value, size_t body_size)
{
    MDB_val mdb_key = store_val(key);
    MDB_val mdb_value = {.mv_size = ROW_CHECKSUM_BYTES + body_size, .mv_data = value};
    writer->totals[database].hash += row_seal(database, key, value, mdb_value.mv_size);
    writer->totals[database].rows++;
    CHECK(mdb_put(writer->txn, writer->databases[database], &mdb_key, &mdb_value,
                  database == ROW_MESSAGES ? MDB_APPEND : 0) == 0);
}

/* Items of `runs` and `dedupe` have one layout: a sequence or a hash, and a position. */
static inline void format_1_put_item(struct format_1_writer *writer, enum row_database database,
                                     const struct row_run *fields)
{
    struct row_key key = row_run_key(fields);
    uint64_t hash = row_hash(database, row_key_bytes(&key), (struct bytes){0});
    uint8_t item[ROW_RUN_BYTES + ROW_CHECKSUM_BYTES];
    memcpy(item, key.data + key.size - ROW_RUN_BYTES, ROW_RUN_BYTES);
    store_u32(item + ROW_RUN_BYTES, (uint32_t)hash);
    MDB_val mdb_key = {.mv_size = key.size - ROW_RUN_BYTES, .mv_data = key.data};
    MDB_val mdb_item = {.mv_size = sizeof(item), .mv_data = item};
    CHECK(mdb_put(writer->txn, writer->databases[database], &mdb_key, &mdb_item, 0) == 0);
    writer->totals[database].hash += hash;
    writer->totals[database].rows++;
}

static inline void format_1_put_message(struct format_1_writer *writer, const struct row_run *place,
                                        size_t payload_bytes)
{
    static uint8_t payload[FORMAT_1_PAYLOAD_BYTES_MAX];
    static uint8_t value[FORMAT_1_PAYLOAD_BYTES_MAX + 256];
    CHECK(payload_bytes <= sizeof(payload));
    memset(payload, 'a' + (int)(place->position % 26), payload_bytes);
    char id[24] = "";
    if (place->position % 10 != 0) {
        (void)snprintf(id, sizeof(id), "%016" PRIx64, random_next(&writer->random));
        const struct row_run item = {.channel_number = place->channel_number,
                                     .sequence = checksum64(id, strlen(id)),
                                     .position = place->position};
        format_1_put_item(writer, ROW_IDS, &item);
    }
    struct message *message = message_create(
        place->sequence, FORMAT_1_TIME_MS + (int64_t)place->sequence, bytes_of_text("ann"),
        bytes_of_text(id), (struct bytes){payload, payload_bytes});
    CHECK(message != NULL);
    row_message_encode(place->channel_number, message, value + ROW_CHECKSUM_BYTES);
    struct row_key key = row_number_key(place->position);
    format_1_put(writer, ROW_MESSAGES, row_key_bytes(&key), value,
                 row_message_body_size(place->channel_number, message));
    message_unref(message);
}

static inline void format_1_put_contents(struct format_1_writer *writer,
                                         const struct format_1_contents *contents)
{
    uint64_t *sequences = calloc(contents->channels + 1, sizeof(*sequences));
    CHECK(sequences != NULL);
    for (uint64_t i = 0; i < contents->messages; i++) {
        uint64_t channel = i / FORMAT_1_RUN_MESSAGES % contents->channels;
        const struct row_run place = {.channel_number = FORMAT_1_FIRST_CHANNEL + channel,
                                      .sequence = ++sequences[channel],
                                      .position = i + 1};
        if (i % FORMAT_1_RUN_MESSAGES == 0) {
            format_1_put_item(writer, ROW_RUNS, &place);
        }
        format_1_put_message(writer, &place, contents->payload_bytes);
    }
    char key[32];
    uint8_t value[128];
    uint8_t *body = value + ROW_CHECKSUM_BYTES;
    for (uint64_t i = 0; i < contents->channels; i++) {
        (void)snprintf(key, sizeof(key), "c%" PRIu64, i);
        int64_t last_ms = sequences[i] > 0 ? FORMAT_1_TIME_MS + (int64_t)sequences[i] : 0;
        size_t size = fields_put_integer(body, FORMAT_1_FIRST_CHANNEL + i);
        size += fields_put_integer(body + size, sequences[i]);
        size += fields_put_integer(body + size, fields_zigzag(last_ms));
        size += (size_t)snprintf((char *)body + size, 64, "Channel %" PRIu64, i);
        format_1_put(writer, ROW_CHANNELS, bytes_of_text(key), value, size);
    }
    for (int i = 0; i < FORMAT_1_VALUES; i++) {
        (void)snprintf(key, sizeof(key), "k%d", i);
        size_t size = (size_t)snprintf((char *)body, 64, "value %d", i);
        format_1_put(writer, ROW_VALUES, bytes_of_text(key), value, size);
    }
    free(sequences);
}

static inline void format_1_put_meta(struct format_1_writer *writer, const struct store_meta *meta)
{
    static uint8_t value[1024 + STORE_CONFIG_BYTES_MAX];
    uint8_t *body = value + ROW_CHECKSUM_BYTES;
    const uint64_t numbers[] = {meta->applied_index,
                                meta->applied_term,
                                meta->result_hash,
                                writer->totals[ROW_CHANNELS].rows,
                                writer->totals[ROW_MESSAGES].rows,
                                writer->totals[ROW_VALUES].rows};
    memcpy(body, numbers, sizeof(numbers));
    size_t size = sizeof(numbers);
    memcpy(body + size, writer->totals, sizeof(writer->totals));
    size += sizeof(writer->totals);
    memcpy(body + size, meta->cluster_id, CLUSTER_ID_BYTES);
    size += CLUSTER_ID_BYTES;
    memcpy(body + size, meta->config, meta->config_size);
    format_1_put(writer, ROW_META, bytes_of_text("state"), value, size + meta->config_size);
    store_u32(body, 1);
    format_1_put(writer, ROW_META, bytes_of_text("format"), value, sizeof(uint32_t));
}

/* Replaces the store in `dir`. Of `meta` it takes the log position and the membership. */
static inline void store_format_1_write(const char *dir, const struct store_meta *meta,
                                        const struct format_1_contents *contents)
{
    static const char *const names[FORMAT_1_DATABASES] = {
        "meta", "channels", "messages", "values", "recent", "runs", "dedupe"};
    struct format_1_writer writer = {0};
    random_seed(&writer.random, 1);
    MDB_env *env;
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/data.mdb", dir);
    (void)unlink(path);
    CHECK(mdb_env_create(&env) == 0);
    CHECK(mdb_env_set_mapsize(env, (size_t)16 << 30) == 0);
    CHECK(mdb_env_set_maxdbs(env, FORMAT_1_DATABASES) == 0);
    CHECK(mdb_env_open(env, dir, MDB_NOLOCK | MDB_NOSYNC, 0600) == 0);
    CHECK(mdb_txn_begin(env, NULL, 0, &writer.txn) == 0);
    for (size_t i = 0; i < FORMAT_1_DATABASES; i++) {
        CHECK(mdb_dbi_open(writer.txn, names[i], store_databases[i].flags | MDB_CREATE,
                           &writer.databases[i]) == 0);
    }
    format_1_put_contents(&writer, contents);
    format_1_put_meta(&writer, meta);
    CHECK(mdb_txn_commit(writer.txn) == 0);
    mdb_env_close(env);
}

#endif
