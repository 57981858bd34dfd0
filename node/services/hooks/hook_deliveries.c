/* A delivery is always in one place: waiting in the hub for a message, in a queue, among the
 * timers, or in a request. One that has ended is in none, until the log removes its hook. */
#include "services/hooks/hook_deliveries.h"

#include "base/errors.h"
#include "base/fair_queue.h"
#include "base/table_hash.h"
#include "chat/ordered.h"
#include "dispatch/handler.h"
#include "services/hooks/global_deliveries.h"
#include "services/hooks/hook_access.h"
#include "services/hooks/hook_outlet.h"

#include <stdlib.h>
#include <string.h>

#define BATCH_MAX 32 /* woken hooks that are taken from the hub at a time */
/* Hooks whose last attempt failed share half of the requests and half of the memory, so that dead
 * receivers leave room for the others. */
#define REQUESTS_MAX (2 * (size_t)HOOKS_OUTGOING_MAX)
#define SMALL_REQUEST_BYTES (16u << 10)  /* every hook may have this much in flight */
#define LARGE_REQUESTS_BYTES (64u << 20) /* shared by the larger ones */
/* Of the requests and of the memory, one creator holds at most so many times what is free. */
#define SHARE_FACTOR 3
#define SHARE_SLOTS 1024

/* What the hooks of one creator have in flight. */
struct share {
    size_t requests;
    size_t large_bytes;
    struct list deferred; /* they wait for one of these requests to end */
};

struct delivery {
    struct deliveries *deliveries;
    struct ordered_node by_id;
    struct ordered_node by_time; /* key.size 0: it has no timer */
    uint8_t time_key[sizeof(uint64_t) + HOOK_ID_BYTES];
    struct list link; /* of a queue */
    struct hub_subscription subscription;
    struct hook_copy copy;
    uint32_t owner; /* a hash of its creator; 0: it has none */
    struct hook_progress progress;
    struct post *post;  /* NULL: no request */
    size_t large_bytes; /* of the request in flight, or of one that waits for memory; 0: small */
    bool is_retry;      /* of the request in flight */
    bool is_paused;
    bool is_reported; /* in the last report */
};

struct deliveries {
    struct hook_outlet outlet;
    struct global_deliveries globals;
    struct hub_listener listener;
    struct hub_subscription changes; /* of the set of hooks */
    struct hub_subscription traffic;
    uint64_t reconcile_ns; /* UINT64_MAX: the deliveries match that set */
    struct ordered all;
    struct ordered timers;
    struct fair_queue queues[2];         /* by is_retry: their creators take turns */
    struct share shares[2][SHARE_SLOTS]; /* by is_retry and owner */
    struct list without_memory;
    size_t requests[2]; /* in flight, by is_retry */
    size_t requests_max;
    size_t large_bytes;
    bool has_news;
};

#define DELIVERY_OF(node, member) CONTAINER_OF(node, struct delivery, member)

/* ---- where a delivery waits ---- */

static bool is_failing(const struct delivery *delivery)
{
    return delivery->progress.failure[0] != '\0'; /* also under an earlier leader */
}

static void enqueue(struct delivery *delivery)
{
    fair_queue_push(&delivery->deliveries->queues[is_failing(delivery)], delivery->owner,
                    &delivery->link);
}

static void enqueue_all(struct list *list)
{
    for (struct list *link; (link = list_pop_front(list)) != NULL;) {
        enqueue(DELIVERY_OF(link, link));
    }
}

static struct share *share_of(const struct delivery *delivery, bool is_retry)
{
    return &delivery->deliveries->shares[is_retry][delivery->owner % SHARE_SLOTS];
}

static void start_timer(struct delivery *delivery, uint64_t wait_ns)
{
    struct deliveries *deliveries = delivery->deliveries;
    store_u64_be(delivery->time_key,
                 clock_monotonic_ns(deliveries->outlet.options.clock) + wait_ns);
    memcpy(delivery->time_key + sizeof(uint64_t), delivery->copy.id, HOOK_ID_BYTES);
    delivery->by_time.key = (struct bytes){delivery->time_key, sizeof(delivery->time_key)};
    ordered_insert(&deliveries->timers, &delivery->by_time);
}

