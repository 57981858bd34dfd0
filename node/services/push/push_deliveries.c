/* A delivery is always in one place: in its lane's queue, in a request, behind another request to
 * the same person, or among the timers. A timer ends the wait for a retry, or the rest after a
 * notification. */
#include "services/push/push_deliveries.h"

#include "base/errors.h"
#include "base/fair_queue.h"
#include "base/log.h"
#include "base/log_limit.h"
#include "base/table_hash.h"
#include "chat/ordered.h"
#include "dispatch/handler.h"
#include "fetch/poster.h"
#include "services/push/push_request.h"
#include "services/push/push_response.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REQUESTS_MAX 512
/* A lane earns one more request with each response, so one that never responds holds few. One
 * person's devices get half of them. */
#define LANE_REQUESTS_MIN 4
#define LANE_REQUESTS_MAX 64
#define LANE_FAILURES_DOWN 2 /* people in a row whose requests got no response */
#define LANE_PAUSE_MAX_NS (30 * NS_PER_S)
#define IDLE_LANES_MAX 64 /* they keep their tokens */
#define RETRY_MAX_NS (300 * NS_PER_S)
#define THROTTLED_S 60 /* what Google asks for after a 429 without Retry-After */
#define OWNER_SLOTS 16384

struct lane {
    struct list link;
    struct fair_queue queue;
    struct list in_flight;
    struct fetch_origin origin;
    uint8_t key[ACCOUNT_KEY_BYTES]; /* of the origin */
    struct push_token token;
    size_t delivery_count;
    size_t requests;
    size_t requests_max;
    uint64_t failures;
    struct reader_key failed_reader; /* of the last failure */
    uint64_t pause_ns;
    uint64_t resume_ns;
};

struct delivery_key {
    struct push_id id;
    uint8_t life[sizeof(uint64_t)];
    bool is_ring; /* a ring neither waits for the channel's messages nor merges with them */
};

struct delivery {
    struct push_deliveries *deliveries;
    struct lane *lane;
    struct delivery_key key;
    struct ordered_node by_key;
    struct ordered_node by_time;
    uint8_t time_key[sizeof(uint64_t) + sizeof(struct delivery_key)];
    struct list link;     /* in no list while it has a timer */
    struct list deferred; /* the person's deliveries that wait for this request */
    uint32_t owner;
    struct post *post;
    struct push_wish waiting;
    struct push_wish posted;
    uint64_t done_sequence; /* the messages up to it have had their notification */
    uint64_t retry_ns;      /* the wait after the last attempt; 0: it did not fail */
    bool is_short;          /* the push service has found the text too large */
    char stored_id[];
};

struct push_deliveries {
    struct push_term *term;
    struct poster *poster;
    struct ordered all;
    struct ordered timers;
    struct list lanes;
    size_t count;
    size_t lane_count;
    size_t requests;
    size_t requests_max;
    struct buf ended;     /* struct push_id */
    size_t reported_size; /* the start of it that was in the last report */
    struct buf record;
    struct log_limit log_limit;
    struct log_limit ended_log_limit; /* routine ends must not hide failures */
    uint32_t owned[OWNER_SLOTS];      /* deliveries, by a hash of the owner */
    struct push_unread_cache unread;
};

#define DELIVERY_OF(node, member) CONTAINER_OF(node, struct delivery, member)

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t most(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t doubled(uint64_t wait_ns, uint64_t max_ns)
{
    return least(most(2 * wait_ns, NS_PER_S), max_ns);
}

/* An endpoint is a secret, so only its origin is logged. */
static void log_trouble(struct push_deliveries *deliveries, const char *event, const char *message,
                        const char *origin, const char *reason)
{
    uint64_t suppressed;
    if (log_limit_passes(&deliveries->log_limit, clock_monotonic_ns(clock_system()), reason,
                         &suppressed)) {
        log_warn("push", message, LOG_STR("event", event), LOG_STR("origin", origin),
                 LOG_STR("reason", reason), LOG_U64("suppressed", suppressed));
    }
}

static void note_drop(struct push_deliveries *deliveries, const char *origin, const char *reason)
{
    atomic_fetch_add(&deliveries->term->counts.dropped, 1);
    log_trouble(deliveries, "push_dropped", "a notification is dropped", origin, reason);
}

void push_deliveries_note_error(struct push_deliveries *deliveries, int rc)
{
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        note_drop(deliveries, "", error_text(rc));
    }
}

