/* Opening, renewing and closing subscriptions. A linearizable read comes first: subscriptions that
 * arrive together share its barrier, so that a burst of them takes few of the node's requests. */
#include "base/errors.h"
#include "base/memory.h"
#include "chat/channels/channel_news.h"
#include "dispatch/access/moved.h"
#include "dispatch/subscriptions/watch.h"

#include <stdlib.h>
#include <string.h>

struct barrier {
    struct node_request request;
    struct reader_job job;
    struct reader *reader;
    struct list subscriptions;
    bool is_shared; /* counted in reader.barriers */
};

static void finish_if_closing(struct dispatch_subscription *subscription)
{
    if (!subscription->is_closing || !subscription->is_opened) {
        return;
    }
    subscription_leave(subscription);
    subscription->events.closed(subscription->events.context);
    clients_leave(subscription->reader->dispatch->clients, subscription->client,
                  CLIENT_SUBSCRIPTION);
    access_drop_caller(&subscription->caller);
    pthread_mutex_destroy(&subscription->lock);
    free(subscription);
}

/* Calls `opened`. May free the subscription. */
static void report(struct dispatch_subscription *subscription, const struct dispatch_status *status,
                   const char *cluster_id)
{
    subscription->is_opened = true;
    dispatch_count_call(subscription->reader->dispatch, subscription_method(subscription)->id,
                        status->code);
    subscription->events.opened(subscription->events.context, status,
                                subscription->hub.end_sequence,
                                status->code == DISPATCH_OK ? cluster_id : "");
    finish_if_closing(subscription);
}

/* Checks the cursor after the barrier: the cluster id, the channel and its end. */
static bool check_cursor(struct dispatch_subscription *subscription,
                         const struct dispatch_caller *caller, const char *cluster_id,
                         struct channel_info *channel, struct dispatch_status *status)
{
    const struct bytes channel_id = bytes_of_text(subscription->channel_id);
    const char *wanted_id = subscription->channel_id + channel_id.size + 1;
    if (wanted_id[0] != '\0' && strcmp(wanted_id, cluster_id) != 0) {
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "CLUSTER_CHANGED",
                            "the cursor is of another cluster; this one is %s", cluster_id);
        return false;
    }
    if (!subscription_admit_name(subscription, caller, status) ||
        !subscription_admit(subscription, caller, channel, status)) {
        return false;
    }
    uint64_t after = subscription->is_live_only ? 0 : subscription->hub.after_sequence;
    if (after != 0 && after < channel->first_sequence - 1) {
        dispatch_status_of_trim(channel, status);
        return false;
    }
    if (after > channel->last_sequence) {
        dispatch_status_set(status, DISPATCH_OUT_OF_RANGE, "CURSOR_AHEAD",
                            "after_sequence is %llu, but the channel ends at %llu",
                            (unsigned long long)after, (unsigned long long)channel->last_sequence);
        return false;
    }
    return true;
}

static int place_cursor(struct dispatch_subscription *subscription,
                        const struct channel_info *channel)
{
    uint64_t after =
        subscription->is_live_only ? channel->last_sequence : subscription->hub.after_sequence;
    int rc = hub_add(&subscription->reader->listener, &subscription->hub, channel->number, after);
    subscription->hub.end_sequence = channel->last_sequence;
    subscription->created_index = channel->created_index;
    subscription->is_at_oldest = !subscription->is_live_only && after == 0;
    return rc;
}

/* True if a first read would find nothing, which saves two wake-ups. The hub reports only what
 * happens after hub_add(), so this looks at the channel again. */
static bool is_at_end(const struct dispatch_subscription *subscription)
{
    const struct hub_subscription *hub = &subscription->hub;
    struct channel_info channel;
    return hub->after_sequence == hub->end_sequence &&
           subscription_find_channel(subscription, &channel) == 0 &&
           channel.created_index == subscription->created_index &&
           channel.last_sequence == hub->after_sequence;
}

/* The hub only queues a watcher: no channel has the number 0. */
static int place_watcher(struct dispatch_subscription *subscription,
                         const struct dispatch_caller *caller)
{
    watch_open(subscription, caller);
    watch_resume_open(subscription->watch);
    if (subscription->watch->lister.is_privileged) {
        trail_note_privilege(subscription->reader->dispatch, caller,
                             subscription_method(subscription), (struct bytes){0});
    }
    return hub_add(&subscription->reader->listener, &subscription->hub, 0, 0);
}

