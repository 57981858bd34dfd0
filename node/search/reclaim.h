/* Keeps the index from growing under retention. Nothing lists the terms of a document, so a shard
 * that is mostly trimmed is removed whole, after its other messages were indexed again. */
#ifndef RAFTOGRAM_SEARCH_RECLAIM_H
#define RAFTOGRAM_SEARCH_RECLAIM_H

#include "search/channels.h"
#include "search/writer.h"

/* A survey looks at all full shards in turn. Zeroed: one is due. */
struct reclaim {
    bool is_idle;
    uint64_t trimmed_count; /* of the channels, when the last survey began */
    int64_t shard;          /* the last one that was looked at */
    uint64_t documents;     /* of that shard */
    bool is_emptying;       /* that shard */
};

/* Does a bounded part of the work, if any is due. Errors: as batch_index(). */
[[nodiscard]] int reclaim_step(struct reclaim *reclaim, struct channels *channels,
                               struct writer *writer, int *read_error);

#endif