/* ---- shares ---- */

/* The owner's own deliveries count twice. */
static size_t load_of(const struct push_deliveries *deliveries, uint32_t owner)
{
    return deliveries->count + deliveries->owned[owner % OWNER_SLOTS];
}

bool push_deliveries_are_full(const struct push_deliveries *deliveries, uint32_t owner)
{
    return load_of(deliveries, owner) + 2 * (size_t)PUSH_SUBSCRIPTIONS_MAX > PUSH_DELIVERIES_MAX;
}

/* The last quarter is kept for push services that work. */
static bool can_keep_failed(const struct push_deliveries *deliveries, uint32_t owner)
{
    return load_of(deliveries, owner) < (size_t)PUSH_DELIVERIES_MAX / 4 * 3;
}

static bool is_for(const struct delivery *delivery, const struct reader_key *reader)
{
    return memcmp(&delivery->key.id.reader, reader, sizeof(*reader)) == 0;
}

/* Finds the lane's requests to the delivery's person, oldest first. Returns their number. */
static size_t find_requests(const struct delivery *delivery,
                            struct delivery *out[LANE_REQUESTS_MAX])
{
    size_t count = 0;
    LIST_FOR_EACH (link, &delivery->lane->in_flight) {
        if (is_for(DELIVERY_OF(link, link), &delivery->key.id.reader)) {
            out[count++] = DELIVERY_OF(link, link);
        }
    }
    return count;
}

/* ---- lanes ---- */

static bool is_down(const struct lane *lane)
{
    return lane->failures >= LANE_FAILURES_DOWN;
}

static size_t initial_requests(const struct push_deliveries *deliveries)
{
    return least(LANE_REQUESTS_MIN, deliveries->requests_max / 2);
}

static struct lane *find_lane(struct push_deliveries *deliveries, const struct fetch_origin *origin)
{
    LIST_FOR_EACH (link, &deliveries->lanes) {
        struct lane *lane = LIST_ENTRY(link, struct lane, link);
        if (strcmp(lane->origin.text, origin->text) == 0) {
            return lane;
        }
    }
    struct lane *lane = NEW(*lane);
    lane->origin = *origin;
    account_subject_key(bytes_of_text(origin->text), lane->key);
    lane->requests_max = initial_requests(deliveries);
    fair_queue_init(&lane->queue);
    list_init(&lane->in_flight);
    list_push_back(&deliveries->lanes, &lane->link);
    deliveries->lane_count++;
    return lane;
}

static void remove_lane(struct push_deliveries *deliveries, struct lane *lane)
{
    list_remove(&lane->link);
    deliveries->lane_count--;
    fair_queue_finish(&lane->queue);
    buf_finish(&lane->token.header);
    free(lane);
}

/* One person's endpoints must not pause the lane for everybody. */
static void note_response(const struct delivery *delivery, bool has_response, uint64_t now_ns)
{
    const struct push_deliveries *deliveries = delivery->deliveries;
    struct lane *lane = delivery->lane;
    if (!has_response && (lane->failures == 0 || !is_for(delivery, &lane->failed_reader))) {
        lane->failures++;
        lane->failed_reader = delivery->key.id.reader;
    }
    if (has_response) {
        lane->failures = 0;
        const uint64_t limit = least(LANE_REQUESTS_MAX, deliveries->requests_max / 4);
        lane->requests_max += lane->requests_max < limit;
        lane->pause_ns = lane->resume_ns = 0;
    } else if (is_down(lane) && now_ns >= lane->resume_ns) {
        lane->requests_max = initial_requests(deliveries);
        lane->pause_ns = doubled(lane->pause_ns, LANE_PAUSE_MAX_NS);
        lane->resume_ns = now_ns + lane->pause_ns;
    }
}

/* ---- where a delivery waits ---- */

