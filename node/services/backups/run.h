/* One backup, verification or pruning on the thread `backups`. Each rests while the log grows. */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_RUN_H
#define RAFTOGRAM_SERVICES_BACKUPS_RUN_H

#include "services/backups/keeper.h"

enum run_result {
    RUN_DONE,
    RUN_FAILED,      /* one of the keeper's errors says why */
    RUN_INTERRUPTED, /* by a shutdown, an erasure or another node's run: nothing is wrong */
};

enum run_cause {
    RUN_ON_SCHEDULE,
    RUN_AS_EXTRA, /* see urgency.h */
    RUN_ON_REQUEST,
    RUN_FOR_OWNERSHIP,
};

/* Backs up at least what is applied now. The destination is written from a copy of the store, so it
 * never holds up the store itself. `*index` is the last log entry that the result covers. */
enum run_result run_take(struct keeper *keeper, enum run_cause cause, struct backups_taken *out,
                         uint64_t *index);
/* Reads `count` slices, from the next one on. */
enum run_result run_verify(struct keeper *keeper, unsigned count);
/* Follows a backup: see backups_repair(). */
enum run_result run_repair(struct keeper *keeper);
/* True if it has left nothing to free. */
bool run_prune(struct keeper *keeper);
/* Follows that: see former.h. */
void run_remove_former(struct keeper *keeper);

#endif
