/* Each node removes deleted data from its own log, store and search index, as Compact does:
 *
 * - at once after EraseUser;
 * - for other deletions (chat/deletions.h), once half of defaults.erase_within has passed since its
 *   last erasure. That leaves the other half for the nodes' turns and for failures.
 *
 * The file `erased` of its data_dir says how far it has come. The work therefore survives a
 * restart, and reaches a node that was down. A snapshot or a restore leaves no such file, and the
 * time then counts from the cluster's first deletion. */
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

/* What an erasure covers. */
struct erasure_marks {
    uint64_t accounts;      /* changes with every erasure of an account; 0: there was none */
    uint64_t deleted_index; /* store_deletions.last_index */
    uint64_t finished_ms;   /* wall time; 0: it has not finished */
};

struct disk_erasure {
    struct dispatch *dispatch;
    uint64_t within_ms; /* defaults.erase_within */
    struct erasure_turns turns;
    struct metric_source metrics;
    /* While it is PREPARING or WORKING, another thread owns the fields after the atomic ones. */
    atomic_int step;
    atomic_int error;                     /* of the last attempt; 0: none has failed */
    atomic_bool is_pending;               /* the disk is known to have data that is due */
    atomic_uint_fast64_t compacted_index; /* what was deleted up to it has left through Compact */
    uint64_t step_ns;                     /* when the step began */
    uint64_t noticed_ns;                  /* when it was last idle */
    uint64_t changed_ns;                  /* when `index` last changed */
    uint64_t index;                       /* chat_erasure_index() of this run */
    struct erasure_marks done;            /* as in the file */
    struct erasure_marks next;
    uint64_t due_ms;  /* as in erasure_turns.h */
    uint64_t rest_ns; /* after a failure */
    bool has_checked; /* the mark, since the start */
    /* The main thread's. */
    enum erasure_claim claim; /* as last announced */
    uint64_t claimed_ns;      /* when that changed */
};

void disk_erasure_init(struct disk_erasure *erasure, struct dispatch *dispatch);
/* Reads the file. Call it before the first step. */
void disk_erasure_start(struct disk_erasure *erasure, uint64_t within_ms);
void disk_erasure_finish(struct disk_erasure *erasure);
/* Takes the next step, and never waits. The main thread, at least once a second. */
void disk_erasure_step(struct disk_erasure *erasure, uint64_t now_ns);

#endif
