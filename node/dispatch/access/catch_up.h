/* Waits until this node has applied everything that was acknowledged before, so that an account or
 * token which it does not know really does not exist. Waiters share one read barrier at a time:
 * a flood of wrong credentials takes one of the node's requests. Any thread. */
#ifndef RAFTOGRAM_DISPATCH_CATCH_UP_H
#define RAFTOGRAM_DISPATCH_CATCH_UP_H

#include "dispatch/dispatch.h"

#define CATCH_UP_WAITERS_MAX 4096

struct catch_ups;

/* The memory is the caller's until done(). */
struct catch_up {
    struct list link;
    /* Runs once, on a reader's thread. `status` is OK, or says why the node could not catch up. */
    void (*done)(struct catch_up *waiter, const struct dispatch_status *status);
};

[[nodiscard]] struct catch_ups *catch_ups_create(struct dispatch *dispatch);
/* Nobody may be waiting. Accepts NULL. */
void catch_ups_destroy(struct catch_ups *catch_ups);

/* False: too many are waiting, and done() does not run. */
[[nodiscard]] bool catch_up_await(struct dispatch *dispatch, struct catch_up *waiter);

#endif
