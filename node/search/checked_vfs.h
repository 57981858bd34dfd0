/* A VFS that verifies every page that SQLite reads. SQLite itself checks its write-ahead log only
 * during recovery, and the database never.
 *
 * A page of the database has a checksum in its reserved bytes. A page of the log cannot, because
 * SQLite's own checksum covers these. So the checksums of all pages that were written or recovered
 * are also kept in memory, four bytes each, which reveals lost writes too. */
#ifndef RAFTOGRAM_SEARCH_CHECKED_VFS_H
#define RAFTOGRAM_SEARCH_CHECKED_VFS_H

#include <pthread.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#define CHECKED_PAGE_BYTES 4096
#define CHECKED_RESERVED_BYTES 8

struct page_sums {
    uint32_t *items; /* by offset / CHECKED_PAGE_BYTES; 0: unknown */
    size_t count;
    size_t capacity;
};

/* Shared by all connections to one database. */
struct checked_vfs {
    sqlite3_vfs base; /* first */
    atomic_bool is_damaged;
    atomic_int_fast64_t database_bytes; /* what it must have; the owner sets the initial size */
    atomic_uint_fast64_t log_salt;      /* changes whenever the log starts over */
    pthread_mutex_t lock;               /* of the sums */
    struct page_sums database_sums;
    struct page_sums log_sums;
};

/* Registers the VFS. `name` must outlive it. Errors: ERR_IO. */
[[nodiscard]] int checked_vfs_init(struct checked_vfs *vfs, const char *name);
/* No connection may be open. */
void checked_vfs_finish(struct checked_vfs *vfs);

#endif