static void enqueue(struct delivery *delivery)
{
    fair_queue_push(&delivery->lane->queue, delivery->owner, &delivery->link);
}

static void start_timer(struct delivery *delivery, uint64_t wait_ns)
{
    store_u64_be(delivery->time_key, clock_monotonic_ns(clock_system()) + wait_ns);
    memcpy(delivery->time_key + sizeof(uint64_t), &delivery->key, sizeof(delivery->key));
    delivery->by_time.key = (struct bytes){delivery->time_key, sizeof(delivery->time_key)};
    ordered_insert(&delivery->deliveries->timers, &delivery->by_time);
}

/* The delivery is in no place, unless all are being removed. */
static void remove_delivery(struct delivery *delivery)
{
    ordered_remove(&delivery->deliveries->all, &delivery->by_key);
    delivery->deliveries->count--;
    delivery->deliveries->owned[delivery->owner % OWNER_SLOTS]--;
    delivery->lane->delivery_count--;
    free(delivery);
}

static void go_on(struct delivery *delivery)
{
    if (delivery->waiting.since_ms != 0) {
        enqueue(delivery);
    } else {
        remove_delivery(delivery);
    }
}

/* Of two owners the lighter one takes it over, so that their message does not wait in a flood. */
static void merge(struct delivery *delivery, const struct push_wish *wish)
{
    uint32_t *from = &delivery->deliveries->owned[delivery->owner % OWNER_SLOTS];
    uint32_t *to = &delivery->deliveries->owned[wish->owner % OWNER_SLOTS];
    if (delivery->waiting.since_ms == 0 || *to + 1 < *from) {
        --*from;
        ++*to;
        delivery->owner = wish->owner;
        if (delivery->post == NULL && !list_is_empty(&delivery->link)) {
            list_remove(&delivery->link);
            enqueue(delivery);
        }
    }
    push_wish_merge(&delivery->waiting, wish);
}

/* ---- the end of an attempt ---- */

static void enqueue_deferred(struct delivery *delivery)
{
    for (struct list *link; (link = list_pop_front(&delivery->deferred)) != NULL;) {
        enqueue(DELIVERY_OF(link, link));
    }
}

/* All that were deferred take turns again, so that is put off until several of them can start. */
static void end_request(struct delivery *delivery)
{
    struct delivery *others[LANE_REQUESTS_MAX];
    delivery->post = NULL;
    delivery->lane->requests--;
    delivery->deliveries->requests--;
    list_remove(&delivery->link);
    enqueue_deferred(delivery);
    const size_t count = find_requests(delivery, others);
    for (size_t i = 0; count <= delivery->lane->requests_max / 4 && i < count; i++) {
        enqueue_deferred(others[i]);
    }
}

static void drop(struct delivery *delivery, const char *reason)
{
    note_drop(delivery->deliveries, delivery->lane->origin.text, reason);
    delivery->posted.since_ms = 0;
    delivery->retry_ns = 0;
    delivery->is_short = false;
    go_on(delivery);
}

static void retry(struct delivery *delivery, uint64_t wait_s, const char *reason)
{
    struct push_deliveries *deliveries = delivery->deliveries;
    if (!can_keep_failed(deliveries, delivery->owner)) {
        drop(delivery, reason);
        return;
    }
    atomic_fetch_add(&deliveries->term->counts.failures, 1);
    log_trouble(deliveries, "push_failed", "a notification failed and will be retried",
                delivery->lane->origin.text, reason);
    push_wish_merge(&delivery->waiting, &delivery->posted);
    delivery->posted.since_ms = 0;
    delivery->retry_ns = doubled(delivery->retry_ns, RETRY_MAX_NS);
    start_timer(delivery,
                most(delivery->retry_ns, least(wait_s, PUSH_AGE_MAX_MS / 1000) * NS_PER_S));
}