/* Opens the subscription after its barrier, or sets `status`. */
static void place(struct dispatch_subscription *subscription, const char *cluster_id,
                  struct dispatch_status *status)
{
    struct channel_info channel;
    const struct dispatch_caller caller = subscription_caller(subscription);
    bool is_admitted = subscription->is_watcher
                           ? subscription_admit(subscription, &caller, NULL, status)
                           : check_cursor(subscription, &caller, cluster_id, &channel, status);
    int rc = !is_admitted               ? ERR_ACCESS
             : subscription->is_watcher ? place_watcher(subscription, &caller)
                                        : place_cursor(subscription, &channel);
    if (!is_admitted && !subscription->is_watcher) {
        moved_amend_status(subscription->reader->dispatch, &caller,
                           bytes_of_text(subscription->channel_id), status);
    }
    principal_drop(caller.principal);
    if (rc != 0) {
        if (subscription->is_watcher) {
            watch_close(subscription->watch);
        }
        if (is_admitted) {
            dispatch_status_of_error(rc, status);
        }
        return;
    }
    const bool is_behind = subscription->is_watcher || !is_at_end(subscription);
    subscription->is_at_oldest = subscription->is_at_oldest && is_behind;
    pthread_mutex_lock(&subscription->lock);
    subscription->is_behind = is_behind;
    subscription->is_open = true;
    pthread_mutex_unlock(&subscription->lock);
    subscription_check_soon(subscription); /* notes when its credential expires */
}

/* Opens or refuses all of the list, by the outcome of their read. */
static void open_all(struct dispatch *dispatch, struct list *subscriptions,
                     const struct node_request *read)
{
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    dispatch_get_cluster_id(dispatch, cluster_id);
    struct list *link;
    mailbox_begin_burst(); /* a frontend is woken once for all of them */
    while ((link = list_pop_front(subscriptions)) != NULL) {
        struct dispatch_subscription *subscription =
            LIST_ENTRY(link, struct dispatch_subscription, link);
        struct dispatch_status status = {0};
        if (read->outcome == NODE_OK) {
            place(subscription, cluster_id, &status);
        } else {
            dispatch_status_of_outcome(dispatch, read, &status);
        }
        if (subscription->is_closing) {
            mailbox_end_burst(); /* after `closed`, the frontend and its mailbox may be gone */
        }
        report(subscription, &status, cluster_id);
    }
    mailbox_end_burst();
}

/* ---- barriers ---- */

static void end_barrier(struct reader_job *job, struct reader *reader)
{
    struct barrier *barrier = CONTAINER_OF(job, struct barrier, job);
    reader->barriers -= barrier->is_shared;
    open_all(reader->dispatch, &barrier->subscriptions, &barrier->request);
    free(barrier);
}

/* Node's thread. */
static void barrier_done(struct node_request *request)
{
    struct barrier *barrier = CONTAINER_OF(request, struct barrier, request);
    reader_post(barrier->reader, &barrier->job);
}

/* Empties the list. */
static void submit_barrier(struct reader *reader, struct list *subscriptions, uint64_t deadline_ns)
{
    struct dispatch *dispatch = reader->dispatch;
    struct barrier *barrier = NEW(struct barrier);
    *barrier = (struct barrier){
        .request = {.kind = NODE_REQUEST_READ, .deadline_ns = deadline_ns, .done = barrier_done},
        .job.run = end_barrier,
        .reader = reader,
        .is_shared = deadline_ns == UINT64_MAX};
    list_init(&barrier->subscriptions);
    list_splice_back(&barrier->subscriptions, subscriptions);
    reader->barriers += barrier->is_shared;
    int rc = atomic_load(&dispatch->is_ending) ? ERR_CLOSED
                                               : node_submit(dispatch->node, &barrier->request);
    if (rc != 0) {
        barrier->request.outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
        end_barrier(&barrier->job, reader);
    }
}

void subscriptions_open(struct reader *reader)
{
    if (!list_is_empty(&reader->opening) && reader->barriers < READER_BARRIERS_MAX) {
        submit_barrier(reader, &reader->opening, UINT64_MAX);
    }
}

/* A deadline before the node's own limit needs a barrier of its own. May free the subscription. */
static void begin(struct dispatch_subscription *subscription, struct reader *reader)
{
    subscription->is_begun = true;
    struct dispatch_status *refusal = subscription->refusal;
    if (refusal != NULL) {
        report(subscription, refusal, "");
        free(refusal);
    } else if (subscription->deadline_ns >
               clock_monotonic_ns(clock_system()) + NODE_REQUEST_MAX_NS) {
        list_push_back(&reader->opening, &subscription->link);
    } else {
        struct list alone;
        list_init(&alone);
        list_push_back(&alone, &subscription->link);
        submit_barrier(reader, &alone, subscription->deadline_ns);
    }
}

