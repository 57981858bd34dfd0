/* The file in the data_dir that keeps a source's last good documents. It is only a cache: it is in
 * no snapshot or backup, and may be deleted. */
#ifndef RAFTOGRAM_PROVIDER_CACHE_H
#define RAFTOGRAM_PROVIDER_CACHE_H

#include "provider/config.h"
#include "storage/fs.h"

/* As the provider sent them. */
struct documents {
    struct buf discovery; /* empty if the origin is not an issuer */
    struct buf jwks;
};

void documents_finish(struct documents *documents);

/* Replaces the file `name` in `dir` atomically. Errors: those of fs. */
[[nodiscard]] int cache_write(struct fs *fs, const char *dir, const char *name,
                              const struct origin *origin, const struct documents *documents);
/* Fills `out`, which is empty.
 * Errors: ERR_FOREIGN (saved for another origin), ERR_CORRUPT, ERR_VERSION, those of fs. */
[[nodiscard]] int cache_read(struct fs *fs, const char *dir, const char *name,
                             const struct origin *origin, struct documents *out);

#endif
