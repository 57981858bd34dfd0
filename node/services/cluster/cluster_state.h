/* The state of the service, and what its handlers share. */
#ifndef RAFTOGRAM_SERVICES_CLUSTER_STATE_H
#define RAFTOGRAM_SERVICES_CLUSTER_STATE_H

#include "dispatch/handler.h"
#include "services/cluster/cluster.h"
#include "services/cluster/disk_erasure.h"
#include "services/cluster/reports.h"

/* The state of a member after one entry of the log. */
struct state_report {
    uint64_t index;
    uint64_t hash;
    int64_t scrubbed_ms; /* when all its rows were last verified; 0: not since its start */
};

#define STATE_REPORTS_MAX 8 /* the newest of each member */

/* Comparisons of the members' contents (verify.c). */
struct dispatch_verify {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    /* Under the lock. */
    struct state_report reports[CLUSTER_MEMBERS_MAX][STATE_REPORTS_MAX];
    uint32_t next_report[CLUSTER_MEMBERS_MAX];
    int64_t scrubbed_ms;
    int64_t compared_ms;
    bool is_different;
    unsigned tries_left; /* for the comparison that the last scrub has asked for; 0: made */
    uint64_t next_try_ns;

    atomic_uint waiters;
    struct metric_source metrics;
};

struct cluster_state {
    struct dispatch *dispatch;
    struct dispatch_verify verify;
    struct disk_erasure disk_erasure;
    struct report_exchange reports;
    atomic_uint file_erasures; /* threads of Compact calls */
    atomic_bool is_backup_running;
    atomic_uint backup_copy_steps; /* odd while a backup has a file in the data_dir */
};

static inline struct cluster_state *cluster_state_of(const struct dispatch *dispatch)
{
    return dispatch_state_of(dispatch, &cluster_service);
}

void dispatch_verify_init(struct dispatch *dispatch);
void dispatch_verify_finish(struct dispatch *dispatch);

/* The members as a response has them. */
struct member_rows {
    size_t count;
    Raftogram__V1__Member rows[CLUSTER_MEMBERS_MAX];
    Raftogram__V1__Member *list[CLUSTER_MEMBERS_MAX];
};
/* `node` must outlive `out`. */
void dispatch_fill_members(const struct dispatch_node_status *node, struct member_rows *out);

#endif
