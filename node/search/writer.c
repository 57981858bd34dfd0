/* Appends documents to the newest shard. */
#include "search/writer.h"

#include "base/checksum.h"
#include "base/errors.h"
#include "base/prefetch.h"
#include "search/database.h"
#include "search/forms.h"
#include "search/words.h"

#include <stdalign.h>
#include <stdlib.h>
#include <string.h>

#define SCRATCH_KEPT_BYTES (1u << 20)
#define CACHED_WORDS 32768
#define PREFETCHED_WORDS 32

/* A spelled word, followed by the terms of its stems. Longer ones are stemmed each time. */
struct cached_word {
    alignas(32) uint8_t word_size; /* so that none spans two cache lines */
    uint8_t terms_size;
    uint8_t data[30];
};

struct writer {
    sqlite3 *database;
    sqlite3_stmt *add_words; /* of the newest shard */
    sqlite3_stmt *put_block;
    sqlite3_stmt *put_shard;
    sqlite3_stmt *put_cursor;
    sqlite3_stmt *put_cluster;
    sqlite3_stmt *next_block;
    uint32_t shard_documents;
    uint64_t document_count;
    /* The newest shard. */
    int64_t shard;
    uint64_t count;
    uint64_t saved_count;
    uint64_t text_bytes;
    uint8_t zones[SHARD_ZONES_MAX * ZONE_BYTES];
    struct document block[BLOCK_DOCUMENTS]; /* its last one */
    struct forms *forms;                    /* NULL: no stems are indexed */
    struct buf folded;
    struct buf spelled;
    struct buf scratch;
    struct cached_word cache[CACHED_WORDS]; /* by hash; the latest word takes the slot */
};

static struct bytes column_bytes(sqlite3_stmt *statement, int column)
{
    const void *data = sqlite3_column_blob(statement, column);
    return (struct bytes){data, (size_t)sqlite3_column_bytes(statement, column)};
}

static void bind_bytes(sqlite3_stmt *statement, int parameter, const void *data, size_t size)
{
    (void)sqlite3_bind_blob(statement, parameter, data, (int)size, SQLITE_STATIC);
}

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
    bind_bytes(writer->put_block, 2, writer->scratch.data, writer->scratch.size);
    return database_execute(writer->put_block);
}

static int save_shard(struct writer *writer)
{
    if (writer->count == writer->saved_count) {
        return 0;
    }
    int rc = writer->count % BLOCK_DOCUMENTS != 0 ? save_block(writer) : 0;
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
    bind_bytes(writer->put_shard, 4, writer->zones,
               (writer->count + ZONE_DOCUMENTS - 1) / ZONE_DOCUMENTS * ZONE_BYTES);
    writer->saved_count = writer->count;
    return database_execute(writer->put_shard);
}

/* Without automerge, FTS5 merges 16 segments at a time instead of 4, so it rewrites each term less
 * often. Only the newest shard has more than one segment. */
static int begin_shard(struct writer *writer)
{
    (void)sqlite3_finalize(writer->add_words);
    writer->add_words = NULL;
    long long shard = ++writer->shard;
    writer->count = writer->saved_count = writer->text_bytes = 0;
    return database_run(writer->database,
                        "CREATE VIRTUAL TABLE words_%lld USING fts5(terms, content = '',"
                        " detail = none, columnsize = 0, tokenize = \"ascii tokenchars '_+#'\");"
                        "INSERT INTO words_%lld(words_%lld, rank) VALUES ('automerge', 0);"
                        "INSERT INTO shards VALUES (%lld, 0, 0, x'')",
                        shard, shard, shard, shard);
}

/* Merges the shard's segments, so that a term is one look-up in it. */
static int end_shard(struct writer *writer)
{
    long long shard = writer->shard;
    int rc = save_shard(writer);
    return rc != 0 ? rc
                   : database_run(writer->database,
                                  "INSERT INTO words_%lld(words_%lld) VALUES ('optimize')", shard,
                                  shard);
}

static void append_stem(void *terms, const struct stem *stem)
{
    if (!bytes_equal(stem->text, stem->folded)) {
        buf_append_text(terms, DOCUMENT_STEM_MARK);
        buf_append(terms, stem->text.data, stem->text.size);
        buf_append_byte(terms, ' ');
    }
}

