/* The last part of an erasure: the copies of a node's data that the driver does not know of. */
#ifndef RAFTOGRAM_SERVICES_CLUSTER_COPY_ERASURE_H
#define RAFTOGRAM_SERVICES_CLUSTER_COPY_ERASURE_H

#include "dispatch/dispatch.h"

/* False if copy_erasure_run() would have nothing to do. Never waits. */
bool copy_erasure_is_needed(struct dispatch *dispatch);
/* Removes the search index, and the copy of the old store that a backup has in the data_dir if it
 * began before the store was replaced. For a thread that may wait. Errors: those of search_erase().
 */
int copy_erasure_run(struct dispatch *dispatch);

#endif
