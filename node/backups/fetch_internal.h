/* What the files of a fetch share. */
#ifndef RAFTOGRAM_BACKUPS_FETCH_INTERNAL_H
#define RAFTOGRAM_BACKUPS_FETCH_INTERNAL_H

#include "backups/fetch.h"
#include "backups/index.h"

struct fetch {
    struct backups *backups;
    int fd;
    const char *scratch_dir;
    const struct backups_skipping *skipping; /* NULL: damage is an error */
    struct index index;
    struct chunks stock;
    size_t row_chunk_count;
    uint64_t row_bytes;
    const struct chunk *damaged; /* the last that was found */
    struct store_loader *loader;
    uint64_t store_bytes;
    uint64_t file_bytes;
    struct store *store; /* in `fd`, to look files up while skipping */
    struct backup_object *objects;
    size_t object_count;
    size_t object_capacity;
    const struct chunk *last_piece;
    bool is_object_skipped; /* that of the last piece */
};

/* fetch_rescue.c: writes a store of the rows that can be read, and sets `store_bytes` and the
 * index's head. Only the destination's errors have a line. */
[[nodiscard]] int fetch_rescue_store(struct fetch *fetch);
/* Also ERR_NOT_FOUND: the store has no file for this piece. */
[[nodiscard]] int fetch_find_file(struct fetch *fetch, const struct chunk *piece);
/* Reports each file in S3 that is not among `objects`: a piece of it is damaged, or the bucket
 * lacked it when the backup was taken. */
[[nodiscard]] int fetch_report_absent_files(struct fetch *fetch);

/* fetch_restrictions.c: follows the writing of the store, and updates its size and the index's
 * head.
 */
[[nodiscard]] int fetch_carry_restrictions(struct fetch *fetch, const struct run *run,
                                           const struct carry_options *options);

/* fetch_intact.c: reads the other backups, newest first, until one is whole. `out` is 0 if none is.
 */
[[nodiscard]] int fetch_find_intact(struct fetch *fetch, uint64_t except, uint64_t *out);

#endif
