/* Notices when codes of second factors are right, but for another time than this node's. Nothing
 * else shows a wrong clock on a single node, or on all nodes alike. Any thread. */
#ifndef RAFTOGRAM_SERVICES_CODE_DRIFT_H
#define RAFTOGRAM_SERVICES_CODE_DRIFT_H

#include "base/metric.h"

#include <pthread.h>

struct code_drift {
    struct metric_source source; /* for the warning in Status */
    pthread_mutex_t lock;
    int64_t steps;    /* by which the codes were ahead of this node */
    unsigned count;   /* of such codes in a row */
    uint64_t last_ns; /* of the latest */
};

void code_drift_init(struct code_drift *drift);
void code_drift_finish(struct code_drift *drift);
/* A refused code was that of the time so many steps from now. */
void code_drift_note(struct code_drift *drift, int64_t steps);
/* A code was accepted, so the clock is right. */
void code_drift_clear(struct code_drift *drift);

#endif
