/* Appends documents to the newest shard. */
#include "search/writer.h"

#include "base/errors.h"
#include "search/inverter.h"
#include "search/merge.h"
#include "search/words.h"

#include <stdlib.h>

/* Part of the stored settings of an index that has segments. */
#define SEGMENTS_MARK UINT64_C(0x5e65)

struct writer {
    sqlite3 *database;
    sqlite3_stmt *put_block;
    sqlite3_stmt *put_shard;
    sqlite3_stmt *put_cursor;
    sqlite3_stmt *put_cluster;
    sqlite3_stmt *next_block;
    uint32_t shard_documents;
    uint64_t document_count;
    bool has_freed_pages; /* that the database's file may still have */
    /* The newest shard. */
    int64_t shard;
    uint64_t count;
    uint64_t text_bytes;
    uint8_t zones[SHARD_ZONES_MAX * ZONE_BYTES];
    struct document block[BLOCK_DOCUMENTS]; /* its last one */
    struct inverter *inverter;              /* has its last documents, until they are saved */
    struct postings_writer postings;
    struct segments segments;
    struct buf scratch;
};

/* ---- the newest shard ---- */

static int save_block(struct writer *writer)
{
    int rc =
        database_prepare(writer->database, &writer->put_block, "REPLACE INTO blocks VALUES (?, ?)");
    block_encode(writer->block, (writer->count - 1) % BLOCK_DOCUMENTS + 1, &writer->scratch);
    if (rc != 0 || buf_failed(&writer->scratch)) {
        return rc != 0 ? rc : ERR_NOMEM;
    }
    (void)sqlite3_bind_int64(writer->put_block, 1, block_id(writer->shard, writer->count - 1));
    database_bind_bytes(writer->put_block, 2, buf_bytes(&writer->scratch));
    return database_execute(writer->put_block);
}

static int save_segment(struct writer *writer, bool is_last)
{
    const uint32_t count = inverter_count(writer->inverter);
    postings_begin(&writer->postings,
                   (struct segment){writer->shard, (uint32_t)writer->count - count, count});
    int rc = inverter_flush(writer->inverter, &writer->postings);
    if (rc == 0) {
        rc = postings_end(&writer->postings);
    }
    return rc == 0 ? merge_shard(&writer->segments, &writer->postings, writer->shard, is_last) : rc;
}

static int save_shard(struct writer *writer, bool is_full)
{
    if (inverter_count(writer->inverter) == 0) {
        return 0;
    }
    int rc = save_segment(writer, is_full);
    if (rc == 0 && writer->count % BLOCK_DOCUMENTS != 0) {
        rc = save_block(writer);
    }
    if (rc == 0) {
        rc = database_prepare(writer->database, &writer->put_shard,
                              "REPLACE INTO shards VALUES (?, ?, ?, ?)");
    }
    if (rc != 0) {
        return rc;
    }
    (void)sqlite3_bind_int64(writer->put_shard, 1, writer->shard);
    (void)sqlite3_bind_int64(writer->put_shard, 2, (int64_t)writer->count);
    (void)sqlite3_bind_int64(writer->put_shard, 3, (int64_t)writer->text_bytes);
    const size_t zone_count = (writer->count + ZONE_DOCUMENTS - 1) / ZONE_DOCUMENTS;
    database_bind_bytes(writer->put_shard, 4,
                        (struct bytes){writer->zones, zone_count * ZONE_BYTES});
    return database_execute(writer->put_shard);
}

static int begin_shard(struct writer *writer)
{
    writer->count = writer->text_bytes = 0;
    return database_run(writer->database, "INSERT INTO shards VALUES (%lld, 0, 0, x'')",
                        (long long)++writer->shard);
}

int writer_add(struct writer *writer, uint64_t ordinal, const struct content *content)
{
    const struct message *message = content->original;
    if (!words_is_searchable(content)) {
        return 0;
    }
    int rc = inverter_add(writer->inverter, ordinal, content, &writer->text_bytes);
    zone_extend(writer->zones, writer->count, message->timestamp_ms);
    writer->block[writer->count++ % BLOCK_DOCUMENTS] =
        (struct document){message->timestamp_ms, message->sequence, ordinal};
    writer->document_count++;
    if (rc == 0 && writer->count % BLOCK_DOCUMENTS == 0) {
        rc = save_block(writer);
    }
    const bool is_full =
        writer->count >= writer->shard_documents || writer->text_bytes >= SHARD_TEXT_BYTES_MAX;
    if (rc == 0 && (is_full || inverter_is_full(writer->inverter))) {
        rc = save_shard(writer, is_full);
    }
    return rc == 0 && is_full ? begin_shard(writer) : rc;
}

/* ---- transactions ---- */

int writer_begin(struct writer *writer)
{
    return database_run(writer->database, "BEGIN IMMEDIATE");
}

