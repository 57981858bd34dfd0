/* The parts of a run that have contents: its index and its origin. Each ends with a digest. With a
 * key, that also covers the part's name and the backup's date, and the whole is encrypted.
 *
 * Without a key, the digest is the SHA-256 of the contents. With one, the run's unix_ms, log_index
 * and flags follow the contents, each a little-endian u64. The digest is then the HMAC of the
 * SHA-256 of the part's name, that of its RUN_DONE's name with a HASH of zeros, the contents and
 * these numbers. Both names begin with the series' folder, and are those of the first twin. So
 * nobody can move a backup or change its date. */
#ifndef RAFTOGRAM_BACKUPS_PARTS_H
#define RAFTOGRAM_BACKUPS_PARTS_H

#include "backups/catalog.h"
#include "base/bytes_reader.h"

#define INDEX_BYTES_MAX ((uint64_t)BACKUPS_CHUNKS_MAX * 81 + (1u << 20))
#define ORIGIN_BYTES_MAX (256u << 10)

/* Turns contents into the object. Errors: ERR_NOMEM, also for a buffer that has failed. */
[[nodiscard]] int part_seal(const struct backups *backups, const struct run *run,
                            enum run_part part, struct buf *data);
/* Seals `data`, stores it twice, reads both back, and sets the run's sizes. */
[[nodiscard]] int part_write(struct backups *backups, struct run *run, enum run_part part,
                             struct buf *data);
/* Replaces `out` by the contents. A missing object is ERR_CORRUPT too, which sets no error line.
 * ERR_ACCESS: the configured key, or the lack of one, is not that of the run. */
[[nodiscard]] int part_read_twin(struct backups *backups, const struct run *run, enum run_part part,
                                 size_t twin, struct buf *out);
/* The same from whichever twin is intact. */
[[nodiscard]] int part_read(struct backups *backups, const struct run *run, enum run_part part,
                            struct buf *out);
/* The same. With a key, a run without RUN_DONE also gets its fields, which count on success. */
[[nodiscard]] int part_read_with_date(struct backups *backups, struct run *run, enum run_part part,
                                      struct buf *out);

/* Decodes a field. Leaves `out` alone on failure, which the reader keeps. */
static inline void part_take(struct bytes_reader *reader, void *out, size_t size)
{
    const uint8_t *data = bytes_reader_take(reader, size);
    if (data != NULL) {
        memcpy(out, data, size);
    }
}

#endif
