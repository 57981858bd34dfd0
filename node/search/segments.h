/* The segments of a shard (documents.h). Errors: those of database.h. */
#ifndef RAFTOGRAM_SEARCH_SEGMENTS_H
#define RAFTOGRAM_SEARCH_SEGMENTS_H

#include "search/database.h"
#include "search/documents.h"

#define SEGMENTS_MAX 96 /* see merge.h */
#define SEGMENT_FIELD_BITS 19

struct segment {
    int64_t shard;
    uint32_t first; /* of the shard's documents */
    uint32_t count;
};

/* Ids ascend with the documents. */
static inline int64_t segment_id(struct segment segment)
{
    return (segment.shard << SEGMENT_FIELD_BITS | segment.first) << SEGMENT_FIELD_BITS |
           segment.count;
}

/* Set `database`, and zero the rest. */
struct segments {
    sqlite3 *database;
    sqlite3_stmt *select;
    struct segment items[SEGMENTS_MAX]; /* the oldest first */
    size_t count;
};

static inline uint32_t segments_count_documents(const struct segments *segments)
{
    const size_t last = segments->count - 1;
    return segments->count > 0 ? segments->items[last].first + segments->items[last].count : 0;
}

/* It ends at a gap. */
[[nodiscard]] int segments_load(struct segments *segments, int64_t shard);
/* Removes the posting lists of the shard's documents from `first` on, but not those of `kept`. */
[[nodiscard]] int segments_remove(sqlite3 *database, int64_t shard, uint32_t first, int64_t kept);
void segments_finish(struct segments *segments);

#endif