static void stop_timer(struct delivery *delivery)
{
    ordered_remove(&delivery->deliveries->timers, &delivery->by_time);
    delivery->by_time.key.size = 0;
}

/* After the position has moved, or was found to be at the end. */
static void go_on(struct delivery *delivery)
{
    delivery->subscription.after_sequence = delivery->progress.sequence;
    if (delivery->progress.sequence < delivery->subscription.end_sequence) {
        enqueue(delivery);
    } else {
        hub_wait(&delivery->subscription);
    }
}

/* ---- the end of an attempt ---- */

static void conclude(struct delivery *delivery, enum hook_verdict verdict)
{
    struct deliveries *deliveries = delivery->deliveries;
    hook_outlet_count(&deliveries->outlet, &delivery->copy, delivery->copy.hook.channel_id,
                      &delivery->progress, verdict);
    deliveries->has_news = true;
    if (verdict == HOOK_RETRY) {
        start_timer(delivery, delivery->progress.wait_ns);
    } else if (verdict != HOOK_ENDED) {
        go_on(delivery);
    }
}

static void fail(struct delivery *delivery, const char *reason)
{
    hook_progress_fail(&delivery->progress, reason);
    conclude(delivery, HOOK_RETRY);
}

static void release_request(struct delivery *delivery)
{
    struct deliveries *deliveries = delivery->deliveries;
    struct share *share = share_of(delivery, delivery->is_retry);
    share->requests--;
    share->large_bytes -= delivery->large_bytes;
    enqueue_all(&share->deferred);
    delivery->post = NULL;
    deliveries->requests[delivery->is_retry]--;
    if (delivery->large_bytes == 0) {
        return;
    }
    deliveries->large_bytes -= delivery->large_bytes;
    delivery->large_bytes = 0;
    enqueue_all(&deliveries->without_memory);
}

static void take_response(void *context, const struct fetch_response *response)
{
    struct delivery *delivery = context;
    release_request(delivery);
    conclude(delivery, hook_outlet_judge(&delivery->progress, response, true));
}

/* ---- an attempt ---- */

static bool exceeds_share(size_t own, size_t used, size_t limit)
{
    return own > 0 && (used >= limit || own >= SHARE_FACTOR * (limit - used));
}

/* True: the delivery waits for another request to end. */
static bool await_capacity(struct delivery *delivery)
{
    struct deliveries *deliveries = delivery->deliveries;
    const bool is_retry = is_failing(delivery);
    struct share *share = share_of(delivery, is_retry);
    const size_t requests_max = is_retry ? deliveries->requests_max / 2
                                         : deliveries->requests_max - deliveries->requests[1];
    const size_t limit = is_retry ? LARGE_REQUESTS_BYTES / 2 : LARGE_REQUESTS_BYTES;
    if (delivery->owner != 0 &&
        (exceeds_share(share->requests, deliveries->requests[is_retry], requests_max) ||
         (delivery->large_bytes > 0 &&
          exceeds_share(share->large_bytes, deliveries->large_bytes, limit)))) {
        list_push_back(&share->deferred, &delivery->link);
        return true;
    }
    if (delivery->large_bytes == 0 || deliveries->large_bytes == 0 ||
        deliveries->large_bytes + delivery->large_bytes <= limit) {
        return false;
    }
    list_push_back(&deliveries->without_memory, &delivery->link);
    return true;
}

static int start_request(struct delivery *delivery, const struct fetch_request *request)
{
    struct deliveries *deliveries = delivery->deliveries;
    size_t size = request->body.size + request->ca.size;
    delivery->large_bytes = size > SMALL_REQUEST_BYTES ? size : 0;
    if (await_capacity(delivery)) {
        return 0;
    }
    int rc =
        poster_start(deliveries->outlet.poster, request, take_response, delivery, &delivery->post);
    if (rc == 0) {
        delivery->is_retry = is_failing(delivery);
        deliveries->requests[delivery->is_retry]++;
        deliveries->large_bytes += delivery->large_bytes;
        struct share *share = share_of(delivery, delivery->is_retry);
        share->requests++;
        share->large_bytes += delivery->large_bytes;
    }
    return rc;
}