static void run_job(struct reader_job *job, struct reader *reader)
{
    struct dispatch_subscription *subscription =
        CONTAINER_OF(job, struct dispatch_subscription, job);
    pthread_mutex_lock(&subscription->lock);
    subscription->is_posted = false;
    subscription->is_closing = subscription->is_close_wanted;
    pthread_mutex_unlock(&subscription->lock);
    if (!subscription->is_begun) {
        begin(subscription, reader);
    } else if (subscription->is_closing) {
        finish_if_closing(subscription);
    } else if (subscription->is_open) {
        subscription_check_soon(subscription);
    }
}

/* ---- any thread ---- */

/* The new subscriptions of this thread's burst, by job.link. Posted one by one, each would wake a
 * reader and the node for a barrier of its own. */
static thread_local struct {
    bool has_begun;
    struct list jobs;
} burst;

void subscriptions_begin_burst(void)
{
    if (!burst.has_begun) {
        burst.has_begun = true;
        list_init(&burst.jobs);
    }
}

void subscriptions_end_burst(void)
{
    const bool has_jobs = burst.has_begun && !list_is_empty(&burst.jobs);
    burst.has_begun = false;
    if (!has_jobs) {
        return;
    }
    mailbox_begin_burst();
    struct list *link;
    while ((link = list_pop_front(&burst.jobs)) != NULL) {
        struct dispatch_subscription *subscription =
            LIST_ENTRY(link, struct dispatch_subscription, job.link);
        reader_post(subscription->reader, &subscription->job);
    }
    mailbox_end_burst();
}

/* Checks all that needs no leader: the caller, the fields, the permission. */
static bool may_subscribe(struct dispatch *dispatch, const struct dispatch_caller *caller,
                          Raftogram__V1__SubscribeRequest *query, struct dispatch_status *status)
{
    const struct dispatch_method *method = dispatch_method(DISPATCH_SUBSCRIBE);
    if (!query->presence && query->user_id[0] != '\0') {
        query->user_id[0] = '\0'; /* it has no meaning then, and needs no permission */
    }
    if (!access_begin(dispatch, caller, method, &query->base, status)) {
        return false;
    }
    const char *fault = strlen(query->cluster_id) > COMMAND_ID_BYTES_MAX
                            ? "cluster_id is at most 256 bytes"
                            : dispatch_channel_id_fault(query->channel_id);
    if (fault == NULL && strlen(query->user_id) > COMMAND_ID_BYTES_MAX) {
        fault = "user_id is too long: at most 256 bytes are allowed";
    }
    if (fault != NULL) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s", fault);
        return false;
    }
    /* An account's roles are known for certain only after the barrier. */
    return access_may_lag(caller) ||
           access_allow(dispatch, caller, method, &query->base, (struct bytes){0}, status);
}

static bool may_watch(struct dispatch *dispatch, const struct dispatch_caller *caller,
                      Raftogram__V1__WatchChannelsRequest *query, struct dispatch_status *status)
{
    if (!access_begin(dispatch, caller, dispatch_method(DISPATCH_WATCH_CHANNELS), &query->base,
                      status)) {
        return false;
    }
    if (query->joined_only && query->reader_id[0] == '\0') {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "joined_only needs a reader_id");
        return false;
    }
    if (strlen(query->reader_id) > COMMAND_ID_BYTES_MAX ||
        strlen(query->prefix) > COMMAND_ID_BYTES_MAX) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "reader_id and prefix must be at most 256 bytes");
        return false;
    }
    return true;
}

/* Copies what is needed of the request, or else the refusal. Returns NULL without memory. */
static struct dispatch_subscription *create(const Raftogram__V1__SubscribeRequest *query,
                                            const struct dispatch_status *status)
{
    bool is_refused = status->code != DISPATCH_OK;
    size_t channel_bytes = is_refused ? 0 : strlen(query->channel_id) + 1;
    size_t cluster_bytes = is_refused ? 0 : strlen(query->cluster_id) + 1;
    const char *user_id = query->presence && !is_refused ? query->user_id : "";
    size_t user_bytes = strlen(user_id) + 1;
    struct dispatch_status *refusal = is_refused ? malloc(sizeof(*refusal)) : NULL;
    struct dispatch_subscription *subscription =
        calloc(1, sizeof(*subscription) + channel_bytes + cluster_bytes + user_bytes);
    if (subscription == NULL || (is_refused && refusal == NULL)) {
        free(refusal);
        free(subscription);
        return NULL;
    }
    if (is_refused) {
        *refusal = *status;
    }
    subscription->refusal = refusal;
    subscription->hub.after_sequence = query->after_sequence;
    subscription->is_live_only = query->live_only;
    memcpy(subscription->channel_id, query->channel_id, channel_bytes);
    memcpy(subscription->channel_id + channel_bytes, query->cluster_id, cluster_bytes);
    memcpy(subscription->channel_id + channel_bytes + cluster_bytes, user_id, user_bytes);
    return subscription;
}

