/* The outgoing hooks during one term of this node as the leader. Each hook has a delivery, which
 * posts its messages one at a time; global_deliveries.h has the global hooks. One thread, which may
 * wait for the disk.
 *
 * A position is never ahead of what was delivered. So a new or a deposed leader may repeat
 * messages, but cannot reorder their first deliveries. */
#ifndef RAFTOGRAM_SERVICES_HOOK_DELIVERIES_H
#define RAFTOGRAM_SERVICES_HOOK_DELIVERIES_H

#include "base/clock.h"
#include "base/mailbox.h"
#include "services/outbound/outbound.h"

#include <stdatomic.h>

/* Any thread may read them. The gauges are as of the last deliveries_report(). */
struct delivery_counts {
    atomic_uint_fast64_t deliveries;
    atomic_uint_fast64_t failures;
    atomic_uint_fast64_t skipped;
    atomic_uint_fast64_t trimmed;
    atomic_uint_fast64_t hooks;
    atomic_uint_fast64_t failing;
    atomic_uint_fast64_t lag_max;
};

/* All must outlive the deliveries. */
struct deliveries_options {
    struct dispatch *dispatch;
    const struct clock *clock;
    struct mailbox *bell; /* woken by new messages; the caller drains it */
    struct delivery_counts *counts;
};

struct deliveries;

/* The positions of earlier leaders must have been applied. Errors: ERR_NOMEM. */
[[nodiscard]] int deliveries_create(const struct deliveries_options *options,
                                    struct deliveries **out);
/* Abandons the requests in flight. Accepts NULL. */
void deliveries_destroy(struct deliveries *deliveries);
/* Takes a reference. If the targets are new, failing hooks try again at once. */
void deliveries_set_targets(struct deliveries *deliveries, struct outbound_targets *targets);

/* Starts what is due. Returns the monotonic time at which more is; UINT64_MAX: none. */
uint64_t deliveries_serve(struct deliveries *deliveries);
/* Takes responses. Waits for one, or for the bell, at most `timeout_ns`. */
void deliveries_wait(struct deliveries *deliveries, uint64_t timeout_ns);

/* True if deliveries_report() may have something new. */
bool deliveries_have_news(const struct deliveries *deliveries);
/* Appends a report (chat/hooks/hook.h) for each hook that has changed, and the positions of global
 * hooks (global_hook.h). Updates the gauges. */
void deliveries_report(struct deliveries *deliveries, struct buf *list, struct buf *positions);
/* The last reports may not be in the log: the next ones repeat them. */
void deliveries_repeat_report(struct deliveries *deliveries);

#endif
