/* The first step of an erasure. The leader removes obsolete files at its own pace
 * (services/files/sweep_job.c), but an erasure must not begin while any is left. */
#ifndef RAFTOGRAM_SERVICES_FILE_ERASURE_H
#define RAFTOGRAM_SERVICES_FILE_ERASURE_H

#include "dispatch/dispatch.h"

#define FILE_ERASURES_MAX 16 /* at once */

/* Has every file removed that this node knows to be obsolete, and waits until it has applied that.
 * On a thread that may wait. False: `status` says why not. */
bool file_erasure_run(struct dispatch *dispatch, const struct dispatch_call *call,
                      struct dispatch_status *status);

#endif
