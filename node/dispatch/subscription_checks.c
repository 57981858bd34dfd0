/* Reasons to end open subscriptions: the state of the node, and the permission of the caller. A
 * permission is checked when something happens that can take it away: a renewal, new rules, or the
 * expiry of the credential. */
#include "dispatch/subscription.h"

/* False: `status` says why all subscriptions have to end. */
static bool is_node_serving(struct dispatch *dispatch, uint64_t now_ns,
                            struct dispatch_status *status)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    uint64_t leaderless_since_ns = dispatch_leaderless_since(dispatch, &node, now_ns);
    if (atomic_load(&dispatch->is_ending)) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "this node is shutting down: subscribe on another");
    } else if (leaderless_since_ns != 0 &&
               now_ns > leaderless_since_ns + SUBSCRIPTION_LEADERLESS_NS) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE,
                            node.is_blocked_by_disk ? "DISK_FULL" : "NO_QUORUM",
                            "this node has had no leader for 10 s");
    } else if (node.still_since_ns != 0 &&
               now_ns > node.still_since_ns + SUBSCRIPTION_LEADERLESS_NS) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE,
                            node.is_log_full || node.is_store_full ? "DISK_FULL" : "NO_QUORUM",
                            "this node has stayed at entry %llu for 10 s while %llu are committed: "
                            "subscribe on another",
                            (unsigned long long)node.applied_index,
                            (unsigned long long)node.known_commit);
    }
    return status->code == DISPATCH_OK;
}

static void queue_checks(struct reader *reader)
{
    struct auth_rules *rules = auth_acquire(reader->dispatch->options.auth);
    if (reader->rules_generation != auth_generation(rules)) {
        reader->rules_generation = auth_generation(rules);
        list_splice_back(&reader->unchecked, &reader->subscriptions);
    }
    auth_release(rules);
    uint64_t now_ms = (uint64_t)clock_wall_ms(clock_system());
    struct ordered_node *first;
    while ((first = ordered_first(&reader->expiries)) != NULL &&
           load_u64_be(first->key.data) <= now_ms) {
        subscription_check_soon(CONTAINER_OF(first, struct dispatch_subscription, expiry));
    }
}

void subscriptions_sweep(struct reader *reader, uint64_t now_ns)
{
    if (list_is_empty(&reader->subscriptions) && list_is_empty(&reader->unchecked)) {
        return;
    }
    struct dispatch_status status = {0};
    if (!is_node_serving(reader->dispatch, now_ns, &status)) {
        list_splice_back(&reader->subscriptions, &reader->unchecked);
        while (!list_is_empty(&reader->subscriptions)) {
            subscription_end(
                LIST_ENTRY(reader->subscriptions.next, struct dispatch_subscription, link),
                &status);
        }
    } else if (reader->dispatch->options.auth != NULL) {
        queue_checks(reader);
    }
}

static void set_expiry(struct dispatch_subscription *subscription, int64_t expires_ms)
{
    store_u64_be(subscription->expiry_key, (uint64_t)expires_ms);
    store_u64_be(subscription->expiry_key + sizeof(uint64_t), (uintptr_t)subscription);
    subscription->expiry.key =
        (struct bytes){subscription->expiry_key, sizeof(subscription->expiry_key)};
    ordered_insert(&subscription->reader->expiries, &subscription->expiry);
}

static void check_caller(struct dispatch_subscription *subscription)
{
    struct dispatch *dispatch = subscription->reader->dispatch;
    struct dispatch_status status = {0};
    pthread_mutex_lock(&subscription->lock);
    const struct dispatch_caller caller = subscription->caller.caller;
    if (caller.principal != NULL) {
        principal_keep(caller.principal);
    }
    pthread_mutex_unlock(&subscription->lock);
    if (!dispatch_authorize(dispatch, &caller, dispatch_method(DISPATCH_SUBSCRIBE),
                            bytes_of_text(subscription->channel_id), &status)) {
        if (status.code == DISPATCH_NOT_FOUND) {
            /* The caller has known the channel. */
            dispatch_status_set(&status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                                "no role of the caller allows to read this channel any more");
        }
        subscription_end(subscription, &status);
    } else if (caller.principal != NULL && caller.principal->expires_ms != PRINCIPAL_NEVER) {
        set_expiry(subscription, caller.principal->expires_ms);
    }
    principal_drop(caller.principal);
}

void subscriptions_check(struct reader *reader)
{
    for (int i = 0; i < READER_BATCH_MAX && !list_is_empty(&reader->unchecked); i++) {
        struct list *link = list_pop_front(&reader->unchecked);
        struct dispatch_subscription *subscription =
            LIST_ENTRY(link, struct dispatch_subscription, link);
        list_push_back(&reader->subscriptions, link);
        subscription_drop_expiry(subscription);
        if (access_is_on(reader->dispatch)) {
            check_caller(subscription);
        }
    }
}