static int deliver(struct delivery *delivery, const struct channel_info *channel,
                   const struct message_page *page)
{
    struct deliveries *deliveries = delivery->deliveries;
    if (!hook_request_is_wanted(delivery->copy.hook.kind, page->messages[0])) {
        hook_progress_pass(&delivery->progress, page->last_sequence);
        go_on(delivery);
        return 0;
    }
    struct hook_request memory = {};
    struct fetch_request request;
    const char *failure = hook_outlet_make_request(&deliveries->outlet, &delivery->copy, channel,
                                                   page, &memory, &request);
    int rc = 0;
    if (failure != NULL) {
        fail(delivery, failure);
    } else {
        rc = start_request(delivery, &request);
    }
    buf_finish(&memory.signed_content);
    return rc;
}

/* Moves the position past what the creator may not see, and what is gone. False: nothing is. */
static bool pass_unreadable(struct delivery *delivery, const struct channel_info *channel)
{
    struct hook_progress *progress = &delivery->progress;
    if (progress->sequence + 1 < channel->floor) {
        hook_progress_pass(progress, channel->floor - 1);
    } else if (progress->sequence + 1 < channel->first_sequence) {
        hook_outlet_pass_trimmed(&delivery->deliveries->outlet, &delivery->copy,
                                 delivery->copy.hook.channel_id, progress,
                                 channel->first_sequence - 1);
    } else {
        return false;
    }
    return true;
}

/* An adoption changes the owner, so no request may be in flight. */
static int read_hook(struct delivery *delivery)
{
    const int rc = hook_copy_refresh(&delivery->copy, delivery->deliveries->outlet.chat);
    const struct bytes creator = delivery->copy.hook.creator;
    delivery->owner = creator.size > 0 ? table_hash(creator.data, creator.size) : 0;
    return rc;
}

/* As hook_check(); ERR_NOT_FOUND also for a hook that was deleted. */
static int check(struct delivery *delivery, struct channel_info *channel)
{
    int rc = read_hook(delivery);
    struct principal *creator = NULL;
    if (rc == 0) {
        rc = hook_check(delivery->deliveries->outlet.options.dispatch, &delivery->copy.hook,
                        channel, &creator);
    }
    principal_drop(creator);
    return rc;
}

/* On success the delivery has its next place. */
static int try_next_message(struct delivery *delivery)
{
    struct chat *chat = delivery->deliveries->outlet.chat;
    struct channel_info channel;
    /* The end is found before the check, so no message is newer than the permission to post it. */
    int rc = chat_find_kept_channel(chat, delivery->copy.hook.channel_id, &channel);
    if (rc != 0) {
        return rc;
    }
    delivery->subscription.end_sequence = channel.last_sequence;
    bool has_message = delivery->progress.sequence < channel.last_sequence;
    rc = has_message ? check(delivery, &channel) : 0;
    if (rc != 0) {
        return rc;
    }
    if (!has_message || pass_unreadable(delivery, &channel)) {
        go_on(delivery);
        return 0;
    }
    const struct channel_key key = channel_key_of(&channel);
    struct message_page *page = NULL;
    rc = chat_read_page(chat, &key, delivery->progress.sequence, 1, &page);
    if (rc == 0) {
        rc = page->count == 1 ? deliver(delivery, &channel, page) : ERR_CORRUPT;
        page_unref(page);
    }
    return rc;
}

