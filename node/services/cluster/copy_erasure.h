/* The last part of an erasure: the copies of a node's data that the driver does not know of. */
#ifndef RAFTOGRAM_SERVICES_CLUSTER_COPY_ERASURE_H
#define RAFTOGRAM_SERVICES_CLUSTER_COPY_ERASURE_H

#include "dispatch/dispatch.h"

#define COPY_ERASURE_DAMAGED_MAX 64

/* False if copy_erasure_run() would have nothing to do. Never waits. */
bool copy_erasure_is_needed(struct dispatch *dispatch);
/* Removes the search index, and the copy of the old store that a backup has in the data_dir if it
 * began before the store was replaced. For a thread that may wait. Errors: those of search_erase().
 */
[[nodiscard]] int copy_erasure_run(struct dispatch *dispatch);
/* Warns of each quarantined folder, which only an operator may remove, and appends the paths of the
 * first ones, each with a NUL. Errors: those of fs, ERR_NOMEM. */
[[nodiscard]] int copy_erasure_find_damaged(struct dispatch *dispatch, struct buf *paths,
                                            size_t *count);

#endif
