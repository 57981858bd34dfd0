/* Reasons to end open subscriptions: the state of the node, and the permission of the caller. A
 * permission is checked when something happens that can take it away: a renewal, new rules, a
 * changed account, or the expiry of the credential. */
#include "base/check.h"
#include "base/cluster_time.h"
#include "base/unconst.h"
#include "dispatch/login/account_status.h"
#include "dispatch/subscriptions/subscription_names.h"
#include "dispatch/subscriptions/watch.h"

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

/* A change counts once its entry is published. */
static uint64_t accounts_version(const struct dispatch *dispatch)
{
    uint64_t applied = chat_applied(dispatch->chat);
    uint64_t newest = atomic_load(&chat_account_changes(dispatch->chat)->newest);
    return newest < applied ? newest : applied;
}

static void queue_outdated(struct reader *reader)
{
    struct list *link = reader->subscriptions.next;
    while (link != &reader->subscriptions) {
        struct dispatch_subscription *subscription =
            LIST_ENTRY(link, struct dispatch_subscription, link);
        link = link->next;
        pthread_mutex_lock(&subscription->lock);
        bool is_outdated =
            account_status_is_outdated(reader->dispatch, subscription->caller.caller.principal);
        pthread_mutex_unlock(&subscription->lock);
        if (is_outdated) {
            subscription_check_soon(subscription);
        }
    }
}

static void look_at_accounts(struct reader *reader)
{
    struct dispatch *dispatch = reader->dispatch;
    uint64_t version = chat_has_accounts(dispatch->chat) ? accounts_version(dispatch) : 0;
    if (version == reader->accounts_version) {
        return;
    }
    reader->accounts_version = version;
    queue_outdated(reader);
    if (reader == &dispatch->core->readers[0]) {
        atomic_store(&dispatch->core->accounts_version, version);
        dispatch_on_change(dispatch);
    }
}

static void queue_checks(struct reader *reader)
{
    struct auth_rules *rules = auth_acquire(reader->dispatch->options.auth);
    if (reader->rules_generation != auth_generation(rules)) {
        reader->rules_generation = auth_generation(rules);
        list_splice_back(&reader->unchecked, &reader->subscriptions);
    }
    auth_release(rules);
    uint64_t now_ms = (uint64_t)cluster_time_latest_ms();
    struct ordered_node *first;
    while ((first = ordered_first(&reader->expiries)) != NULL &&
           load_u64_be(first->key.data) <= now_ms) {
        subscription_check_soon(CONTAINER_OF(first, struct dispatch_subscription, expiry));
    }
}

