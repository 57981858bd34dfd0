/* Reads the segments side by side, a chunk of each at a time. */
#include "search/merge.h"

#include "base/errors.h"

#include <stdlib.h>

struct merge {
    struct segment merged;
    struct postings_cursor *cursors; /* the oldest first; those that have ended are removed */
    uint64_t heads[SEGMENTS_MAX];    /* of their terms */
    size_t count;
    uint32_t *documents;
};

/* The first 8 bytes, which order most terms. */
static uint64_t head_of(const struct postings_term *term)
{
    return load_u64_be(term->data) & ~(term->size < 8 ? UINT64_MAX >> 8 * term->size : 0);
}

/* Lists the cursors that stand at the least term, and returns their number. */
static size_t find_least(const struct merge *merge, size_t least[SEGMENTS_MAX])
{
    uint64_t head = UINT64_MAX;
    for (size_t i = 0; i < merge->count; i++) {
        head = merge->heads[i] < head ? merge->heads[i] : head;
    }
    size_t tied = 0;
    for (size_t i = 0; i < merge->count; i++) {
        least[tied] = i;
        tied += merge->heads[i] == head;
    }
    if ((uint8_t)head == 0) { /* the head is the whole term */
        return tied;
    }
    size_t count = 1;
    for (size_t i = 1; i < tied; i++) {
        const int order = bytes_compare(postings_term_bytes(&merge->cursors[least[i]].term),
                                        postings_term_bytes(&merge->cursors[least[0]].term));
        count = order < 0 ? 0 : count;
        if (order <= 0) {
            least[count++] = least[i];
        }
    }
    return count;
}

static int advance(struct merge *merge, size_t at)
{
    struct postings_cursor *cursor = &merge->cursors[at];
    const int rc = postings_next(cursor);
    if (rc != ERR_NOT_FOUND) {
        merge->heads[at] = head_of(&cursor->term);
        return rc;
    }
    postings_cursor_finish(cursor);
    memmove(cursor, cursor + 1, (--merge->count - at) * sizeof(*cursor));
    memmove(&merge->heads[at], &merge->heads[at + 1], (merge->count - at) * sizeof(*merge->heads));
    return 0;
}

static int merge_term(struct merge *merge, struct postings_writer *out)
{
    size_t least[SEGMENTS_MAX];
    const size_t least_count = find_least(merge, least);
    size_t count = 0;
    int rc = 0;
    for (size_t i = 0; i < least_count && rc == 0; i++) {
        const struct postings_cursor *cursor = &merge->cursors[least[i]];
        rc = postings_read(cursor, cursor->segment.first - merge->merged.first, merge->documents,
                           &count);
    }
    if (rc == 0) {
        rc = postings_add(out, &merge->cursors[least[0]].term, merge->documents, count);
    }
    for (size_t i = least_count; i > 0 && rc == 0; i--) {
        rc = advance(merge, least[i - 1]);
    }
    return rc;
}

static int merge_segments(const struct segment *segments, size_t count, struct postings_writer *out)
{
    const struct segment *last = &segments[count - 1];
    struct merge merge = {
        .merged = {last->shard, segments->first, last->first + last->count - segments->first},
        .cursors = calloc(count, sizeof(*merge.cursors)),
    };
    merge.documents = malloc(merge.merged.count * sizeof(*merge.documents));
    int rc = merge.cursors != NULL && merge.documents != NULL ? 0 : ERR_NOMEM;
    for (; rc == 0 && merge.count < count; merge.count++) {
        merge.cursors[merge.count].database = out->database;
        rc = postings_seek(&merge.cursors[merge.count], segments[merge.count], bytes_of_text(""));
        merge.heads[merge.count] = head_of(&merge.cursors[merge.count].term);
    }
    postings_begin(out, merge.merged);
    while (rc == 0 && merge.count > 0) {
        rc = merge_term(&merge, out);
    }
    while (merge.count > 0) {
        postings_cursor_finish(&merge.cursors[--merge.count]);
    }
    free(merge.cursors);
    free(merge.documents);
    if (rc == 0) {
        rc = postings_end(out);
    }
    return rc != 0 ? rc
                   : segments_remove(out->database, last->shard, segments->first,
                                     segment_id(merge.merged));
}

int merge_shard(struct segments *segments, struct postings_writer *out, int64_t shard, bool is_full)
{
    const int rc = segments_load(segments, shard);
    size_t first = 0;
    for (size_t i = 0; !is_full && segments->count <= MERGE_LAZY_SEGMENTS && i < segments->count;
         i++) {
        first = segments->items[i].count >= MERGE_LARGE_DOCUMENTS ? i + 1 : first;
    }
    for (size_t i = first; rc == 0 && i + 1 < segments->count; i++) {
        const struct segment *segment = &segments->items[i];
        const uint32_t later = segments_count_documents(segments) - segment->first - segment->count;
        if (is_full || later >= MERGE_RATIO * segment->count) {
            return merge_segments(segment, segments->count - i, out);
        }
    }
    return rc;
}
