/* After EraseUser, each node removes the account's data from its own log, store and search index,
 * as Compact does. The file `erased` of its data_dir has the mark (chat/people/erased_accounts.h)
 * up to which it has done so. The work therefore survives a restart, and reaches a node that was
 * down. */
#ifndef RAFTOGRAM_SERVICES_CLUSTER_DISK_ERASURE_H
#define RAFTOGRAM_SERVICES_CLUSTER_DISK_ERASURE_H

#include "base/metric.h"
#include "services/cluster/erasure_turns.h"

enum disk_erasure_step {
    DISK_ERASURE_IDLE,
    DISK_ERASURE_SETTLING, /* further erasures may follow, and share the work */
    DISK_ERASURE_PREPARING,
    DISK_ERASURE_WAITING, /* for this node's turn */
    DISK_ERASURE_WORKING,
    DISK_ERASURE_INDEXING,
    DISK_ERASURE_RESTING, /* after a failure */
};

struct disk_erasure {
    struct dispatch *dispatch;
    uint64_t within_ms; /* defaults.erase_within */
    struct erasure_turns turns;
    struct metric_source metrics;
    /* While it is PREPARING or WORKING, another thread owns the fields after the atomic ones. */
    atomic_int step;
    atomic_int error;                     /* of the last attempt; 0: none has failed */
    atomic_bool is_pending;               /* the disk is known to have erased data */
    atomic_uint_fast64_t compacted_index; /* what was erased up to it has left through Compact */
    uint64_t step_ns;                     /* when the step began */
    uint64_t noticed_ns;                  /* when it was last idle */
    uint64_t changed_ns;                  /* when `index` last changed */
    uint64_t index;                       /* chat_erasure_index() of this run */
    uint64_t mark;
    uint64_t rest_ns;         /* after a failure */
    bool has_checked;         /* the mark, since the start */
    enum erasure_claim claim; /* as last announced; the main thread's */
};

void disk_erasure_init(struct disk_erasure *erasure, struct dispatch *dispatch);
void disk_erasure_finish(struct disk_erasure *erasure);
/* Takes the next step, and never waits. The main thread, at least once a second. */
void disk_erasure_step(struct disk_erasure *erasure, uint64_t now_ns);

#endif