/* If the list is full, the subscription ends at a later notification. */
static void end_subscription(struct delivery *delivery, const char *reason)
{
    struct push_deliveries *deliveries = delivery->deliveries;
    uint64_t suppressed;
    if (log_limit_passes(&deliveries->ended_log_limit, clock_monotonic_ns(clock_system()), reason,
                         &suppressed)) {
        log_info("push", "a subscription has ended", LOG_STR("event", "push_subscription_ended"),
                 LOG_STR("origin", delivery->lane->origin.text), LOG_STR("reason", reason),
                 LOG_U64("suppressed", suppressed));
    }
    atomic_fetch_add(&deliveries->term->counts.ended, 1);
    if (deliveries->ended.size < PUSH_DELIVERIES_MAX * sizeof(delivery->key.id)) {
        buf_append(&deliveries->ended, &delivery->key.id, sizeof(delivery->key.id));
    }
    remove_delivery(delivery);
}

static void take_response(void *context, const struct fetch_response *response)
{
    struct delivery *delivery = context;
    struct push_deliveries *deliveries = delivery->deliveries;
    char reason[PUSH_REASON_BYTES];
    const enum push_outcome outcome = push_response_read(response, reason);
    end_request(delivery);
    note_response(delivery, response->rc == 0, clock_monotonic_ns(clock_system()));
    if (outcome == PUSH_ACCEPTED) {
        atomic_fetch_add(&deliveries->term->counts.sent, 1);
        delivery->done_sequence = most(delivery->done_sequence, delivery->posted.range.end);
        delivery->posted.since_ms = 0;
        delivery->retry_ns = 0;
        delivery->is_short = false;
        const bool rests = delivery->posted.life != 0 && !delivery->posted.is_ring;
        start_timer(delivery, rests ? deliveries->term->settings.delay_ns : 0);
    } else if (outcome == PUSH_GONE) {
        end_subscription(delivery, reason);
    } else if (outcome == PUSH_TRY_LATER || (outcome == PUSH_TOO_LARGE && !delivery->is_short)) {
        delivery->is_short |= outcome == PUSH_TOO_LARGE;
        const bool lacks_wait = response->status == 429 && response->retry_after_s == 0;
        retry(delivery, lacks_wait ? THROTTLED_S : response->retry_after_s, reason);
    } else {
        drop(delivery, reason);
    }
}

/* ---- an attempt ---- */

/* Its texts are terminated. */
struct subscriber {
    struct push_subscription subscription; /* a view of the deliveries' record */
    char user_id[ACCOUNT_ID_BYTES_MAX + 1];
    char endpoint[PUSH_ENDPOINT_BYTES_MAX + 1];
};

static void copy_text(char *out, size_t out_size, struct bytes text)
{
    snprintf(out, out_size, "%.*s", (int)text.size, (const char *)text.data);
}

/* Errors: ERR_NOT_FOUND, those of the store. */
static int find_subscriber(struct push_deliveries *deliveries, const struct push_id *id,
                           struct subscriber *out)
{
    struct push_account account = {0};
    int rc = chat_find_push_account(deliveries->term->dispatch->chat, &id->reader,
                                    &deliveries->record, &account);
    while (rc == 0 && push_list_next(&account.subscriptions, &out->subscription)) {
        if (push_has_endpoint(&out->subscription, id->endpoint)) {
            copy_text(out->user_id, sizeof(out->user_id), account.user_id);
            copy_text(out->endpoint, sizeof(out->endpoint), out->subscription.endpoint);
            return 0;
        }
    }
    return rc != 0 ? rc : ERR_NOT_FOUND;
}

/* Errors: those of push_choose(), and ERR_ACCESS (the host is not allowed). */
static int start_request(struct delivery *delivery, const struct subscriber *subscriber)
{
    struct push_deliveries *deliveries = delivery->deliveries;
    const struct push_term *term = deliveries->term;
    struct lane *lane = delivery->lane;
    struct push_choice choice;
    struct push_request request = {0};
    int rc = push_choose(term, &deliveries->unread, subscriber->user_id, &subscriber->subscription,
                         &delivery->posted, &choice);
    if (rc != 0) {
        return rc;
    }
    const struct push_attempt input = {
        term,    &subscriber->subscription, subscriber->endpoint, &lane->origin, &lane->token,
        &choice, delivery->is_short};
    rc = push_endpoint_is_allowed(term->settings.targets, subscriber->endpoint, &lane->origin)
             ? push_request_make(&input, &request)
             : ERR_ACCESS;
    if (rc == 0) {
        rc = poster_start(deliveries->poster, &request.fetch, take_response, delivery,
                          &delivery->post);
    }
    if (rc == 0) {
        lane->requests++;
        deliveries->requests++;
        list_push_back(&lane->in_flight, &delivery->link);
    }
    buf_finish(&request.body);
    content_finish(&choice.content);
    return rc;
}

