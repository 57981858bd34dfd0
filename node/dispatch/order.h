/* Keeps the writes of one connection in order while its caller's account changes. Dispatch tries
 * those in flight again after such a change, so later calls must wait until they have ended. Use it
 * on one thread. */
#ifndef RAFTOGRAM_DISPATCH_ORDER_H
#define RAFTOGRAM_DISPATCH_ORDER_H

#include "dispatch/dispatch.h"

struct call_order {
    struct list waiting; /* limited by the frontend's calls per connection */
    size_t write_count;  /* in flight */
    uint64_t as_of;      /* the applied index before the first of those */
    /* One of them that passes the parser's thread, so later calls wait for it too. May be NULL. */
    const struct ordered_call *offloaded;
};

/* Zeroed, and valid until call_order_end(). */
struct ordered_call {
    struct list link;
    struct dispatch_call *call;
    uint64_t as_of;
    bool is_counted;
};

void call_order_init(struct call_order *order);
/* As dispatch_submit(), now or when the writes in flight have ended. */
void call_order_submit(struct dispatch *dispatch, struct call_order *order,
                       struct ordered_call *place, struct dispatch_call *call);
/* Follows each call's done(), but not within call_order_submit(). */
void call_order_end(struct dispatch *dispatch, struct call_order *order,
                    const struct ordered_call *place);

#endif