int dispatch_subscribe(struct dispatch *dispatch, const struct dispatch_caller *caller,
                       ProtobufCMessage *request, uint64_t deadline_ns,
                       const struct dispatch_subscription_events *events,
                       struct dispatch_subscription **out)
{
    bool is_watcher = request->descriptor == &raftogram__v1__watch_channels_request__descriptor;
    Raftogram__V1__SubscribeRequest texts = RAFTOGRAM__V1__SUBSCRIBE_REQUEST__INIT;
    Raftogram__V1__SubscribeRequest *query = is_watcher ? &texts : (void *)request;
    struct dispatch_status status = {0};
    struct client *client = NULL;
    bool is_joined_only = false;
    bool is_badges_only = false;
    bool wants_hidden = false;
    bool defers_end_users = false;
    bool wants_permissions = false;
    bool wants_cursor = false;
    if (is_watcher) {
        Raftogram__V1__WatchChannelsRequest *watch = (void *)request;
        is_joined_only = watch->joined_only != 0;
        is_badges_only = watch->badges_only != 0;
        wants_hidden = watch->with_hidden != 0;
        defers_end_users = watch->defers_end_users != 0;
        wants_permissions = watch->with_permissions != 0;
        (void)may_watch(dispatch, caller, watch, &status);
        texts.channel_id = watch->reader_id;
        texts.cluster_id = watch->prefix;
        wants_cursor = watch->with_cursor && is_joined_only;
        texts.presence = wants_cursor && strlen(watch->cursor) <= COMMAND_ID_BYTES_MAX;
        texts.user_id = watch->cursor;
    } else if (!may_subscribe(dispatch, caller, query, &status)) {
        moved_amend_status(dispatch, caller, bytes_of_text(query->channel_id), &status);
    }
    if (status.code == DISPATCH_OK) {
        (void)clients_enter(dispatch->clients, caller, CLIENT_SUBSCRIPTION, &client, &status);
    }
    struct dispatch_subscription *subscription = create(query, &status);
    protobuf_c_message_free_unpacked(request, NULL);
    if (subscription == NULL) {
        clients_leave(dispatch->clients, client, CLIENT_SUBSCRIPTION);
        return ERR_NOMEM;
    }
    subscription->job.run = run_job;
    subscription->job.owner = dispatch_owner_of(caller);
    subscription->is_posted = true;
    subscription->is_watcher = is_watcher;
    subscription->is_joined_only = is_joined_only;
    subscription->is_badges_only = is_badges_only;
    subscription->wants_hidden = wants_hidden;
    subscription->defers_end_users = defers_end_users;
    subscription->wants_permissions = wants_permissions;
    subscription->wants_cursor = wants_cursor;
    subscription->reader = is_watcher ? reader_of_watchers(dispatch) : reader_pick(dispatch);
    if (is_watcher) {
        chat_record_news(dispatch->chat); /* before the barrier, so that it misses nothing */
    }
    subscription->client = client;
    subscription->events = *events;
    subscription->deadline_ns = deadline_ns;
    access_keep_caller(&subscription->caller, caller);
    list_init(&subscription->link);
    pthread_mutex_init(&subscription->lock, NULL);
    *out = subscription;
    if (burst.has_begun) {
        list_push_back(&burst.jobs, &subscription->job.link);
    } else {
        reader_post(subscription->reader, &subscription->job);
    }
    return 0;
}

/* Has the reader look at what was changed under the lock. */
static void unlock_and_post(struct dispatch_subscription *subscription)
{
    bool was_posted = subscription->is_posted;
    subscription->is_posted = true;
    pthread_mutex_unlock(&subscription->lock);
    if (!was_posted) {
        reader_post(subscription->reader, &subscription->job);
    }
}

void dispatch_subscription_renew(struct dispatch_subscription *subscription,
                                 struct principal *principal)
{
    pthread_mutex_lock(&subscription->lock);
    access_renew_caller(&subscription->caller, principal);
    unlock_and_post(subscription);
}

void dispatch_subscription_close(struct dispatch_subscription *subscription)
{
    pthread_mutex_lock(&subscription->lock);
    subscription->is_close_wanted = true;
    unlock_and_post(subscription);
}