/* Appends the terms of a spelled word's stems to `scratch`. Errors: ERR_NOMEM. */
static int append_stems(struct writer *writer, struct bytes word, struct cached_word *cached)
{
    struct buf *terms = &writer->scratch;
    if (bytes_equal(word, (struct bytes){cached->data, cached->word_size})) {
        buf_append(terms, cached->data + word.size, cached->terms_size);
        return 0;
    }
    size_t start = terms->size;
    int rc = forms_walk_word(writer->forms, word, append_stem, terms);
    size_t size = terms->size - start;
    if (rc == 0 && !buf_failed(terms) && word.size + size <= sizeof(cached->data)) {
        cached->word_size = (uint8_t)word.size;
        cached->terms_size = (uint8_t)size;
        memcpy(cached->data, word.data, word.size);
        if (size > 0) {
            memcpy(cached->data + word.size, terms->data + start, size);
        }
    }
    return rc;
}

/* Most slots are not in the CPU's cache, so those of several words are fetched together. */
static int list_stems(struct writer *writer, struct bytes spelled)
{
    struct bytes words[PREFETCHED_WORDS];
    struct cached_word *slots[PREFETCHED_WORDS];
    size_t count = PREFETCHED_WORDS;
    int rc = 0;
    while (rc == 0 && count == PREFETCHED_WORDS) {
        for (count = 0; count < PREFETCHED_WORDS && words_next(&spelled, &words[count]); count++) {
            uint64_t hash = checksum64(words[count].data, words[count].size);
            slots[count] = &writer->cache[hash % CACHED_WORDS];
            prefetch(slots[count]);
        }
        for (size_t i = 0; i < count && rc == 0; i++) {
            rc = append_stems(writer, words[i], slots[i]);
        }
    }
    return rc;
}

/* Fills `folded`, and `scratch` with the terms of the words. Errors: ERR_NOMEM. */
static int list_terms(struct writer *writer, const struct content *content)
{
    bool is_spelled = words_fold_content(content, &writer->folded);
    if (buf_failed(&writer->folded)) {
        return ERR_NOMEM;
    }
    struct bytes word;
    struct bytes term;
    buf_reset(&writer->scratch);
    for (struct bytes words = buf_bytes(&writer->folded); words_next(&words, &word);) {
        while (words_next_term(&word, &term)) {
            buf_append(&writer->scratch, term.data, term.size);
            buf_append_byte(&writer->scratch, ' ');
        }
    }
    if (writer->forms == NULL) {
        return 0;
    }
    if (!is_spelled) {
        words_spell_content(content, &writer->spelled);
    }
    const struct buf *spelled = is_spelled ? &writer->folded : &writer->spelled;
    return buf_failed(spelled) ? ERR_NOMEM : list_stems(writer, buf_bytes(spelled));
}

static int add_document(struct writer *writer, struct document document)
{
    int rc = database_prepare(writer->database, &writer->add_words,
                              "INSERT INTO words_%lld(rowid, terms) VALUES (?, ?)",
                              (long long)writer->shard);
    if (rc != 0) {
        return rc;
    }
    (void)sqlite3_bind_int64(writer->add_words, 1, (int64_t)writer->count);
    (void)sqlite3_bind_text(writer->add_words, 2, (const char *)writer->scratch.data,
                            (int)writer->scratch.size, SQLITE_STATIC);
    rc = database_execute(writer->add_words);
    zone_extend(writer->zones, writer->count, document.timestamp_ms);
    writer->block[writer->count++ % BLOCK_DOCUMENTS] = document;
    writer->document_count++;
    writer->text_bytes += writer->folded.size;
    return rc == 0 && writer->count % BLOCK_DOCUMENTS == 0 ? save_block(writer) : rc;
}

int writer_add(struct writer *writer, uint64_t ordinal, const struct content *content)
{
    const struct message *message = content->original;
    if (!words_is_searchable(content)) {
        return 0;
    }
    int rc = list_terms(writer, content);
    document_add_channel_term(&writer->scratch, ordinal);
    document_add_author_term(&writer->scratch, message_author_id(message));
    if (message->files_size > 0) {
        document_add_file_term(&writer->scratch);
    }
    if (rc != 0 || buf_failed(&writer->scratch)) {
        return ERR_NOMEM;
    }
    rc = add_document(writer, (struct document){message->timestamp_ms, message->sequence, ordinal});
    if (rc == 0 &&
        (writer->count >= writer->shard_documents || writer->text_bytes >= SHARD_TEXT_BYTES_MAX)) {
        rc = end_shard(writer);
        rc = rc == 0 ? begin_shard(writer) : rc;
    }
    return rc;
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
    bind_bytes(writer->put_cursor, 2, id.data, id.size);
    (void)sqlite3_bind_int64(writer->put_cursor, 3, (int64_t)sequence);
    return database_execute(writer->put_cursor);
}

