/* Merges the segments of a shard, so that a term takes few look-ups. Errors: those of
 * database.h. */
#ifndef RAFTOGRAM_SEARCH_MERGE_H
#define RAFTOGRAM_SEARCH_MERGE_H

#include "search/postings.h"

/* A segment is merged with all later ones once they have so many times its documents. Together with
 * the later ones, each is then over 8/7 of them, which bounds the number in a shard to 95. */
#define MERGE_RATIO 7
/* Under load, commits are large, and the shard is soon full and merged anyway. So a large segment
 * and those before it are left alone, while the shard has few. */
#define MERGE_LARGE_DOCUMENTS 4096
#define MERGE_LAZY_SEGMENTS 32

/* Call it after each new segment. With `is_full` it leaves only one. */
[[nodiscard]] int merge_shard(struct segments *segments, struct postings_writer *out, int64_t shard,
                              bool is_full);

#endif
