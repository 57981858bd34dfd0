/* What a node remembers of its last backup's chunks: where in the store each begins, and its hash.
 * The next backup reads only those whose rows have changed, or that its base lacks. The outline is
 * only in memory, so a run reads every row after a start, a snapshot or a compaction. */
#ifndef RAFTOGRAM_BACKUPS_OUTLINE_H
#define RAFTOGRAM_BACKUPS_OUTLINE_H

#include "backups/chunks.h"

/* Covers the places from its own to the next span's. Each part of the dump begins with an empty
 * span, whose place is only the part's number. */
struct span {
    uint8_t hash[CHUNK_HASH_BYTES];
    struct store_dump_tally tally;
    uint32_t size;       /* of its chunk; 0: it has none */
    uint32_t frame_size; /* in the spool; 0: the base has the chunk */
    uint32_t place_at;
    uint16_t place_size;
    bool is_stale;
};

struct backups_outline {
    struct span *spans;
    size_t count;
    size_t capacity;
    struct buf places;
    struct store_dump_mark mark;
    int64_t whole_ms; /* when it was begun from all rows */
};

/* Errors, for both: ERR_NOMEM. The second makes an outline with only the empty spans. */
[[nodiscard]] int outline_add(struct backups_outline *outline, struct span span,
                              struct bytes place);
[[nodiscard]] int outline_create_blank(struct backups_outline **out);
struct bytes outline_place(const struct backups_outline *outline, size_t number);
/* Marks the spans whose chunks a change from `first` to `last` can affect. */
void outline_mark_stale(struct backups_outline *outline, struct bytes first, struct bytes last);

#endif
