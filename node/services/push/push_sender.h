/* The `push` thread, which turns new messages into Web Push requests while this node leads, and the
 * state of its service. It keeps its position in the log, in a command called a *report*, for the
 * next leader to continue from. push.h has the functions for the daemon.
 *
 * Reading order: push_arrivals.h, push_releases.h, push_audience.h, push_deliveries.h,
 * push_choice.h, push_request.h, push_response.h, push_rings.h. */
#ifndef RAFTOGRAM_SERVICES_PUSH_SENDER_H
#define RAFTOGRAM_SERVICES_PUSH_SENDER_H

#include "dispatch/handler.h"
#include "services/push/push_arrivals.h"

struct push_sender {
    struct outbound_sender *outbound;
    struct metric_source metrics;
    pthread_mutex_t lock;
    struct push_settings settings; /* under the lock; without targets, which `outbound` has */

    /* Used only by the `push` thread. */
    struct push_term term;
    struct push_deliveries *deliveries;
    struct push_arrivals arrivals;
    uint64_t reported_ms; /* the position in the last report; 0: another report is needed */
    struct buf reported_backlog;
};

static inline struct push_sender *push_sender_of(const struct dispatch *dispatch)
{
    return dispatch_state_of(dispatch, &push_service);
}

/* For the struct service. */
[[nodiscard]] int push_sender_start(struct dispatch *dispatch, void *state);
void push_sender_stop(void *state);

#endif
