/* Holds a connection's calls back behind writes that may be tried again. */
#include "dispatch/order.h"

#include "chat/accounts/account_changes.h"
#include "chat/accounts/account_queries.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/sends.h"

#include <sys/param.h>

void call_order_init(struct call_order *order)
{
    *order = (struct call_order){0};
    list_init(&order->waiting);
}

static bool may_overtake(struct dispatch *dispatch, const struct call_order *order,
                         const struct principal *caller)
{
    if (order->offloaded != NULL) {
        return true;
    }
    return order->write_count > 0 && caller != NULL &&
           !account_is_unchanged(chat_account_changes(dispatch->chat), caller->standing.key,
                                 order->as_of);
}

static void start(struct dispatch *dispatch, struct call_order *order, struct ordered_call *place)
{
    struct dispatch_call *call = place->call;
    /* A method of the accounts may wait for a password hash or a mail, and holds up nothing. */
    place->is_counted = call->caller.principal != NULL && call->method->is_mutation &&
                        !call->method->is_of_accounts && !call->method->is_open;
    if (!place->is_counted) {
        dispatch_submit(dispatch, call);
        return;
    }
    if (sends_layout_bytes(call->request) >= SENDS_OFFLOADED_BYTES_MIN) {
        order->offloaded = place;
    }
    if (order->write_count++ == 0) {
        order->as_of = chat_applied(dispatch->chat);
    }
    /* If the account is restricted right now, this guard fails with those of the earlier writes. */
    place->as_of = order->as_of;
    dispatch_submit_in_chain(dispatch, call, NULL, &place->as_of);
}

void call_order_submit(struct dispatch *dispatch, struct call_order *order,
                       struct ordered_call *place, struct dispatch_call *call)
{
    place->call = call;
    if (!call->method->has_effects || (list_is_empty(&order->waiting) &&
                                       !may_overtake(dispatch, order, call->caller.principal))) {
        start(dispatch, order, place);
        return;
    }
    const uint64_t latest_ns = clock_monotonic_ns(clock_system()) + NODE_REQUEST_MAX_NS;
    if (call->method->is_mutation) {
        call->deadline_ns = MIN(call->deadline_ns, latest_ns);
    }
    dispatch_keep_principal(call->caller.principal);
    list_push_back(&order->waiting, &place->link);
}

void call_order_end(struct dispatch *dispatch, struct call_order *order,
                    const struct ordered_call *place)
{
    order->write_count -= place->is_counted;
    if (order->offloaded == place) {
        order->offloaded = NULL;
    }
    while (!list_is_empty(&order->waiting)) {
        struct ordered_call *next = LIST_ENTRY(order->waiting.next, struct ordered_call, link);
        struct principal *caller = next->call->caller.principal;
        if (may_overtake(dispatch, order, caller)) {
            return;
        }
        list_remove(&next->link);
        start(dispatch, order, next);
        dispatch_drop_principal(caller);
    }
}
