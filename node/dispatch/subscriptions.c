/* Subscriptions. A linearizable read comes first. Then a reader thread moves a cursor forward, one
 * page at a time and only when the frontend has asked for it. */
#include "base/errors.h"
#include "dispatch/dispatch_internal.h"

#include <stdlib.h>
#include <string.h>

struct dispatch_subscription {
    /* The read barrier; first, so that barrier_done() finds the subscription. */
    struct node_request request;
    struct reader_job open_job;
    struct reader_job close_job;
    struct hub_subscription hub;
    struct list link; /* in its reader's list while open */
    struct dispatch *dispatch;
    struct reader *reader;
    struct kept_caller caller;      /* under the lock once it is open */
    struct client *client;          /* whose subscription is counted; may be NULL */
    uint64_t rules_generation;      /* of the rules that allowed it last; reader's thread */
    atomic_bool is_renewed;         /* it has another principal since then */
    struct dispatch_status refusal; /* known before the node was asked; not OK: refused */
    struct dispatch_subscription_events events;
    Raftogram__V1__SubscribeRequest *query;
    pthread_mutex_t lock; /* guards is_open, is_behind and the state in the hub */
    bool is_open;         /* in the hub and in the reader's list */
    /* Messages may be stored after the cursor that the hub does not know of. */
    bool is_behind;
    /* The fields below belong to the reader's thread. */
    uint64_t end_sequence;  /* end of the channel when the subscription was opened */
    uint64_t created_index; /* of that channel */
    bool is_at_oldest;      /* the first page begins at the channel's oldest message */
    bool is_opened;         /* `opened` was called */
    bool is_closing;
};

static void refuse(struct dispatch_subscription *subscription, const struct dispatch_status *status)
{
    subscription->is_opened = true;
    dispatch_count_call(subscription->dispatch, DISPATCH_SUBSCRIBE, status->code);
    subscription->events.opened(subscription->events.context, status, 0, "");
}

/* Removes the subscription from the hub, so that no commit wakes it. */
static void leave_hub(struct dispatch_subscription *subscription)
{
    pthread_mutex_lock(&subscription->lock);
    bool was_open = subscription->is_open;
    subscription->is_open = false;
    if (was_open) {
        hub_remove(&subscription->hub);
    }
    pthread_mutex_unlock(&subscription->lock);
    if (was_open) {
        list_remove(&subscription->link);
    }
}

static void finish_if_closing(struct dispatch_subscription *subscription)
{
    if (!subscription->is_closing || !subscription->is_opened) {
        return;
    }
    leave_hub(subscription);
    if (subscription->query != NULL) {
        raftogram__v1__subscribe_request__free_unpacked(subscription->query, NULL);
    }
    subscription->events.closed(subscription->events.context);
    clients_leave(subscription->dispatch->clients, subscription->client, CLIENT_SUBSCRIPTION);
    access_drop_caller(&subscription->caller);
    pthread_mutex_destroy(&subscription->lock);
    free(subscription);
}

/* Checks the cursor after the barrier: the cluster id, the channel and its end. */
static bool check_cursor(struct dispatch_subscription *subscription, struct channel_info *channel,
                         struct dispatch_status *status)
{
    const Raftogram__V1__SubscribeRequest *query = subscription->query;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    dispatch_get_cluster_id(subscription->dispatch, cluster_id);
    if (query->cluster_id[0] != '\0' && strcmp(query->cluster_id, cluster_id) != 0) {
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "CLUSTER_CHANGED",
                            "the cursor is of another cluster; this one is %s", cluster_id);
        return false;
    }
    int rc =
        chat_find_channel(subscription->dispatch->chat, bytes_of_text(query->channel_id), channel);
    if (rc != 0) {
        dispatch_status_of_error(rc, status);
        return false;
    }
    if (!query->live_only && query->after_sequence != 0 &&
        query->after_sequence < channel->first_sequence - 1) {
        dispatch_status_of_reader(subscription->dispatch->chat, query->channel_id, ERR_TRIMMED,
                                  status);
        return false;
    }
    if (!query->live_only && query->after_sequence > channel->last_sequence) {
        dispatch_status_set(status, DISPATCH_OUT_OF_RANGE, "CURSOR_AHEAD",
                            "after_sequence is %llu, but the channel ends at %llu",
                            (unsigned long long)query->after_sequence,
                            (unsigned long long)channel->last_sequence);
        return false;
    }
    return true;
}

/* Returns NULL, or one line that says which field is wrong. */
static const char *field_fault(const Raftogram__V1__SubscribeRequest *query)
{
    if (strlen(query->cluster_id) > COMMAND_ID_BYTES_MAX) {
        return "cluster_id is at most 256 bytes";
    }
    return dispatch_channel_id_fault(query->channel_id);
}

