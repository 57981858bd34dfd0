/* Rewrites an LMDB store row by row into a new file.
 *
 * LMDB's own compacting copy drops free pages but copies the others whole. Their unused bytes and
 * their separator keys still hold deleted data, and half-empty pages stay half empty. A rewritten
 * file has seen live rows only, and its pages are full. Any thread; commits continue meanwhile. */
#ifndef RAFTOGRAM_STORE_REWRITE_H
#define RAFTOGRAM_STORE_REWRITE_H

#include "store/store.h"

#include <stdatomic.h>

/* Writes the newest commit to a new data.mdb in `dir`, durably. After an error there is no file.
 * Errors: ERR_NO_SPACE, ERR_CORRUPT, ERR_IO, ERR_NOMEM, ERR_CLOSED (`is_cancelled` was set). */
[[nodiscard]] int store_lmdb_rewrite(struct store *store, const char *dir,
                                     const atomic_bool *is_cancelled);

/* Estimates the size of the rewritten file by reading the rows. Errors: ERR_FULL (it exceeds
 * `bytes_max`; reading stops there), ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int store_lmdb_rewritten_bytes(struct store *store, uint64_t bytes_max,
                                             uint64_t *out);

#endif
