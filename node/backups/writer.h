/* Collects the chunks of a new backup, and sends those that the destination lacks. */
#ifndef RAFTOGRAM_BACKUPS_WRITER_H
#define RAFTOGRAM_BACKUPS_WRITER_H

#include "backups/index.h"
#include "backups/source.h"
#include "backups/spool.h"

#include <zstd.h>

struct writer {
    struct backups *backups;
    struct index index;
    uint64_t base;
    bool is_base_suspect; /* only the chunks that writer_verify_base() has marked are used */
    struct chunks known;  /* of the base, by source */
    struct chunks stock;  /* what the destination has */
    ZSTD_CCtx *zstd;
    struct backups_outline *outline; /* of this backup, once the store is read */
    struct backup_spool spool;
    uint64_t spooled_file_count;
    struct batch batch;
    struct chunk unsent[BATCH_OBJECTS_MAX];
    uint64_t content_bytes;
    uint64_t read_bytes;
    uint64_t sent_bytes;
    uint64_t base_digest; /* of its chunks, in order */
    bool has_base_index;
    bool has_written; /* or may have */
};

/* `base` may be NULL. Finish the writer in every case. */
[[nodiscard]] int writer_init(struct writer *writer, struct backups *backups,
                              const struct backups_source *source, uint64_t run,
                              const struct run *base);
void writer_finish(struct writer *writer);
/* True if the listing lacks a chunk of the base, or gives it another size. */
bool writer_misses_chunks(const struct writer *writer);

[[nodiscard]] int writer_verify_base(struct writer *writer);

/* True if writer_reuse() will add the chunk. */
bool writer_can_reuse(const struct writer *writer, const uint8_t source[CHUNK_HASH_BYTES]);
/* Adds the base's chunk of that source, if it is intact. */
[[nodiscard]] int writer_reuse(struct writer *writer, const uint8_t source[CHUNK_HASH_BYTES],
                               bool *is_reused);
/* Replaces `frame`. Errors: ERR_NOMEM. */
[[nodiscard]] int writer_compress(struct writer *writer, struct bytes contents, struct buf *frame);
/* `frame` may be empty if writer_can_reuse(). */
[[nodiscard]] int writer_add_rows(struct writer *writer, const uint8_t hash[CHUNK_HASH_BYTES],
                                  uint32_t size, struct bytes frame);
[[nodiscard]] int writer_add_piece(struct writer *writer, const uint8_t source[CHUNK_HASH_BYTES],
                                   struct bytes contents);
/* Forgets the chunks after the first `count`. */
void writer_cut(struct writer *writer, size_t count);
/* Sends what is waiting, and reads it back. */
[[nodiscard]] int writer_flush(struct writer *writer);
/* True if the chunks are those of the base, and all were there. */
bool writer_is_unchanged(const struct writer *writer);

/* ---- the sources: first both are read into the spool, and then both are added ---- */

/* Sets the index's head, and uses up the source's outline. writer_finish() hands back the new one.
 */
[[nodiscard]] int writer_read_store(struct writer *writer, struct source_read *read);
[[nodiscard]] int writer_read_files(struct writer *writer, struct source_read *read);
[[nodiscard]] int writer_add_store(struct writer *writer);
/* Adds the objects of the files in files.s3, and counts those that are lost. */
[[nodiscard]] int writer_add_files(struct writer *writer, const struct backups_source *source,
                                   uint64_t *missing_count);

#endif