void subscriptions_sweep(struct reader *reader, uint64_t now_ns)
{
    look_at_accounts(reader);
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

static bool admit_watcher(struct dispatch_subscription *subscription,
                          const struct dispatch_caller *caller, struct dispatch_status *status)
{
    Raftogram__V1__WatchChannelsRequest request = RAFTOGRAM__V1__WATCH_CHANNELS_REQUEST__INIT;
    request.reader_id = unconst(subscription->channel_id);
    return access_allow(subscription->reader->dispatch, caller, subscription_method(subscription),
                        &request.base, (struct bytes){0}, status);
}

bool subscription_admit_name(const struct dispatch_subscription *subscription,
                             const struct dispatch_caller *caller, struct dispatch_status *status)
{
    const char *cluster_id = subscription->channel_id + strlen(subscription->channel_id) + 1;
    const char *user_id = cluster_id + strlen(cluster_id) + 1;
    const bool is_own =
        caller->principal != NULL && strcmp(user_id, caller->principal->subject) == 0;
    return subscription->is_watcher || user_id[0] == '\0' || is_own ||
           subscription_allow_name(subscription->reader->dispatch, caller, subscription->channel_id,
                                   user_id, status);
}

bool subscription_admit(struct dispatch_subscription *subscription,
                        const struct dispatch_caller *caller, struct channel_info *channel,
                        struct dispatch_status *status)
{
    struct dispatch *dispatch = subscription->reader->dispatch;
    const struct dispatch_method *method = subscription_method(subscription);
    const struct bytes id = bytes_of_text(subscription->channel_id);
    bool is_privileged = false;
    if (subscription->is_watcher) {
        return admit_watcher(subscription, caller, status);
    }
    if ((!access_is_deferred(method, id) &&
         !dispatch_authorize(dispatch, caller, method, id, status)) ||
        !channel_access_find_for_call(dispatch, caller, method, subscription->channel_id, NULL,
                                      channel, &is_privileged, status)) {
        return false;
    }
    if (is_privileged && (!subscription->is_open || subscription->is_member)) {
        trail_note_privilege(dispatch, caller, method, id);
    }
    subscription->is_private = channel_is_private(channel);
    subscription->is_member = channel->is_member;
    subscription->floor = channel->floor;
    subscription->joined_sequence = channel->last_sequence;
    if (channel->is_member) {
        CHECK(caller->principal != NULL);
        memcpy(subscription->member, caller->principal->standing.key, sizeof(subscription->member));
    }
    return true;
}

/* A member's subscription ends at its LEFT, after the messages before it. */
static bool is_still_allowed(struct dispatch_subscription *subscription,
                             const struct dispatch_caller *caller, struct dispatch_status *status)
{
    struct dispatch *dispatch = subscription->reader->dispatch;
    const struct dispatch_method *method = subscription_method(subscription);
    struct channel_info channel;
    if (subscription->is_member && access_is_on(dispatch) && caller->principal != NULL &&
        memcmp(caller->principal->standing.key, subscription->member, ACCOUNT_KEY_BYTES) == 0) {
        return access_identify(dispatch, caller, method, status);
    }
    if (subscription->is_private || subscription->is_watcher) {
        return subscription_admit(subscription, caller, &channel, status);
    }
    return dispatch_authorize(dispatch, caller, method, bytes_of_text(subscription->channel_id),
                              status);
}

/* The principal is replaced by the current one, which remembers that the accounts were asked. */
static void refresh_caller(struct dispatch_subscription *subscription,
                           struct dispatch_caller *caller)
{
    struct principal *before = dispatch_keep_principal(caller->principal);
    if (before != NULL) {
        (void)dispatch_refresh_principal(subscription->reader->dispatch, &caller->principal);
    }
    pthread_mutex_lock(&subscription->lock);
    if (caller->principal != before && subscription->caller.caller.principal == before) {
        access_renew_caller(&subscription->caller, caller->principal);
    }
    pthread_mutex_unlock(&subscription->lock);
    principal_drop(before);
}

static void check_caller(struct dispatch_subscription *subscription)
{
    struct dispatch_status status = {0};
    struct dispatch_caller caller = subscription_caller(subscription);
    refresh_caller(subscription, &caller);
    subscription->is_of_guest = principal_is_guest(caller.principal);
    if (!is_still_allowed(subscription, &caller, &status) ||
        !subscription_admit_name(subscription, &caller, &status)) {
        if (status.code == DISPATCH_NOT_FOUND) {
            /* The caller has known the channel. */
            dispatch_status_set(&status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                                subscription->is_of_guest
                                    ? "the guest is no longer a member of the channel"
                                    : "no role of the caller allows to read this channel any more");
        }
        subscription_end(subscription, &status);
    } else {
        if (subscription->is_watcher && watch_renew(subscription->watch, &caller)) {
            watch_resume_renew(subscription->watch);
        }
        if (caller.principal != NULL && caller.principal->expires_ms != PRINCIPAL_NEVER &&
            access_is_on(subscription->reader->dispatch)) {
            set_expiry(subscription, caller.principal->expires_ms);
        }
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
        if (access_is_on(reader->dispatch) || subscription->is_private ||
            subscription->is_watcher) {
            check_caller(subscription);
        }
    }
}