static void open_subscription(struct reader_job *job, struct reader *reader)
{
    struct dispatch_subscription *subscription =
        CONTAINER_OF(job, struct dispatch_subscription, open_job);
    struct dispatch_status status = {0};
    struct channel_info channel;
    if (subscription->refusal.code != DISPATCH_OK) {
        refuse(subscription, &subscription->refusal);
    } else if (subscription->request.outcome != NODE_OK) {
        dispatch_status_of_outcome(subscription->dispatch, &subscription->request, &status);
        refuse(subscription, &status);
    } else if (!check_cursor(subscription, &channel, &status)) {
        refuse(subscription, &status);
    } else {
        uint64_t after = subscription->query->live_only ? channel.last_sequence
                                                        : subscription->query->after_sequence;
        int rc = hub_add(&reader->listener, &subscription->hub, channel.number, after);
        if (rc != 0) {
            dispatch_status_of_error(rc, &status);
            refuse(subscription, &status);
        } else {
            char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
            dispatch_get_cluster_id(subscription->dispatch, cluster_id);
            list_push_back(&reader->subscriptions, &subscription->link);
            subscription->is_opened = true;
            subscription->end_sequence = channel.last_sequence;
            subscription->created_index = channel.created_index;
            subscription->is_at_oldest = !subscription->query->live_only && after == 0;
            dispatch_count_call(subscription->dispatch, DISPATCH_SUBSCRIBE, DISPATCH_OK);
            pthread_mutex_lock(&subscription->lock);
            subscription->is_behind = true;
            subscription->is_open = true;
            pthread_mutex_unlock(&subscription->lock);
            subscription->events.opened(subscription->events.context, &status,
                                        channel.last_sequence, cluster_id);
        }
    }
    finish_if_closing(subscription);
}

static void barrier_done(struct node_request *request)
{
    struct dispatch_subscription *subscription = (struct dispatch_subscription *)(void *)request;
    reader_post(subscription->reader, &subscription->open_job);
}

/* Checks all that needs no leader: the caller, the fields, the right. */
static bool may_subscribe(struct dispatch_subscription *subscription)
{
    const struct dispatch_caller *caller = &subscription->caller.caller;
    struct dispatch_status *status = &subscription->refusal;
    const struct dispatch_method *method = dispatch_method(DISPATCH_SUBSCRIBE);
    if (!access_begin(subscription->dispatch, caller, method, &subscription->query->base, status)) {
        return false;
    }
    const char *fault = field_fault(subscription->query);
    if (fault != NULL) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s", fault);
        return false;
    }
    return access_allow(subscription->dispatch, caller, method, &subscription->query->base,
                        (struct bytes){0}, status) &&
           clients_enter(subscription->dispatch->clients, caller, CLIENT_SUBSCRIPTION,
                         &subscription->client, status);
}

int dispatch_subscribe(struct dispatch *dispatch, const struct dispatch_caller *caller,
                       ProtobufCMessage *request, uint64_t deadline_ns,
                       const struct dispatch_subscription_events *events,
                       struct dispatch_subscription **out)
{
    struct dispatch_subscription *subscription = calloc(1, sizeof(*subscription));
    if (subscription == NULL) {
        protobuf_c_message_free_unpacked(request, NULL);
        return ERR_NOMEM;
    }
    subscription->dispatch = dispatch;
    subscription->reader = reader_pick(dispatch);
    access_keep_caller(&subscription->caller, caller);
    subscription->events = *events;
    subscription->query = (Raftogram__V1__SubscribeRequest *)(void *)request;
    subscription->open_job.run = open_subscription;
    subscription->request = (struct node_request){
        .kind = NODE_REQUEST_READ, .deadline_ns = deadline_ns, .done = barrier_done};
    list_init(&subscription->link);
    pthread_mutex_init(&subscription->lock, NULL);
    *out = subscription;
    if (!may_subscribe(subscription)) {
        /* open_subscription() refuses it; the leader is not asked */
        barrier_done(&subscription->request);
    } else if (atomic_load(&dispatch->is_ending)) {
        subscription->request.outcome = NODE_DRAINING;
        barrier_done(&subscription->request);
    } else {
        int rc = node_submit(dispatch->node, &subscription->request);
        if (rc != 0) {
            subscription->request.outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
            barrier_done(&subscription->request);
        }
    }
    return 0;
}

bool dispatch_subscription_next(struct dispatch_subscription *subscription)
{
    pthread_mutex_lock(&subscription->lock);
    bool is_reading = subscription->is_open && subscription->is_behind;
    if (is_reading) {
        hub_make_ready(&subscription->hub);
    } else if (subscription->is_open) {
        hub_wait(&subscription->hub);
    }
    pthread_mutex_unlock(&subscription->lock);
    return is_reading;
}