int writer_set_cursor(struct writer *writer, uint64_t ordinal, struct bytes id, uint64_t sequence)
{
    int rc = database_prepare(writer->database, &writer->put_cursor,
                              "REPLACE INTO channels VALUES (?, ?, ?)");
    if (rc != 0) {
        return rc;
    }
    (void)sqlite3_bind_int64(writer->put_cursor, 1, (int64_t)ordinal);
    database_bind_bytes(writer->put_cursor, 2, id);
    (void)sqlite3_bind_int64(writer->put_cursor, 3, (int64_t)sequence);
    return database_execute(writer->put_cursor);
}

int writer_commit(struct writer *writer, const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    int rc = save_shard(writer, false);
    if (rc == 0) {
        rc = database_prepare(writer->database, &writer->put_cluster,
                              "UPDATE meta SET cluster_id = ?1 WHERE cluster_id != ?1");
    }
    if (rc == 0) {
        database_bind_bytes(writer->put_cluster, 1, (struct bytes){cluster_id, CLUSTER_ID_BYTES});
        rc = database_execute(writer->put_cluster);
    }
    return rc == 0 ? database_run(writer->database, "COMMIT") : rc;
}

void writer_release_unused(struct writer *writer)
{
    inverter_release(writer->inverter);
    writer->has_freed_pages = writer->has_freed_pages && !database_checkpoint(writer->database);
}

/* ---- reclaiming space ---- */

uint64_t writer_document_count(const struct writer *writer)
{
    return writer->document_count;
}

int writer_next_shard(struct writer *writer, int64_t after, int64_t *shard, uint64_t *documents)
{
    sqlite3_stmt *row = NULL;
    int rc = database_prepare(writer->database, &row,
                              "SELECT id, documents FROM shards WHERE id > %lld AND id < %lld"
                              " ORDER BY id",
                              (long long)after, (long long)writer->shard);
    rc = rc == 0 ? database_step(row) : rc;
    if (rc == 0) {
        *shard = sqlite3_column_int64(row, 0);
        *documents = (uint64_t)sqlite3_column_int64(row, 1);
    }
    (void)sqlite3_finalize(row);
    return rc;
}

int writer_next_block(struct writer *writer, int64_t shard, int64_t *id,
                      struct document out[BLOCK_DOCUMENTS], size_t *count)
{
    int rc = database_prepare(writer->database, &writer->next_block,
                              "SELECT id, documents FROM blocks WHERE id >= ? AND id < ?"
                              " ORDER BY id");
    if (rc != 0) {
        return rc;
    }
    (void)sqlite3_bind_int64(writer->next_block, 1, *id == 0 ? block_id(shard, 0) : *id + 1);
    (void)sqlite3_bind_int64(writer->next_block, 2, block_id(shard + 1, 0));
    rc = database_step(writer->next_block);
    if (rc == 0) {
        const struct bytes block = database_column_bytes(writer->next_block, 1);
        *id = sqlite3_column_int64(writer->next_block, 0);
        *count = block_count(block);
        for (size_t i = 0; i < *count; i++) {
            out[i] = block_get(block, i);
        }
        rc = *count > 0 ? 0 : ERR_CORRUPT;
    }
    (void)sqlite3_reset(writer->next_block);
    return rc;
}

int writer_remove_block(struct writer *writer, int64_t id)
{
    return database_run(writer->database, "DELETE FROM blocks WHERE id = %lld", (long long)id);
}

int writer_remove_shard(struct writer *writer, int64_t shard, uint64_t documents)
{
    writer->document_count -= documents;
    writer->has_freed_pages = true;
    const int rc = segments_remove(writer->database, shard, 0, 0);
    return rc != 0 ? rc
                   : database_run(writer->database,
                                  "DROP TABLE IF EXISTS words_%lld;"
                                  "DELETE FROM shards WHERE id = %lld; PRAGMA incremental_vacuum",
                                  (long long)shard, (long long)shard);
}

/* ---- opening ---- */

/* Ends the transaction that creates an index, or converts one of 0.2.0. */
static int begin_segments(struct writer *writer, const struct writer_options *options)
{
    int rc = database_run(writer->database,
                          "CREATE TABLE postings(segment, last_term, chunk);"
                          "CREATE UNIQUE INDEX postings_by_term ON postings(segment, last_term);"
                          "UPDATE meta SET settings = %lld",
                          (long long)(options->settings ^ SEGMENTS_MARK));
    rc = rc == 0 ? begin_shard(writer) : rc;
    return rc == 0 ? writer_commit(writer, options->cluster_id) : rc;
}

static int create_tables(struct writer *writer, const struct writer_options *options)
{
    int rc = database_run(
        writer->database,
        "BEGIN; CREATE TABLE meta(settings, cluster_id); INSERT INTO meta VALUES (0, x'');"
        "CREATE TABLE channels(ordinal INTEGER PRIMARY KEY, id, sequence);"
        "CREATE TABLE shards(id INTEGER PRIMARY KEY, documents, text_bytes, zones);"
        "CREATE TABLE blocks(id INTEGER PRIMARY KEY, documents)");
    return rc == 0 ? begin_segments(writer, options) : rc;
}

