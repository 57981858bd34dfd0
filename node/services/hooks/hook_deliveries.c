/* A delivery is always in one place: waiting in the hub for a message, in a queue, among the
 * timers, or in a request. One that has ended is in none, until the log removes its hook. */
#include "services/hooks/hook_deliveries.h"

#include "base/errors.h"
#include "base/fair_queue.h"
#include "base/hex.h"
#include "base/log.h"
#include "base/log_limit.h"
#include "base/table_hash.h"
#include "chat/files/file.h"
#include "chat/ordered.h"
#include "dispatch/handler.h"
#include "fetch/poster.h"
#include "services/hooks/hook_access.h"
#include "services/hooks/hook_progress.h"
#include "services/hooks/hook_request.h"

#include <stdlib.h>
#include <string.h>

#define RESPONSE_TIMEOUT_MS 10000
#define RESPONSE_BYTES_MAX (64u << 10)
#define RECHECK_NS NS_PER_S /* of a paused hook, and of a list that could not be read */
#define BATCH_MAX 32        /* woken hooks that are taken from the hub at a time */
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
    uint8_t id[HOOK_ID_BYTES];
    struct buf record; /* the memory of `hook` */
    struct hook hook;
    uint32_t owner; /* a hash of its creator; 0: it has none */
    struct buf url;
    struct fetch_origin origin;
    uint64_t seen_index; /* the hook existed when this was applied */
    struct hook_progress progress;
    struct post *post;  /* NULL: no request */
    size_t large_bytes; /* of the request in flight, or of one that waits for memory; 0: small */
    bool is_retry;      /* of the request in flight */
    bool is_paused;
    bool is_reported; /* in the last report */
};