static void close_subscription(struct reader_job *job, struct reader *reader)
{
    (void)reader;
    struct dispatch_subscription *subscription =
        CONTAINER_OF(job, struct dispatch_subscription, close_job);
    subscription->is_closing = true;
    finish_if_closing(subscription);
}

void dispatch_subscription_close(struct dispatch_subscription *subscription)
{
    subscription->close_job.run = close_subscription;
    reader_post(subscription->reader, &subscription->close_job);
}

/* ---- serving ---- */

static void end_subscription(struct dispatch_subscription *subscription,
                             const struct dispatch_status *status)
{
    leave_hub(subscription);
    subscription->events.ended(subscription->events.context, status);
}

/* Asks the frontend. Sets is_behind first: after a refusal the frontend may ask for the page again
 * at any moment, and dispatch_subscription_next() must then make it ready. */
static bool may_read(struct dispatch_subscription *subscription)
{
    if (subscription->events.may_read == NULL) {
        return true;
    }
    pthread_mutex_lock(&subscription->lock);
    subscription->is_behind = true;
    pthread_mutex_unlock(&subscription->lock);
    return subscription->events.may_read(subscription->events.context);
}

/* Reads behind the cursor. The first page may begin later than at sequence 1; from then on no
 * message may be missing. */
static int read_page(struct dispatch_subscription *subscription, struct message_page **out)
{
    struct hub_subscription *hub = &subscription->hub;
    const struct channel_key key = {.number = hub->channel_number,
                                    .created_index = subscription->created_index,
                                    .id = bytes_of_text(subscription->query->channel_id)};
    struct chat *chat = subscription->dispatch->chat;
    if (!subscription->is_at_oldest) {
        return chat_read_page(chat, &key, hub->after_sequence, PAGE_MESSAGES_MAX, out);
    }
    int rc = chat_read_oldest_page(chat, &key, PAGE_MESSAGES_MAX, out);
    if (rc == 0) {
        pthread_mutex_lock(&subscription->lock);
        hub->after_sequence = (*out)->after_sequence;
        pthread_mutex_unlock(&subscription->lock);
        subscription->is_at_oldest = false;
    }
    return rc;
}

void subscription_serve(struct hub_subscription *hub_subscription)
{
    struct dispatch_subscription *subscription =
        CONTAINER_OF(hub_subscription, struct dispatch_subscription, hub);
    if (!subscription->is_open || !may_read(subscription)) {
        return;
    }
    struct dispatch_status status = {0};
    struct message_page *page = NULL;
    int rc = read_page(subscription, &page);
    if (rc != 0) {
        dispatch_status_of_reader(subscription->dispatch->chat, subscription->query->channel_id, rc,
                                  &status);
    }
    if (status.code == DISPATCH_NOT_FOUND) {
        dispatch_status_set(&status, DISPATCH_NOT_FOUND, "CHANNEL_DELETED",
                            "the channel was deleted");
    }
    if (rc != 0) {
        end_subscription(subscription, &status);
        return;
    }
    const struct page_encoding *encoding =
        page->count > 0 ? dispatch_encode_page(page, subscription->events.format) : NULL;
    if (page->count > 0 && encoding == NULL) {
        page_unref(page);
        dispatch_status_of_error(ERR_NOMEM, &status);
        end_subscription(subscription, &status);
        return;
    }
    pthread_mutex_lock(&subscription->lock);
    subscription->is_behind = page->has_more;
    if (page->count == 0) {
        hub_wait(hub_subscription);
    } else {
        hub_subscription->after_sequence = page->messages[encoding->count - 1]->sequence;
        subscription->is_behind = page->has_more || encoding->count < page->count;
    }
    pthread_mutex_unlock(&subscription->lock);
    if (page->count > 0) {
        subscription->events.page(subscription->events.context, page);
    } else if (subscription->events.idle != NULL) {
        subscription->events.idle(subscription->events.context);
    }
    page_unref(page);
}