static void attempt(struct list *link)
{
    struct delivery *delivery = DELIVERY_OF(link, link);
    if (await_capacity(delivery)) {
        return;
    }
    delivery->large_bytes = 0;
    int rc = try_next_message(delivery);
    delivery->is_paused = rc == ERR_ACCESS;
    delivery->deliveries->has_news = true;
    if (rc == ERR_TRIMMED) {
        enqueue(delivery);
    } else if (rc == ERR_ACCESS || rc == ERR_NOT_FOUND) {
        start_timer(delivery, HOOK_RECHECK_NS);
    } else if (rc != 0) {
        fail(delivery, error_text(rc));
    }
}

/* ---- the set of hooks ---- */

static void free_delivery(struct delivery *delivery)
{
    hook_copy_finish(&delivery->copy);
    free(delivery);
}

static int load_delivery(struct delivery *delivery)
{
    struct chat *chat = delivery->deliveries->outlet.chat;
    SCOPED(buf) memory = {};
    struct hook_position position;
    struct channel_info channel;
    int rc = chat_find_hook_position(chat, delivery->copy.id, &memory, &position);
    if (rc != 0) {
        return rc;
    }
    hook_progress_init(&delivery->progress, &position);
    rc = read_hook(delivery);
    if (rc == 0) {
        rc = chat_find_kept_channel(chat, delivery->copy.hook.channel_id, &channel);
    }
    if (rc != 0) {
        return rc;
    }
    return hub_add(&delivery->deliveries->listener, &delivery->subscription, channel.number,
                   delivery->progress.sequence);
}

static int add_delivery(struct deliveries *deliveries, const uint8_t *id)
{
    struct delivery *delivery = NEW(*delivery);
    delivery->deliveries = deliveries;
    memcpy(delivery->copy.id, id, HOOK_ID_BYTES);
    int rc = load_delivery(delivery);
    if (rc != 0) {
        free_delivery(delivery);
        return rc;
    }
    delivery->by_id.key = (struct bytes){delivery->copy.id, HOOK_ID_BYTES};
    ordered_insert(&deliveries->all, &delivery->by_id);
    enqueue(delivery);
    return 0;
}

/* Removes the deliveries from `node` on whose ids are below `id`; NULL: all. Returns the next. */
static struct ordered_node *remove_deliveries(struct ordered_node *node, const uint8_t *id)
{
    while (node != NULL && (id == NULL || memcmp(node->key.data, id, HOOK_ID_BYTES) < 0)) {
        struct delivery *delivery = DELIVERY_OF(node, by_id);
        node = ordered_next(node);
        if (delivery->post != NULL) {
            poster_cancel(delivery->deliveries->outlet.poster, delivery->post);
            release_request(delivery);
        }
        if (delivery->by_time.key.size != 0) {
            stop_timer(delivery);
        }
        list_remove(&delivery->link);
        hub_remove(&delivery->subscription);
        ordered_remove(&delivery->deliveries->all, &delivery->by_id);
        free_delivery(delivery);
    }
    return node;
}

/* Gives each hook a delivery, and removes the others. False: it has to be repeated. */
static bool reconcile(struct deliveries *deliveries)
{
    SCOPED(buf) ids = {}, global_ids = {};
    if (chat_list_outgoing_hooks(deliveries->outlet.chat, &ids) != 0 ||
        chat_list_global_hooks(deliveries->outlet.chat, &global_ids) != 0) {
        return false;
    }
    bool is_complete = global_deliveries_reconcile(&deliveries->globals);
    struct ordered_node *node = ordered_first(&deliveries->all);
    for (size_t at = 0; at < ids.size; at += HOOK_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)ids.data + at;
        node = remove_deliveries(node, id);
        if (node != NULL && memcmp(node->key.data, id, HOOK_ID_BYTES) == 0) {
            node = ordered_next(node);
        } else if (!hook_list_has(buf_bytes(&global_ids), id)) {
            is_complete &= add_delivery(deliveries, id) == 0;
        }
    }
    (void)remove_deliveries(node, NULL);
    deliveries->has_news = true;
    return is_complete;
}

/* ---- all deliveries ---- */