static void attempt(struct delivery *delivery)
{
    struct subscriber subscriber;
    delivery->posted = delivery->waiting;
    push_wish_skip(&delivery->posted, delivery->done_sequence);
    delivery->waiting.since_ms = 0;
    int rc = find_subscriber(delivery->deliveries, &delivery->key.id, &subscriber);
    if (rc == 0 && push_is_over(&subscriber.subscription, delivery->deliveries->term->now_ms)) {
        end_subscription(delivery, "its session expired long ago");
        return;
    }
    rc = rc == 0 ? start_request(delivery, &subscriber) : rc;
    if (rc == ERR_NOT_FOUND) {
        remove_delivery(delivery);
    } else if (rc == ERR_ACCESS) {
        drop(delivery, "HOST_NOT_ALLOWED: the host is not in the leader's push.allowed_hosts");
    } else if (rc == ERR_TIMEOUT) {
        drop(delivery, "it has become too old");
    } else if (rc != 0) {
        retry(delivery, 0, error_text(rc));
    }
}

static void attempt_or_defer(struct list *link)
{
    struct delivery *delivery = DELIVERY_OF(link, link);
    struct delivery *requests[LANE_REQUESTS_MAX];
    const size_t count = find_requests(delivery, requests);
    if (count > 0 && count >= delivery->lane->requests_max / 2) {
        list_push_back(&requests[count - 1]->deferred, link);
    } else {
        attempt(delivery);
    }
}

/* ---- new wishes ---- */

/* Returns NULL, and notes the loss, if the endpoint has none. */
static struct lane *find_lane_of(struct push_deliveries *deliveries, struct bytes endpoint)
{
    char url[PUSH_ENDPOINT_BYTES_MAX + 1];
    struct fetch_origin origin;
    copy_text(url, sizeof(url), endpoint);
    if (fetch_find_origin(url, &origin) != NULL) {
        note_drop(deliveries, "", "the endpoint is not a valid URL");
        return NULL;
    }
    return find_lane(deliveries, &origin);
}

static void add_wish(struct push_deliveries *deliveries, const struct push_id *id,
                     struct lane *lane, const struct push_wish *wish)
{
    struct delivery_key key = {.id = *id, .is_ring = wish->is_ring};
    store_u64(key.life, wish->life);
    struct ordered_node *node = ordered_find(&deliveries->all, (struct bytes){&key, sizeof(key)});
    if (node != NULL) {
        merge(DELIVERY_OF(node, by_key), wish);
        return;
    }
    if ((is_down(lane) || wish->is_overdue) && !can_keep_failed(deliveries, wish->owner)) {
        note_drop(deliveries, lane->origin.text,
                  "the push service is behind, and too many are waiting");
        return;
    }
    if (load_of(deliveries, wish->owner) >= PUSH_DELIVERIES_MAX) {
        note_drop(deliveries, lane->origin.text,
                  "too many notifications of the same sender are waiting");
        return;
    }
    const size_t id_size = strlen(wish->stored_id) + 1;
    struct delivery *delivery = memory_new(sizeof(*delivery) + id_size);
    delivery->deliveries = deliveries;
    delivery->lane = lane;
    delivery->key = key;
    delivery->by_key.key = (struct bytes){&delivery->key, sizeof(delivery->key)};
    delivery->owner = wish->owner;
    list_init(&delivery->deferred);
    delivery->waiting = *wish;
    delivery->waiting.stored_id = memcpy(delivery->stored_id, wish->stored_id, id_size);
    ordered_insert(&deliveries->all, &delivery->by_key);
    deliveries->count++;
    lane->delivery_count++;
    deliveries->owned[wish->owner % OWNER_SLOTS]++;
    enqueue(delivery);
}