struct deliveries {
    struct deliveries_options options;
    struct chat *chat;
    struct poster *poster;
    struct outbound_targets *targets;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    struct hub_listener listener;
    struct hub_subscription changes; /* of the set of hooks */
    uint64_t reconcile_ns;           /* UINT64_MAX: the deliveries match that set */
    struct ordered all;
    struct ordered timers;
    struct fair_queue queues[2];         /* by is_retry: their creators take turns */
    struct share shares[2][SHARE_SLOTS]; /* by is_retry and owner */
    struct list without_memory;
    size_t requests[2]; /* in flight, by is_retry */
    size_t requests_max;
    size_t large_bytes;
    bool has_news;
    struct log_limit log_limit;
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
    store_u64_be(delivery->time_key, clock_monotonic_ns(deliveries->options.clock) + wait_ns);
    memcpy(delivery->time_key + sizeof(uint64_t), delivery->id, HOOK_ID_BYTES);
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

static void log_trouble(struct delivery *delivery, const char *event, const char *message,
                        const char *reason)
{
    struct deliveries *deliveries = delivery->deliveries;
    uint64_t suppressed;
    if (log_limit_passes(&deliveries->log_limit, clock_monotonic_ns(deliveries->options.clock),
                         reason, &suppressed)) {
        char id[2 * HOOK_ID_BYTES + 1];
        hex_write(delivery->id, HOOK_ID_BYTES, id);
        log_warn("hooks", message, LOG_STR("event", event), LOG_STR("hook_id", id),
                 LOG_STR("origin", delivery->origin.text), LOG_STR("reason", reason),
                 LOG_U64("suppressed", suppressed));
    }
}

static void conclude(struct delivery *delivery, enum hook_verdict verdict)
{
    struct delivery_counts *counts = delivery->deliveries->options.counts;
    const struct hook_progress *progress = &delivery->progress;
    atomic_fetch_add(verdict == HOOK_DELIVERED ? &counts->deliveries : &counts->failures, 1);
    delivery->deliveries->has_news = true;
    switch (verdict) {
    case HOOK_DELIVERED:
        go_on(delivery);
        break;
    case HOOK_RETRY:
        log_trouble(delivery, "hook_failed", "a delivery failed and will be retried",
                    progress->failure);
        start_timer(delivery, progress->wait_ns);
        break;
    case HOOK_SKIPPED:
        atomic_fetch_add(&counts->skipped, 1);
        log_trouble(delivery, "hook_skipped", "a hook skips a message", progress->loss);
        go_on(delivery);
        break;
    case HOOK_ENDED:
        log_trouble(delivery, "hook_ended", "a hook is removed",
                    "the receiver responded with HTTP 410");
        break;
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
    if (response->rc == 0) {
        conclude(delivery, hook_progress_respond(&delivery->progress, response->status,
                                                 response->retry_after_s));
    } else {
        fail(delivery,
             response->rc == ERR_ACCESS
                 ? "the certificate is not trusted (for a private CA, set webhooks.ca_file)"
                 : response->error);
    }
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

static int start_request(struct delivery *delivery, const struct hook_request *made)
{
    struct deliveries *deliveries = delivery->deliveries;
    const struct fetch_request request = {
        .url = buf_text(&delivery->url),
        /* An empty Expect keeps libcurl from waiting for 100 Continue. */
        .headers = {"Content-Type: application/json", "Expect:", made->id_header,
                    made->timestamp_header, made->signature_header},
        .body = made->body,
        .ca =
            delivery->origin.is_tls ? outbound_targets_ca(deliveries->targets) : (struct bytes){0},
        .response_bytes_max = RESPONSE_BYTES_MAX,
        .timeout_ms = RESPONSE_TIMEOUT_MS,
    };
    size_t size = request.body.size + request.ca.size;
    delivery->large_bytes = size > SMALL_REQUEST_BYTES ? size : 0;
    if (await_capacity(delivery)) {
        return 0;
    }
    int rc = poster_start(deliveries->poster, &request, take_response, delivery, &delivery->post);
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
    if (!hook_request_is_wanted(delivery->hook.kind, page->messages[0])) {
        hook_progress_pass(&delivery->progress, page->last_sequence);
        go_on(delivery);
        return 0;
    }
    if (!outbound_targets_have(deliveries->targets, &delivery->origin.address)) {
        fail(delivery, "HOST_NOT_ALLOWED: the host is not in the leader's webhooks.allowed_hosts");
        return 0;
    }
    const struct hook_attempt input = {
        .hook_id = delivery->id,
        .hook = &delivery->hook,
        .cluster_id = deliveries->cluster_id,
        .channel_id = channel_plain_id(channel),
        .page = page,
        .now_ms = clock_wall_ms(deliveries->options.clock),
    };
    struct hook_request request = {0};
    int rc = hook_request_make(&input, &request);
    if (rc == 0) {
        rc = start_request(delivery, &request);
    }
    buf_finish(&request.signed_content);
    return rc;
}

/* Moves the position past what the creator may not see, and what is gone. False: nothing is. */
static bool pass_unreadable(struct delivery *delivery, const struct channel_info *channel)
{
    struct hook_progress *progress = &delivery->progress;
    if (progress->sequence + 1 < channel->floor) {
        hook_progress_pass(progress, channel->floor - 1);
    } else if (progress->sequence + 1 < channel->first_sequence) {
        atomic_fetch_add(&delivery->deliveries->options.counts->trimmed,
                         channel->first_sequence - 1 - progress->sequence);
        hook_progress_trim(progress, channel->first_sequence - 1);
        log_trouble(delivery, "hook_trimmed", "trimming has overtaken a hook", progress->loss);
    } else {
        return false;
    }
    return true;
}

/* An adoption changes the creator and the URL. No request may be in flight. */
static int read_hook(struct delivery *delivery)
{
    struct buf record = {0};
    int rc = chat_find_hook(delivery->deliveries->chat, delivery->id, &record, &delivery->hook);
    if (rc != 0) {
        buf_finish(&record);
        return rc;
    }
    buf_finish(&delivery->record);
    delivery->record = record;
    const struct bytes creator = delivery->hook.creator;
    delivery->owner = creator.size > 0 ? table_hash(creator.data, creator.size) : 0;
    buf_reset(&delivery->url);
    buf_append(&delivery->url, delivery->hook.url.data, delivery->hook.url.size);
    return fetch_find_origin(buf_text(&delivery->url), &delivery->origin) != NULL ? ERR_INVALID : 0;
}

/* As hook_check(); ERR_NOT_FOUND also for a hook that was deleted. */
static int check(struct delivery *delivery, struct channel_info *channel)
{
    struct chat *chat = delivery->deliveries->chat;
    int rc = 0;
    if (chat_hooks_index(chat) > delivery->seen_index) {
        uint64_t applied = chat_applied(chat);
        rc = read_hook(delivery);
        delivery->seen_index = rc == 0 ? applied : 0;
    }
    struct principal *creator = NULL;
    if (rc == 0) {
        rc = hook_check(delivery->deliveries->options.dispatch, &delivery->hook, channel, &creator);
    }
    principal_drop(creator);
    return rc;
}

/* On success the delivery has its next place. */
static int try_next_message(struct delivery *delivery)
{
    struct chat *chat = delivery->deliveries->chat;
    struct channel_info channel;
    /* The end is found before the check, so no message is newer than the permission to post it. */
    int rc = chat_find_kept_channel(chat, delivery->hook.channel_id, &channel);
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
        start_timer(delivery, RECHECK_NS);
    } else if (rc != 0) {
        fail(delivery, error_text(rc));
    }
}

/* ---- the set of hooks ---- */

static void free_delivery(struct delivery *delivery)
{
    buf_finish(&delivery->record);
    buf_finish(&delivery->url);
    free(delivery);
}

static int load_delivery(struct delivery *delivery)
{
    struct chat *chat = delivery->deliveries->chat;
    SCOPED(buf) memory = {};
    struct hook_position position;
    struct channel_info channel;
    int rc = chat_find_hook_position(chat, delivery->id, &memory, &position);
    if (rc != 0) {
        return rc;
    }
    hook_progress_init(&delivery->progress, &position);
    rc = read_hook(delivery);
    if (rc == 0) {
        rc = chat_find_kept_channel(chat, delivery->hook.channel_id, &channel);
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
    memcpy(delivery->id, id, HOOK_ID_BYTES);
    int rc = load_delivery(delivery);
    if (rc != 0) {
        free_delivery(delivery);
        return rc;
    }
    delivery->by_id.key = (struct bytes){delivery->id, HOOK_ID_BYTES};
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
            poster_cancel(delivery->deliveries->poster, delivery->post);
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
    SCOPED(buf) ids = {};
    if (chat_list_outgoing_hooks(deliveries->chat, &ids) != 0) {
        return false;
    }
    bool is_complete = true;
    struct ordered_node *node = ordered_first(&deliveries->all);
    for (size_t at = 0; at < ids.size; at += HOOK_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)ids.data + at;
        node = remove_deliveries(node, id);
        if (node != NULL && memcmp(node->key.data, id, HOOK_ID_BYTES) == 0) {
            node = ordered_next(node);
        } else {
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
    uint64_t now_ns = clock_monotonic_ns(deliveries->options.clock);
    take_woken(deliveries);
    if (now_ns >= deliveries->reconcile_ns) {
        deliveries->reconcile_ns = reconcile(deliveries) ? UINT64_MAX : now_ns + RECHECK_NS;
    }
    (void)take_due(deliveries, now_ns);
    /* Retries first, or busy hooks could take every free request for ever. */
    for (int is_retry = 1; is_retry >= 0; is_retry--) {
        for (uint64_t used_ns = 0;
             used_ns < OUTBOUND_SLICE_NS && may_attempt(deliveries, is_retry);) {
            used_ns += outbound_run_next(&deliveries->queues[is_retry], attempt);
        }
    }
    uint64_t due_ns = take_due(deliveries, now_ns);
    if (may_attempt(deliveries, false) || may_attempt(deliveries, true)) {
        return now_ns;
    }
    return due_ns < deliveries->reconcile_ns ? due_ns : deliveries->reconcile_ns;
}

void deliveries_wait(struct deliveries *deliveries, uint64_t timeout_ns)
{
    poster_run(deliveries->poster, timeout_ns);
}

void deliveries_set_targets(struct deliveries *deliveries, struct outbound_targets *targets)
{
    if (targets != deliveries->targets) {
        (void)take_due(deliveries, UINT64_MAX);
    }
    outbound_targets_release(deliveries->targets);
    deliveries->targets = targets;
}

bool deliveries_have_news(const struct deliveries *deliveries)
{
    return deliveries->has_news;
}

void deliveries_report(struct deliveries *deliveries, struct buf *list)
{
    uint64_t hooks = 0;
    uint64_t failing = 0;
    for (struct ordered_node *node = ordered_first(&deliveries->all); node != NULL;
         node = ordered_next(node)) {
        struct delivery *delivery = DELIVERY_OF(node, by_id);
        struct hook_progress *progress = &delivery->progress;
        hooks++;
        failing += is_failing(delivery) && !delivery->is_paused;
        delivery->is_reported = progress->is_changed;
        if (progress->is_changed) {
            char error[HOOK_ERROR_BYTES_MAX + 1];
            hook_progress_error(progress, error);
            hook_reports_add(list,
                             &(struct hook_report){delivery->id,
                                                   progress->is_ended,
                                                   {progress->sequence, bytes_of_text(error)}});
            progress->is_changed = false;
        }
    }
    struct delivery_counts *counts = deliveries->options.counts;
    uint64_t lag_max = hub_lag_max(&deliveries->listener);
    atomic_store(&counts->hooks, hooks);
    atomic_store(&counts->failing, failing);
    atomic_store(&counts->lag_max, lag_max);
    deliveries->has_news = lag_max > 0; /* it grows without waking anybody */
}

void deliveries_repeat_report(struct deliveries *deliveries)
{
    for (struct ordered_node *node = ordered_first(&deliveries->all); node != NULL;
         node = ordered_next(node)) {
        struct delivery *delivery = DELIVERY_OF(node, by_id);
        delivery->progress.is_changed |= delivery->is_reported;
    }
    deliveries->has_news = true;
}

static void ring(struct hub_listener *listener)
{
    mailbox_wake(CONTAINER_OF(listener, struct deliveries, listener)->options.bell);
}

int deliveries_create(const struct deliveries_options *options, struct deliveries **out)
{
    struct deliveries *deliveries = calloc(1, sizeof(*deliveries));
    if (deliveries == NULL) {
        return ERR_NOMEM;
    }
    deliveries->options = *options;
    deliveries->chat = options->dispatch->chat;
    deliveries->requests_max = outbound_connections_max(REQUESTS_MAX);
    fair_queue_init(&deliveries->queues[0]);
    fair_queue_init(&deliveries->queues[1]);
    list_init(&deliveries->without_memory);
    for (size_t i = 0; i < SHARE_SLOTS; i++) {
        list_init(&deliveries->shares[0][i].deferred);
        list_init(&deliveries->shares[1][i].deferred);
    }
    dispatch_get_cluster_id(options->dispatch, deliveries->cluster_id);
    hub_listener_init(chat_hub(deliveries->chat), &deliveries->listener, ring);
    deliveries->listener.is_internal = true;
    int rc =
        poster_create(mailbox_fd(options->bell), deliveries->requests_max, &deliveries->poster);
    if (rc == 0) {
        rc = hub_add(&deliveries->listener, &deliveries->changes, HUB_HOOKS, 0);
    }
    if (rc != 0) {
        poster_destroy(deliveries->poster);
        free(deliveries);
        return rc;
    }
    hub_wait(&deliveries->changes);
    *out = deliveries;
    return 0;
}

void deliveries_destroy(struct deliveries *deliveries)
{
    if (deliveries == NULL) {
        return;
    }
    struct delivery_counts *counts = deliveries->options.counts;
    (void)remove_deliveries(ordered_first(&deliveries->all), NULL);
    fair_queue_finish(&deliveries->queues[0]);
    fair_queue_finish(&deliveries->queues[1]);
    hub_remove(&deliveries->changes);
    poster_destroy(deliveries->poster);
    outbound_targets_release(deliveries->targets);
    atomic_store(&counts->hooks, 0);
    atomic_store(&counts->failing, 0);
    atomic_store(&counts->lag_max, 0);
    free(deliveries);
}
