/* Segments have no rows of their own: every document has a term, so each segment has a chunk. */
#include "search/segments.h"

#include "base/errors.h"

#define FIELD_MASK ((1u << SEGMENT_FIELD_BITS) - 1)

static_assert(SHARD_DOCUMENTS_MAX <= FIELD_MASK, "an id has a segment's first and count");

/* Finds the segment that begins with `segment->first`. */
static int find_count(struct segments *segments, struct segment *segment)
{
    const int64_t least = segment_id((struct segment){segment->shard, segment->first, 0});
    (void)sqlite3_bind_int64(segments->select, 1, least);
    (void)sqlite3_bind_int64(segments->select, 2, least + FIELD_MASK);
    int rc = database_step(segments->select);
    if (rc == 0) {
        segment->count = (uint32_t)(sqlite3_column_int64(segments->select, 0) - least);
        rc = segment->first + segment->count <= SHARD_DOCUMENTS_MAX ? 0 : ERR_CORRUPT;
    }
    (void)sqlite3_reset(segments->select);
    return rc;
}

int segments_load(struct segments *segments, int64_t shard)
{
    int rc = database_prepare(segments->database, &segments->select,
                              "SELECT segment FROM postings WHERE segment BETWEEN ? AND ? LIMIT 1");
    struct segment next = {.shard = shard};
    segments->count = 0;
    while (rc == 0 && (rc = find_count(segments, &next)) == 0) {
        if (segments->count == SEGMENTS_MAX) {
            return ERR_CORRUPT;
        }
        segments->items[segments->count++] = next;
        next.first += next.count;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int segments_remove(sqlite3 *database, int64_t shard, uint32_t first, int64_t kept)
{
    return database_run(
        database,
        "DELETE FROM postings WHERE segment >= %lld AND segment < %lld AND segment != %lld",
        (long long)segment_id((struct segment){shard, first, 0}),
        (long long)segment_id((struct segment){shard + 1, 0, 0}), (long long)kept);
}

void segments_finish(struct segments *segments)
{
    (void)sqlite3_finalize(segments->select);
}
