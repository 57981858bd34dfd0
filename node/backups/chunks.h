/* Chunks: each is a zstd frame, named by the run that wrote it and the digest of its contents. With
 * a key, the frame is encrypted.
 *
 * A chunk has either rows of the store (store/dump.h), or a *piece* of a file in files.s3: the
 * bytes of up to 32 FILE_CHUNK_BYTES. A row is its kind, the size of its key and the size of its
 * body as ordered integers (store/fields.h), then the key and the body.
 *
 * Chunks are not packed into larger objects, as restic's are, so erased data leaves without a
 * repacking. A run that changes little needs few requests anyway. */
#ifndef RAFTOGRAM_BACKUPS_CHUNKS_H
#define RAFTOGRAM_BACKUPS_CHUNKS_H

#include "backups/series.h"
#include "store/dump.h"

#define CHUNK_HASH_BYTES 32
#define CHUNK_BYTES_MAX (8u << 20) /* before and after compression */
#define CHUNK_SIZE_UNKNOWN UINT32_MAX
#define CHUNKS_STORED_MAX (4 * (size_t)BACKUPS_CHUNKS_MAX)

struct chunk {
    uint8_t hash[CHUNK_HASH_BYTES];
    uint64_t run;
    /* What a later run finds it by: the hash of rows, or an object's name and the piece's number.
     */
    uint8_t source[CHUNK_HASH_BYTES];
    uint32_t size; /* CHUNK_SIZE_UNKNOWN in a listing */
    uint32_t stored_size;
    bool is_piece;  /* of an object in files.s3; else it has rows */
    bool is_marked; /* for the owner of the list */
};

/* As memcmp(). The first bytes nearly always decide, without a call. */
[[nodiscard]] static inline int chunk_compare_hashes(const uint8_t *left, const uint8_t *right)
{
    const uint64_t a = load_u64_be(left), b = load_u64_be(right);
    return a != b ? (a > b) - (a < b) : memcmp(left, right, CHUNK_HASH_BYTES);
}

struct chunks {
    struct chunk *items;
    size_t count;
    size_t capacity;
};

/* Errors: ERR_FULL, ERR_NOMEM. */
[[nodiscard]] int chunks_add(struct chunks *chunks, const struct chunk *chunk);
void chunks_finish(struct chunks *chunks);
/* Sorts by hash and run, and drops repetitions. */
void chunks_sort(struct chunks *chunks);
/* In a sorted list, finds the first with this hash and at least this run. May return NULL. */
struct chunk *chunks_seek(const struct chunks *chunks, const uint8_t hash[CHUNK_HASH_BYTES],
                          uint64_t run);
struct chunk *chunks_find(const struct chunks *chunks, const struct chunk *wanted);
/* `stock` is a result of chunks_list(). */
bool chunks_can_replace(const struct chunks *stock, const struct chunk *chunk);
/* Fills an empty list with what the destination has: hashes, runs and stored sizes, sorted. */
[[nodiscard]] int chunks_list(struct backups *backups, struct chunks *out);

void chunk_write_key(const struct backups *backups, const struct chunk *chunk, char out[KEY_BYTES]);
/* Decrypts `stored` in place, decompresses it into `out`, never beyond the chunk's size, and
 * compares the hash. Errors: ERR_CORRUPT, ERR_NOMEM. */
[[nodiscard]] int chunk_open(const struct series_key *key, const struct chunk *chunk,
                             struct buf *stored, struct buf *out);

/* `rc` is 0, ERR_NOT_FOUND or ERR_CORRUPT. Returns 0 to go on. */
typedef int (*chunk_fn)(void *context, struct chunk *chunk, int rc, struct bytes contents);
/* Reads and verifies chunks in order, and a damaged one twice. Their stored sizes are taken from
 * `stock`, a result of chunks_list(), unless that is NULL. */
[[nodiscard]] int chunks_read(struct backups *backups, struct chunk *chunks, size_t count,
                              const struct chunks *stock, chunk_fn each, void *context);

/* ---- the rows in a chunk ---- */

void chunk_append_row(struct buf *contents, const struct store_dump_row *row);
/* Returns 0 to go on. */
typedef int (*chunk_row_fn)(void *context, const struct store_dump_row *row);
[[nodiscard]] int chunk_visit_rows(struct bytes contents, chunk_row_fn each, void *context);
/* Errors: those of store_loader_add(). */
[[nodiscard]] int chunk_load_rows(struct bytes contents, struct store_loader *loader);

#endif