int push_deliveries_add(struct push_deliveries *deliveries, const struct reader_key *reader,
                        push_wish_fn find_wish, void *context)
{
    struct push_account account = {0};
    struct push_subscription subscription;
    int rc = chat_find_push_account(deliveries->term->dispatch->chat, reader, &deliveries->record,
                                    &account);
    while (rc == 0 && push_list_next(&account.subscriptions, &subscription)) {
        struct lane *lane = find_lane_of(deliveries, subscription.endpoint);
        if (lane == NULL) {
            continue;
        }
        struct push_id id = {.reader = *reader};
        struct push_route route;
        struct push_wish wish;
        account_subject_key(subscription.endpoint, id.endpoint);
        memcpy(route.endpoint, id.endpoint, sizeof(route.endpoint));
        memcpy(route.service, lane->key, sizeof(route.service));
        rc = find_wish(context, &route, &wish);
        if (rc == 0 && wish.range.after < wish.range.end) {
            add_wish(deliveries, &id, lane, &wish);
        }
    }
    return rc;
}

int push_deliveries_add_test(struct push_deliveries *deliveries, const struct push_id *id)
{
    const struct push_wish wish = {.stored_id = "",
                                   .since_ms = deliveries->term->now_ms,
                                   .owner = table_hash(&id->reader, sizeof(id->reader))};
    struct subscriber subscriber;
    int rc = find_subscriber(deliveries, id, &subscriber);
    struct lane *lane = rc == 0 ? find_lane_of(deliveries, subscriber.subscription.endpoint) : NULL;
    if (lane != NULL) {
        add_wish(deliveries, id, lane, &wish);
    }
    return rc;
}

/* ---- all deliveries ---- */

/* Returns when the next timer is due. */
static uint64_t take_due(struct push_deliveries *deliveries, uint64_t now_ns)
{
    for (struct ordered_node *node; (node = ordered_first(&deliveries->timers)) != NULL;) {
        struct delivery *delivery = DELIVERY_OF(node, by_time);
        const uint64_t due_ns = load_u64_be(delivery->time_key);
        if (due_ns > now_ns) {
            return due_ns;
        }
        ordered_remove(&deliveries->timers, node);
        go_on(delivery);
    }
    return UINT64_MAX;
}

/* Returns when the lane has more to do; UINT64_MAX: after a response or a new wish. */
static uint64_t serve_lane(struct push_deliveries *deliveries, struct lane *lane, uint64_t now_ns)
{
    for (uint64_t used_ns = 0; !fair_queue_is_empty(&lane->queue) &&
                               lane->requests < lane->requests_max &&
                               deliveries->requests < deliveries->requests_max;) {
        if (now_ns < lane->resume_ns || used_ns >= OUTBOUND_SLICE_NS) {
            return most(lane->resume_ns, now_ns);
        }
        used_ns += outbound_run_next(&lane->queue, attempt_or_defer);
    }
    return UINT64_MAX;
}

uint64_t push_deliveries_serve(struct push_deliveries *deliveries, uint64_t now_ns)
{
    uint64_t due_ns = UINT64_MAX;
    (void)take_due(deliveries, now_ns);
    for (struct list *link = deliveries->lanes.next; link != &deliveries->lanes;) {
        struct lane *lane = LIST_ENTRY(link, struct lane, link);
        link = link->next;
        due_ns = least(due_ns, serve_lane(deliveries, lane, now_ns));
        if (lane->delivery_count == 0 && deliveries->lane_count > IDLE_LANES_MAX) {
            remove_lane(deliveries, lane);
        }
    }
    /* The lanes take turns at being first. */
    struct list *first = list_pop_front(&deliveries->lanes);
    if (first != NULL) {
        list_push_back(&deliveries->lanes, first);
    }
    return least(due_ns, take_due(deliveries, now_ns));
}

void push_deliveries_wait(struct push_deliveries *deliveries, uint64_t timeout_ns)
{
    poster_run(deliveries->poster, timeout_ns);
}

void push_deliveries_reconfigure(struct push_deliveries *deliveries)
{
    LIST_FOR_EACH (link, &deliveries->lanes) {
        struct lane *lane = LIST_ENTRY(link, struct lane, link);
        lane->token.renew_ms = 0;
        lane->pause_ns = lane->resume_ns = 0;
    }
}

