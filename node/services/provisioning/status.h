/* The state of the service: what the nodes know of SCIM's latest requests. */
#ifndef RAFTOGRAM_SERVICES_PROVISIONING_STATUS_H
#define RAFTOGRAM_SERVICES_PROVISIONING_STATUS_H

#include "dispatch/handler.h"
#include "services/provisioning/provisioning.h"

#define PROVISIONING_ERRORS_MAX 20  /* of authorized callers, on each node */
#define PROVISIONING_REFUSALS_MAX 3 /* of anybody else */

struct provisioning_error {
    int64_t unix_ms;
    uint32_t count; /* 0: the place is free */
    uint32_t http_status;
    char request[PROVISIONING_REQUEST_BYTES];
    char detail[320];
};

struct provisioning_counts {
    uint64_t requests_total;
    uint64_t errors_total;
};

struct provisioning_peer {
    bool has_reported; /* since it has connected */
    struct buf errors; /* as in its last note */
    uint64_t sent_ns;  /* of our last note to it; 0: none since it has connected */
    uint64_t sent_requests_total;
};

struct provisioning_status {
    struct metric_source metrics;
    struct dispatch *dispatch;
    pthread_mutex_t lock; /* guards the rest */
    struct provisioning_counts counts;
    int64_t success_ms; /* the latest on any node */
    /* The errors and then the refusals, each newest first. */
    struct provisioning_error errors[PROVISIONING_ERRORS_MAX + PROVISIONING_REFUSALS_MAX];
    struct provisioning_peer peers[CLUSTER_MEMBERS_MAX];
};

[[nodiscard]] int provisioning_status_start(struct dispatch *dispatch, void *state);
void provisioning_status_finish(void *state);

#endif