int writer_commit(struct writer *writer, const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    int rc = save_shard(writer);
    if (rc == 0) {
        rc = database_prepare(writer->database, &writer->put_cluster,
                              "UPDATE meta SET cluster_id = ?1 WHERE cluster_id != ?1");
    }
    if (rc == 0) {
        bind_bytes(writer->put_cluster, 1, cluster_id, CLUSTER_ID_BYTES);
        rc = database_execute(writer->put_cluster);
    }
    if (writer->folded.capacity + writer->scratch.capacity > SCRATCH_KEPT_BYTES) {
        buf_finish(&writer->folded);
        buf_finish(&writer->spelled);
        buf_finish(&writer->scratch);
    }
    return rc == 0 ? database_run(writer->database, "COMMIT") : rc;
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
        const struct bytes block = column_bytes(writer->next_block, 1);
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
    return database_run(writer->database,
                        "DROP TABLE words_%lld; DELETE FROM shards WHERE id = %lld;"
                        "PRAGMA incremental_vacuum",
                        (long long)shard, (long long)shard);
}

/* ---- opening ---- */

static int create_tables(struct writer *writer, const struct writer_options *options)
{
    int rc = database_run(
        writer->database,
        "BEGIN; CREATE TABLE meta(settings, cluster_id); INSERT INTO meta VALUES (%lld, x'');"
        "CREATE TABLE channels(ordinal INTEGER PRIMARY KEY, id, sequence);"
        "CREATE TABLE shards(id INTEGER PRIMARY KEY, documents, text_bytes, zones);"
        "CREATE TABLE blocks(id INTEGER PRIMARY KEY, documents)",
        (long long)options->settings);
    rc = rc == 0 ? begin_shard(writer) : rc;
    return rc == 0 ? writer_commit(writer, options->cluster_id) : rc;
}

static int check_meta(struct writer *writer, const struct writer_options *options)
{
    sqlite3_stmt *row = NULL;
    int rc = database_prepare(writer->database, &row, "SELECT settings, cluster_id FROM meta");
    rc = rc == 0 ? database_step(row) : rc;
    if (rc == 0 && ((uint64_t)sqlite3_column_int64(row, 0) != options->settings ||
                    !bytes_equal(column_bytes(row, 1),
                                 (struct bytes){options->cluster_id, CLUSTER_ID_BYTES}))) {
        rc = ERR_FOREIGN;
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
        const struct bytes zones = column_bytes(row, 3);
        writer->shard = sqlite3_column_int64(row, 0);
        writer->count = writer->saved_count = (uint64_t)sqlite3_column_int64(row, 1);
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
    rc = rc == 0 ? check_meta(writer, options) : rc;
    rc = rc == 0 ? load_shard(writer) : rc;
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

int writer_open(const struct writer_options *options, struct writer **out)
{
    struct writer *writer = aligned_alloc(alignof(struct writer), sizeof(*writer));
    if (writer == NULL) {
        return ERR_NOMEM;
    }
    memset(writer, 0, sizeof(*writer));
    writer->shard_documents = options->shard_documents;
    int rc = options->languages.size > 0 ? forms_create(options->languages, &writer->forms) : 0;
    rc = rc == 0 ? database_open_writer(options->dir, &writer->database) : rc;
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
    sqlite3_stmt *statements[] = {writer->add_words,  writer->put_block,   writer->put_shard,
                                  writer->put_cursor, writer->put_cluster, writer->next_block};
    for (size_t i = 0; i < sizeof(statements) / sizeof(statements[0]); i++) {
        (void)sqlite3_finalize(statements[i]);
    }
    database_close_writer(writer->database);
    forms_destroy(writer->forms);
    buf_finish(&writer->folded);
    buf_finish(&writer->spelled);
    buf_finish(&writer->scratch);
    free(writer);
}

int writer_walk_cursors(struct writer *writer, writer_cursor_fn each, void *context)
{
    sqlite3_stmt *row = NULL;
    int rc = database_prepare(writer->database, &row,
                              "SELECT ordinal, id, sequence FROM channels ORDER BY ordinal");
    while (rc == 0 && (rc = database_step(row)) == 0) {
        rc = each(context, (uint64_t)sqlite3_column_int64(row, 0), column_bytes(row, 1),
                  (uint64_t)sqlite3_column_int64(row, 2));
    }
    (void)sqlite3_finalize(row);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}