/* The deliveries of one subscription follow each other. */
static void add_waiter(struct buf *waiters, const struct delivery *delivery, uint64_t since_ms)
{
    struct push_waiter waiter = {.since_ms = since_ms};
    memcpy(waiter.route.endpoint, delivery->key.id.endpoint, sizeof(waiter.route.endpoint));
    memcpy(waiter.route.service, delivery->lane->key, sizeof(waiter.route.service));
    struct push_waiter *last =
        waiters->size > 0 ? (void *)(waiters->data + waiters->size - sizeof(waiter)) : NULL;
    if (last != NULL && memcmp(&last->route, &waiter.route, sizeof(waiter.route)) == 0) {
        last->since_ms = least(last->since_ms, since_ms);
    } else {
        buf_append(waiters, &waiter, sizeof(waiter));
    }
}

uint64_t push_deliveries_position(struct push_deliveries *deliveries, uint64_t position_ms,
                                  struct buf *backlog)
{
    SCOPED(buf) waiters = {};
    uint64_t waiting = 0;
    for (struct ordered_node *node = ordered_first(&deliveries->all); node != NULL;
         node = ordered_next(node)) {
        const struct delivery *delivery = DELIVERY_OF(node, by_key);
        const struct push_wish *wish =
            delivery->posted.since_ms != 0 ? &delivery->posted : &delivery->waiting;
        waiting += wish->since_ms != 0;
        if (wish->since_ms != 0 && wish->life != 0) {
            add_waiter(&waiters, delivery, wish->since_ms);
        }
    }
    atomic_store(&deliveries->term->counts.waiting, waiting);
    position_ms = push_backlog_make((void *)waiters.data, waiters.size / sizeof(struct push_waiter),
                                    position_ms, backlog);
    backlog->failed |= buf_failed(&waiters);
    return position_ms;
}

struct bytes push_deliveries_report(struct push_deliveries *deliveries)
{
    struct buf *ended = &deliveries->ended;
    const size_t left = ended->size - deliveries->reported_size;
    if (left > 0 && !buf_failed(ended)) {
        memmove(ended->data, ended->data + deliveries->reported_size, left);
        buf_cut(ended, left);
    } else {
        buf_finish(ended);
    }
    deliveries->reported_size = least(ended->size, PUSH_ENDED_MAX * sizeof(struct push_id));
    return (struct bytes){ended->data, deliveries->reported_size};
}

void push_deliveries_repeat_report(struct push_deliveries *deliveries)
{
    deliveries->reported_size = 0;
}

int push_deliveries_create(struct push_term *term, struct mailbox *bell,
                           struct push_deliveries **out)
{
    struct push_deliveries *deliveries = calloc(1, sizeof(*deliveries));
    if (deliveries == NULL) {
        return ERR_NOMEM;
    }
    deliveries->term = term;
    deliveries->requests_max = outbound_connections_max(REQUESTS_MAX);
    list_init(&deliveries->lanes);
    int rc = poster_create(mailbox_fd(bell), deliveries->requests_max, &deliveries->poster);
    if (rc != 0) {
        free(deliveries);
        return rc;
    }
    *out = deliveries;
    return 0;
}

void push_deliveries_destroy(struct push_deliveries *deliveries)
{
    for (struct ordered_node *node; (node = ordered_first(&deliveries->all)) != NULL;) {
        struct delivery *delivery = DELIVERY_OF(node, by_key);
        if (delivery->post != NULL) {
            poster_cancel(deliveries->poster, delivery->post);
        }
        remove_delivery(delivery);
    }
    for (struct list *link = deliveries->lanes.next; link != &deliveries->lanes;) {
        struct lane *lane = LIST_ENTRY(link, struct lane, link);
        link = link->next;
        remove_lane(deliveries, lane);
    }
    poster_destroy(deliveries->poster);
    atomic_store(&deliveries->term->counts.waiting, 0);
    buf_finish(&deliveries->ended);
    buf_finish(&deliveries->record);
    free(deliveries);
}