void subscription_sweep(struct reader *reader, uint64_t now_ns)
{
    if (list_is_empty(&reader->subscriptions)) {
        return;
    }
    struct dispatch *dispatch = reader->dispatch;
    struct node_status node;
    node_get_status(dispatch->node, &node);
    uint64_t leaderless_since_ns = dispatch_leaderless_since(dispatch, &node, now_ns);
    struct dispatch_status status = {0};
    if (atomic_load(&dispatch->is_ending)) {
        dispatch_status_set(&status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "this node is shutting down: subscribe on another");
    } else if (leaderless_since_ns != 0 &&
               now_ns > leaderless_since_ns + SUBSCRIPTION_LEADERLESS_NS) {
        dispatch_status_set(&status, DISPATCH_UNAVAILABLE,
                            node.is_blocked_by_disk ? "DISK_FULL" : "NO_QUORUM",
                            "this node has had no leader for 10 s");
    } else if (node.still_since_ns != 0 &&
               now_ns > node.still_since_ns + SUBSCRIPTION_LEADERLESS_NS) {
        dispatch_status_set(&status, DISPATCH_UNAVAILABLE,
                            node.is_log_full || node.is_store_full ? "DISK_FULL" : "NO_QUORUM",
                            "this node has stayed at entry %llu for 10 s while %llu are committed: "
                            "subscribe on another",
                            (unsigned long long)node.applied_index,
                            (unsigned long long)node.known_commit);
    } else {
        return;
    }
    struct list *link = reader->subscriptions.next;
    while (link != &reader->subscriptions) {
        struct dispatch_subscription *subscription =
            LIST_ENTRY(link, struct dispatch_subscription, link);
        link = link->next;
        end_subscription(subscription, &status);
    }
}

/* Returns the principal as of now, for principal_drop(); NULL: none. */
static struct principal *keep_principal(struct dispatch_subscription *subscription)
{
    pthread_mutex_lock(&subscription->lock);
    struct principal *principal = subscription->caller.caller.principal;
    if (principal != NULL) {
        principal_keep(principal);
    }
    pthread_mutex_unlock(&subscription->lock);
    return principal;
}

/* False: `status` says why the subscription has to end. */
static bool may_go_on(struct dispatch_subscription *subscription, uint64_t generation,
                      int64_t now_ms, struct dispatch_status *status)
{
    bool is_renewed = atomic_exchange(&subscription->is_renewed, false);
    const struct dispatch_caller caller = {keep_principal(subscription),
                                           subscription->caller.address};
    bool may = !is_renewed && subscription->rules_generation == generation &&
               caller.principal != NULL && !principal_is_expired(caller.principal, now_ms);
    if (!may) {
        may =
            dispatch_authorize(subscription->dispatch, &caller, dispatch_method(DISPATCH_SUBSCRIBE),
                               bytes_of_text(subscription->query->channel_id), status);
        subscription->rules_generation = generation;
    }
    if (!may && status->code == DISPATCH_NOT_FOUND) {
        /* The caller has known the channel. */
        dispatch_status_set(status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                            "no role of the caller allows to read this channel any more");
    }
    principal_drop(caller.principal);
    return may;
}

void subscription_check_callers(struct reader *reader)
{
    struct dispatch *dispatch = reader->dispatch;
    if (!access_is_on(dispatch) || list_is_empty(&reader->subscriptions)) {
        return;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    uint64_t generation = auth_generation(rules);
    auth_release(rules);
    int64_t now_ms = clock_wall_ms(clock_system());
    struct list *link = reader->subscriptions.next;
    while (link != &reader->subscriptions) {
        struct dispatch_subscription *subscription =
            LIST_ENTRY(link, struct dispatch_subscription, link);
        struct dispatch_status status = {0};
        link = link->next;
        if (!may_go_on(subscription, generation, now_ms, &status)) {
            end_subscription(subscription, &status);
        }
    }
}

void dispatch_subscription_renew(struct dispatch_subscription *subscription,
                                 struct principal *principal)
{
    pthread_mutex_lock(&subscription->lock);
    access_renew_caller(&subscription->caller, principal);
    atomic_store(&subscription->is_renewed, true);
    pthread_mutex_unlock(&subscription->lock);
}

void subscription_measure_lag(struct reader *reader)
{
    uint64_t lag_max = 0;
    LIST_FOR_EACH (link, &reader->subscriptions) {
        const struct dispatch_subscription *subscription =
            LIST_ENTRY(link, struct dispatch_subscription, link);
        uint64_t end = hub_last_sequence(&subscription->hub);
        if (end < subscription->end_sequence) {
            end = subscription->end_sequence;
        }
        uint64_t after = subscription->hub.after_sequence;
        if (end > after && end - after > lag_max) {
            lag_max = end - after;
        }
    }
    atomic_store_explicit(&reader->lag_max, lag_max, memory_order_relaxed);
}

void dispatch_end_streams(struct dispatch *dispatch)
{
    atomic_store(&dispatch->is_ending, true);
    for (size_t i = 0; i < dispatch->reader_count; i++) {
        mailbox_wake(&dispatch->readers[i].mailbox);
    }
    dispatch_end_publishes(dispatch);
}
