/* Walks the shards and their posting lists backwards, and skips the zones of other times. */
#include "search/scanner.h"

#include "base/errors.h"
#include "search/expression.h"

#include <stdlib.h>
#include <sys/param.h>

struct scanner {
    sqlite3 *database;
    sqlite3_stmt *shards;
    sqlite3_stmt *block;
    struct segments segments;
    struct postings_cursor cursor;
    struct document_set found;
    struct expression_scratch scratch;
    /* The row at which `block` stands. */
    int64_t block_id;
    struct bytes block_data;
    size_t block_count;
};

struct shard {
    int64_t id;
    uint64_t document_count;
    const uint8_t *zones;
    /* The zones that are left to scan: from `first` to before `end`. */
    size_t first;
    size_t end;
    size_t entered; /* the zone of the last document; SIZE_MAX: none */
};

static bool is_wanted(const struct shard *shard, size_t zone, const struct scan *scan)
{
    return spans_overlap(zone_get(shard->zones, zone), scan->span);
}

/* Returns false if no zone is left. */
static bool narrow(struct shard *shard, const struct scan *scan)
{
    while (shard->first < shard->end && !is_wanted(shard, shard->first, scan)) {
        shard->first++;
    }
    while (shard->first < shard->end && !is_wanted(shard, shard->end - 1, scan)) {
        shard->end--;
    }
    return shard->first < shard->end;
}

static int load_block(struct scanner *scanner, int64_t id)
{
    (void)sqlite3_reset(scanner->block);
    (void)sqlite3_bind_int64(scanner->block, 1, id);
    scanner->block_id = id;
    scanner->block_count = 0;
    int rc = database_step(scanner->block);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc; /* its shard is being reclaimed */
    }
    scanner->block_data = database_column_bytes(scanner->block, 0);
    scanner->block_count = block_count(scanner->block_data);
    return scanner->block_count > 0 ? 0 : ERR_CORRUPT;
}

static int report(struct scanner *scanner, int64_t shard, uint64_t number, struct scan *scan)
{
    int64_t id = block_id(shard, number);
    int rc = id != scanner->block_id ? load_block(scanner, id) : 0;
    if (rc != 0 || number % BLOCK_DOCUMENTS >= scanner->block_count) {
        return rc;
    }
    const struct document document = block_get(scanner->block_data, number % BLOCK_DOCUMENTS);
    return document.timestamp_ms >= scan->span.oldest_ms &&
                   document.timestamp_ms <= scan->span.newest_ms
               ? scan->found(scan, &document)
               : 0;
}

/* Takes the documents that match, in descending order. Errors: also ERR_NOT_FOUND (no zone is
 * left). */
static int visit(struct scanner *scanner, struct shard *shard, uint64_t number, struct scan *scan)
{
    const size_t zone = number / ZONE_DOCUMENTS;
    if (zone != shard->entered) {
        shard->entered = zone;
        shard->end = zone < shard->end ? zone + 1 : shard->end;
        const int rc = scan->enters_zone(scan);
        if (rc != 0 || !narrow(shard, scan)) {
            return rc != 0 ? rc : ERR_NOT_FOUND;
        }
    }
    return zone < shard->end ? report(scanner, shard->id, number, scan) : 0;
}

/* Of the segment's zones that are left to scan. */
static struct time_span find_span(const struct shard *shard, struct segment segment)
{
    const size_t end = MIN(shard->end, (segment.first + segment.count - 1) / ZONE_DOCUMENTS + 1);
    struct time_span whole = {INT64_MAX, INT64_MIN};
    for (size_t zone = MAX(shard->first, segment.first / ZONE_DOCUMENTS); zone < end; zone++) {
        const struct time_span span = zone_get(shard->zones, zone);
        whole.oldest_ms = MIN(whole.oldest_ms, span.oldest_ms);
        whole.newest_ms = MAX(whole.newest_ms, span.newest_ms);
    }
    return whole;
}

