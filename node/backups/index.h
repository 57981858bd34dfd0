/* The index of a backup: the store's metadata, and all of its chunks in order.
 *
 *   u32       BACKUPS_FORMAT_VERSION, also in an encrypted series
 *   10 u64    run, state_hash, applied_index, applied_term, result_hash, content_hash,
 *             content_from, channel_count, message_count, value_count
 *   32 bytes  cluster_id, and the secret of the client ids
 *   u32, u8   command_format, has_all_ids
 *   u32, ...  the size of the membership, and its bytes
 *   u32, ...  the size of `rows`, and those as in a chunk
 *
 * Each chunk follows: is_piece (u8), run (u64), size and stored_size (u32), and its digest. Pieces
 * come last, and each also has its object's name (24 bytes) and its number (a big-endian u64).
 * Other integers are little-endian. parts.h adds the end.
 *
 * If the chunks equal those of the base, a run has found no change. Otherwise it writes its index
 * whole, and the listing shows that the chunks on which it relies are still there. A fetch builds a
 * new store from the rows, and compares its state hash and counts with the index. It appends the
 * pieces behind the store (backup/backup.h), because inside they would change that hash. */
#ifndef RAFTOGRAM_BACKUPS_INDEX_H
#define RAFTOGRAM_BACKUPS_INDEX_H

#include "backups/chunks.h"
#include "backups/parts.h"

#define INDEX_ROWS_BYTES_MAX (64u << 10)

struct index {
    uint64_t run;
    struct store_dump_head head;
    struct buf rows;      /* that change by themselves, and so are in no chunk */
    struct chunks chunks; /* those of rows, then pieces */
};

void index_encode(const struct index *index, struct buf *out);
/* `out` is zeroed, and needs index_finish() in every case. Errors: ERR_CORRUPT, ERR_VERSION,
 * ERR_NOMEM. */
[[nodiscard]] int index_decode(struct bytes data, struct index *out);
/* The same from the destination. A missing index is ERR_CORRUPT, which sets no error line. */
[[nodiscard]] int index_read(struct backups *backups, const struct run *run, struct index *out);
/* If its index is intact, gives `run` its claim and its RUN_DONE, in memory. An unencrypted index
 * has no date. */
[[nodiscard]] int index_recover_run(struct backups *backups, struct run *run);
/* As catalog_read(), but follows backups_accept_unlisted(). */
[[nodiscard]] int index_read_catalog(struct backups *backups, struct catalog *catalog);
/* The same for a cluster and those restored from it: the first little-endian u64 of the SHA-256 of
 * the store's secret, with its lowest bit set. It identifies a former series without its key, and
 * reveals nothing else. */
uint64_t index_lineage(const struct index *index);
void index_finish(struct index *index);

#endif