static void take_woken(struct deliveries *deliveries)
{
    struct list woken;
    list_init(&woken);
    /* A few at a time: apply needs the hub's lock. */
    size_t count = BATCH_MAX;
    while (count == BATCH_MAX) {
        count = hub_take_ready(&deliveries->listener, &woken, BATCH_MAX);
    }
    for (struct list *link; (link = list_pop_front(&woken)) != NULL;) {
        if (link == &deliveries->changes.ready_link) {
            deliveries->reconcile_ns = 0;
            hub_wait(&deliveries->changes);
        } else if (link == &deliveries->traffic.ready_link) {
            global_deliveries_take_traffic(&deliveries->globals);
            hub_wait(&deliveries->traffic);
        } else {
            enqueue(DELIVERY_OF(link, subscription.ready_link));
        }
    }
}

/* Returns when the next timer is due. */
static uint64_t take_due(struct deliveries *deliveries, uint64_t now_ns)
{
    for (struct ordered_node *node; (node = ordered_first(&deliveries->timers)) != NULL;) {
        struct delivery *delivery = DELIVERY_OF(node, by_time);
        uint64_t due_ns = load_u64_be(delivery->time_key);
        if (due_ns > now_ns) {
            return due_ns;
        }
        stop_timer(delivery);
        enqueue(delivery);
    }
    return UINT64_MAX;
}

static bool may_attempt(const struct deliveries *deliveries, bool is_retry)
{
    return !fair_queue_is_empty(&deliveries->queues[is_retry]) &&
           deliveries->requests[0] + deliveries->requests[1] < deliveries->requests_max &&
           (!is_retry || deliveries->requests[1] < deliveries->requests_max / 2);
}

uint64_t deliveries_serve(struct deliveries *deliveries)
{
    uint64_t now_ns = clock_monotonic_ns(deliveries->outlet.options.clock);
    take_woken(deliveries);
    if (now_ns >= deliveries->reconcile_ns) {
        deliveries->reconcile_ns = reconcile(deliveries) ? UINT64_MAX : now_ns + HOOK_RECHECK_NS;
    }
    (void)take_due(deliveries, now_ns);
    /* Retries first, or busy hooks could take every free request for ever. */
    for (int is_retry = 1; is_retry >= 0; is_retry--) {
        for (uint64_t used_ns = 0;
             used_ns < OUTBOUND_SLICE_NS && may_attempt(deliveries, is_retry);) {
            used_ns += outbound_run_next(&deliveries->queues[is_retry], attempt);
        }
    }
    const uint64_t globals_ns = global_deliveries_serve(&deliveries->globals, now_ns);
    uint64_t due_ns = take_due(deliveries, now_ns);
    due_ns = globals_ns < due_ns ? globals_ns : due_ns;
    if (may_attempt(deliveries, false) || may_attempt(deliveries, true)) {
        return now_ns;
    }
    return due_ns < deliveries->reconcile_ns ? due_ns : deliveries->reconcile_ns;
}

void deliveries_wait(struct deliveries *deliveries, uint64_t timeout_ns)
{
    poster_run(deliveries->outlet.poster, timeout_ns);
}

void deliveries_set_targets(struct deliveries *deliveries, struct outbound_targets *targets)
{
    if (targets != deliveries->outlet.targets) {
        (void)take_due(deliveries, UINT64_MAX);
        global_deliveries_retry_now(&deliveries->globals);
    }
    outbound_targets_release(deliveries->outlet.targets);
    deliveries->outlet.targets = targets;
}

bool deliveries_have_news(const struct deliveries *deliveries)
{
    return deliveries->has_news || global_deliveries_have_news(&deliveries->globals);
}