/* Errors: as visit(). */
static int scan_segment(struct scanner *scanner, struct shard *shard, struct segment segment,
                        struct scan *scan)
{
    int rc = scan->enters_zone(scan); /* it may have to end, also without a match */
    if (rc != 0) {
        return rc;
    }
    rc = scan->enters_segment(scan, find_span(shard, segment));
    if (rc == 0) {
        rc = expression_match(scan->expression, &scanner->cursor, segment, &scanner->scratch,
                              &scanner->found);
    }
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    for (size_t word = (segment.count + 63) / 64; word > 0 && rc == 0; word--) {
        const uint64_t base = segment.first + 64 * (word - 1);
        uint64_t bits = base < shard->end * ZONE_DOCUMENTS ? scanner->found.words[word - 1] : 0;
        while (bits != 0 && rc == 0) {
            const unsigned bit = 63 - (unsigned)__builtin_clzll(bits);
            bits ^= UINT64_C(1) << bit;
            rc = visit(scanner, shard, base + bit, scan);
        }
    }
    return rc;
}

static int scan_shard(struct scanner *scanner, struct shard *shard, struct scan *scan)
{
    const struct segments *segments = &scanner->segments;
    int rc = segments_load(&scanner->segments, shard->id);
    if (rc == 0 && segments_count_documents(segments) != shard->document_count) {
        rc = ERR_CORRUPT;
    }
    for (size_t i = segments->count; i > 0 && rc == 0; i--) {
        const struct segment segment = segments->items[i - 1];
        if (segment.first < shard->end * ZONE_DOCUMENTS &&
            segment.first + segment.count > shard->first * ZONE_DOCUMENTS) {
            rc = scan_segment(scanner, shard, segment, scan);
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* The statement over the shards keeps one read transaction open for the whole scan. */
int scanner_run(struct scanner *scanner, struct scan *scan)
{
    int rc = 0;
    scanner->block_id = 0;
    while (rc == 0 && (rc = database_step(scanner->shards)) == 0) {
        struct shard shard = {.id = sqlite3_column_int64(scanner->shards, 0),
                              .document_count = (uint64_t)sqlite3_column_int64(scanner->shards, 2),
                              .entered = SIZE_MAX,
                              .zones = sqlite3_column_blob(scanner->shards, 1)};
        shard.end = (size_t)sqlite3_column_bytes(scanner->shards, 1) / ZONE_BYTES;
        rc = scan->enters_zone(scan);
        if (rc == 0 && narrow(&shard, scan)) {
            rc = scan_shard(scanner, &shard, scan);
        }
    }
    (void)sqlite3_reset(scanner->block);
    (void)sqlite3_reset(scanner->shards);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int scanner_open(const char *dir, struct scanner **out)
{
    struct scanner *scanner = calloc(1, sizeof(*scanner));
    int rc = scanner == NULL ? ERR_NOMEM : database_open_reader(dir, &scanner->database);
    if (rc == 0) {
        scanner->segments.database = scanner->cursor.database = scanner->database;
        rc = database_prepare(scanner->database, &scanner->shards,
                              "SELECT id, zones, documents FROM shards WHERE state != %d"
                              " AND documents > 0 ORDER BY newest_ms DESC, id DESC",
                              SHARD_HIDDEN);
    }
    if (rc == 0) {
        rc = database_prepare(scanner->database, &scanner->block,
                              "SELECT documents FROM blocks WHERE id = ?");
    }
    if (rc != 0) {
        scanner_close(scanner);
        return rc;
    }
    *out = scanner;
    return 0;
}

void scanner_close(struct scanner *scanner)
{
    if (scanner == NULL) {
        return;
    }
    (void)sqlite3_finalize(scanner->shards);
    (void)sqlite3_finalize(scanner->block);
    segments_finish(&scanner->segments);
    postings_cursor_finish(&scanner->cursor);
    (void)sqlite3_close(scanner->database);
    free(scanner);
}
