/* A file on its way to the bucket waits in the data_dir, because a PUT needs its size and hash
 * first and may be repeated. A spool has no name, so a crash leaves nothing behind. */
#ifndef RAFTOGRAM_SERVICES_SPOOL_H
#define RAFTOGRAM_SERVICES_SPOOL_H

#include "dispatch/handler.h"

#define SPOOL_BYTES_MAX (UINT64_C(1) << 30)         /* of one node's uploads */
#define SPOOL_SHARE_BYTES_MAX (SPOOL_BYTES_MAX / 4) /* of one person; holds the largest file */
#define SPOOL_SHORT_BYTES (SPOOL_BYTES_MAX / 4 * 3) /* beyond it, stalled uploads end soon */
#define SPOOL_FREE_BYTES (UINT64_C(256) << 20)      /* stay free on the volume, or a third of it */

/* All spools of a node. Any thread. */
struct spools {
    const char *directory;
    pthread_mutex_t lock; /* guards the list, and the sizes of its spools */
    struct list open;
    atomic_uint_fast64_t bytes;
};

/* What closing other spools would free. */
enum spool_shortage { SPOOL_LACKS_NOTHING, SPOOL_LACKS_FILE, SPOOL_LACKS_BYTES, SPOOL_LACKS_SHARE };

/* One thread at a time. */
struct spool {
    struct list link;
    struct spools *spools;
    bool is_for_node; /* a move, which uploads must not hold up; there is one at a time */
    bool has_share;   /* a fixed one; an address has none, since it may be a proxy's */
    uint32_t owner;
    int fd; /* -1: not open */
    uint64_t size_bytes;
    enum spool_shortage shortage; /* why the last append failed; it may then be repeated */
};

void spools_init(struct spools *spools, const char *directory);
void spools_finish(struct spools *spools);

/* `caller` is NULL for the node's own work. */
void spool_init(struct spool *spool, struct spools *spools, const struct dispatch_caller *caller);
/* Opens the file with the first call, also without data. False: `status` says why not. */
[[nodiscard]] bool spool_append(struct spool *spool, struct bytes data,
                                struct dispatch_status *status);
/* False: `status` says why not. */
[[nodiscard]] bool spool_read(const struct spool *spool, uint64_t offset, void *out, size_t size,
                              struct dispatch_status *status);
/* Gives the file of `from` to a spool that has none. */
void spool_move(struct spool *to, struct spool *from);
/* Frees the space, which may take a while. */
void spool_close(struct spool *spool);

#endif