static int check_meta(struct writer *writer, const struct writer_options *options,
                      bool *has_segments)
{
    sqlite3_stmt *row = NULL;
    int rc = database_prepare(writer->database, &row, "SELECT settings, cluster_id FROM meta");
    rc = rc == 0 ? database_step(row) : rc;
    if (rc == 0) {
        const uint64_t mark = (uint64_t)sqlite3_column_int64(row, 0) ^ options->settings;
        const struct bytes cluster_id = {options->cluster_id, CLUSTER_ID_BYTES};
        *has_segments = mark == SEGMENTS_MARK;
        if ((mark != 0 && !*has_segments) ||
            !bytes_equal(database_column_bytes(row, 1), cluster_id)) {
            rc = ERR_FOREIGN;
        }
    }
    (void)sqlite3_finalize(row);
    return rc;
}

static int load_shard(struct writer *writer)
{
    sqlite3_stmt *row = NULL;
    int rc = database_prepare(writer->database, &row,
                              "SELECT id, documents, text_bytes, zones,"
                              " (SELECT sum(documents) FROM shards) FROM shards ORDER BY id DESC");
    rc = rc == 0 ? database_step(row) : rc;
    if (rc == 0) {
        const struct bytes zones = database_column_bytes(row, 3);
        writer->shard = sqlite3_column_int64(row, 0);
        writer->count = (uint64_t)sqlite3_column_int64(row, 1);
        writer->text_bytes = (uint64_t)sqlite3_column_int64(row, 2);
        writer->document_count = (uint64_t)sqlite3_column_int64(row, 4);
        if (zones.size > sizeof(writer->zones) || writer->count >= SHARD_DOCUMENTS_MAX) {
            rc = ERR_CORRUPT;
        } else if (zones.size > 0) {
            memcpy(writer->zones, zones.data, zones.size);
        }
    }
    (void)sqlite3_finalize(row);
    if (rc == 0 && writer->count % BLOCK_DOCUMENTS != 0) {
        int64_t id = block_id(writer->shard, writer->count) - 1;
        size_t count = 0;
        rc = writer_next_block(writer, writer->shard, &id, writer->block, &count);
    }
    return rc;
}

static int load(struct writer *writer, const struct writer_options *options)
{
    sqlite3_stmt *table = NULL;
    int rc = database_prepare(writer->database, &table, "SELECT 1 FROM sqlite_master");
    rc = rc == 0 ? database_step(table) : rc;
    (void)sqlite3_finalize(table);
    if (rc == ERR_NOT_FOUND) {
        return create_tables(writer, options);
    }
    bool has_segments = false;
    rc = rc == 0 ? check_meta(writer, options, &has_segments) : rc;
    rc = rc == 0 ? load_shard(writer) : rc;
    if (rc == 0 && !has_segments) {
        rc = writer_begin(writer);
        rc = rc == 0 ? begin_segments(writer, options) : rc;
    }
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

int writer_open(const struct writer_options *options, struct writer **out)
{
    struct writer *writer = calloc(1, sizeof(*writer));
    if (writer == NULL) {
        return ERR_NOMEM;
    }
    writer->shard_documents = options->shard_documents;
    int rc = inverter_create(options->languages, &writer->inverter);
    rc = rc == 0 ? database_open_writer(options->dir, &writer->database) : rc;
    writer->postings.database = writer->segments.database = writer->database;
    rc = rc == 0 ? load(writer, options) : rc;
    if (rc != 0) {
        writer_close(writer);
        return rc;
    }
    *out = writer;
    return 0;
}

void writer_close(struct writer *writer)
{
    if (writer == NULL) {
        return;
    }
    sqlite3_stmt *statements[] = {writer->put_block, writer->put_shard, writer->put_cursor,
                                  writer->put_cluster, writer->next_block};
    for (size_t i = 0; i < sizeof(statements) / sizeof(statements[0]); i++) {
        (void)sqlite3_finalize(statements[i]);
    }
    postings_writer_finish(&writer->postings);
    segments_finish(&writer->segments);
    database_close_writer(writer->database);
    inverter_destroy(writer->inverter);
    buf_finish(&writer->scratch);
    free(writer);
}

int writer_walk_cursors(struct writer *writer, writer_cursor_fn each, void *context)
{
    sqlite3_stmt *row = NULL;
    int rc = database_prepare(writer->database, &row,
                              "SELECT ordinal, id, sequence FROM channels ORDER BY ordinal");
    while (rc == 0 && (rc = database_step(row)) == 0) {
        rc = each(context, (uint64_t)sqlite3_column_int64(row, 0), database_column_bytes(row, 1),
                  (uint64_t)sqlite3_column_int64(row, 2));
    }
    (void)sqlite3_finalize(row);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}