void deliveries_report(struct deliveries *deliveries, struct buf *list, struct buf *positions)
{
    struct hook_gauges gauges = {.lag_max = hub_lag_max(&deliveries->listener)};
    deliveries->has_news = gauges.lag_max > 0; /* it grows without waking anybody */
    for (struct ordered_node *node = ordered_first(&deliveries->all); node != NULL;
         node = ordered_next(node)) {
        struct delivery *delivery = DELIVERY_OF(node, by_id);
        gauges.hooks++;
        gauges.failing += is_failing(delivery) && !delivery->is_paused;
        delivery->is_reported = hook_progress_report(&delivery->progress, delivery->copy.id, list);
    }
    global_deliveries_report(&deliveries->globals, list, positions, &gauges);
    struct delivery_counts *counts = deliveries->outlet.options.counts;
    atomic_store(&counts->hooks, gauges.hooks);
    atomic_store(&counts->failing, gauges.failing);
    atomic_store(&counts->lag_max, gauges.lag_max);
}

void deliveries_repeat_report(struct deliveries *deliveries)
{
    for (struct ordered_node *node = ordered_first(&deliveries->all); node != NULL;
         node = ordered_next(node)) {
        struct delivery *delivery = DELIVERY_OF(node, by_id);
        delivery->progress.is_changed |= delivery->is_reported;
    }
    global_deliveries_repeat_report(&deliveries->globals);
    deliveries->has_news = true;
}

static void ring(struct hub_listener *listener)
{
    mailbox_wake(CONTAINER_OF(listener, struct deliveries, listener)->outlet.options.bell);
}

int deliveries_create(const struct deliveries_options *options, struct deliveries **out)
{
    struct deliveries *deliveries = calloc(1, sizeof(*deliveries));
    if (deliveries == NULL) {
        return ERR_NOMEM;
    }
    deliveries->outlet.options = *options;
    deliveries->outlet.chat = options->dispatch->chat;
    deliveries->requests_max = outbound_connections_max(REQUESTS_MAX);
    deliveries->globals.outlet = &deliveries->outlet;
    deliveries->globals.requests_max = outbound_connections_max(GLOBAL_REQUESTS_MAX);
    fair_queue_init(&deliveries->queues[0]);
    fair_queue_init(&deliveries->queues[1]);
    list_init(&deliveries->without_memory);
    for (size_t i = 0; i < SHARE_SLOTS; i++) {
        list_init(&deliveries->shares[0][i].deferred);
        list_init(&deliveries->shares[1][i].deferred);
    }
    dispatch_get_cluster_id(options->dispatch, deliveries->outlet.cluster_id);
    hub_listener_init(chat_hub(deliveries->outlet.chat), &deliveries->listener, ring);
    deliveries->listener.is_internal = true;
    int rc = poster_create(mailbox_fd(options->bell),
                           deliveries->requests_max + deliveries->globals.requests_max,
                           &deliveries->outlet.poster);
    if (rc == 0) {
        rc = hub_add(&deliveries->listener, &deliveries->changes, HUB_HOOKS, 0);
    }
    if (rc == 0) {
        rc = hub_add(&deliveries->listener, &deliveries->traffic, HUB_TRAFFIC, 0);
        if (rc != 0) {
            hub_remove(&deliveries->changes);
        }
    }
    if (rc != 0) {
        poster_destroy(deliveries->outlet.poster);
        free(deliveries);
        return rc;
    }
    hub_wait(&deliveries->changes);
    hub_wait(&deliveries->traffic);
    *out = deliveries;
    return 0;
}

void deliveries_destroy(struct deliveries *deliveries)
{
    if (deliveries == NULL) {
        return;
    }
    struct delivery_counts *counts = deliveries->outlet.options.counts;
    (void)remove_deliveries(ordered_first(&deliveries->all), NULL);
    fair_queue_finish(&deliveries->queues[0]);
    fair_queue_finish(&deliveries->queues[1]);
    global_deliveries_finish(&deliveries->globals);
    hub_remove(&deliveries->changes);
    hub_remove(&deliveries->traffic);
    poster_destroy(deliveries->outlet.poster);
    outbound_targets_release(deliveries->outlet.targets);
    atomic_store(&counts->hooks, 0);
    atomic_store(&counts->failing, 0);
    atomic_store(&counts->lag_max, 0);
    free(deliveries);
}
