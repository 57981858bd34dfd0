/* The index of a backup: the store's metadata, and all of its chunks in order. */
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
int index_decode(struct bytes data, struct index *out);
/* The same from the destination. A missing index is ERR_CORRUPT, which sets no error line. */
int index_read(struct backups *backups, const struct run *run, struct index *out);
/* If its index is intact, gives `run` its claim and its RUN_DONE, in memory. An unencrypted index
 * has no date. */
int index_recover_run(struct backups *backups, struct run *run);
/* As catalog_read(), but follows backups_accept_unlisted(). */
int index_read_catalog(struct backups *backups, struct catalog *catalog);
/* The same for a cluster and those restored from it, and never 0. It reveals nothing else. */
uint64_t index_lineage(const struct index *index);
void index_finish(struct index *index);

#endif
