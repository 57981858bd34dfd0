/* Moves pages from the readers' threads to one connection. */
#include "feed.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/memory.h"
#include "presence_feed.h"

#include <stdio.h>
#include <stdlib.h>

#define SOURCE_BYTES 1024 /* memory of one subscription, here and in dispatch */
/* Charge for a page while it is read: the page and its encoding. */
#define PAGE_BYTES_RESERVED (3u << 20)
#define RETRY_NS (100 * NS_PER_MS)

enum feed_news {
    FEED_OPENED = 1,
    FEED_PAGE = 2,
    FEED_IDLE = 4,     /* there was no page: another source may ask */
    FEED_PARKED = 8,   /* another source has the page */
    FEED_STARVED = 16, /* there was no memory */
    FEED_ENDED = 32,
    FEED_CLOSED = 64,
};

static size_t bytes_of_page(const struct feed_source *source, struct message_page *page)
{
    return 2 * dispatch_page_encoded(page, source->format).size;
}

/* ---- on the reader's thread ---- */

/* If there is news already, the task is on its way, and may free the source at any moment. */
static void tell(struct feed_source *source, unsigned news)
{
    if (atomic_fetch_or(&source->news, news) == 0) {
        net_post(source->feed->session->loop, &source->task);
    }
}

static void stop_reading(struct feed_source *source)
{
    source->is_reading = false;
    budget_give(source->feed->session->host->memory, PAGE_BYTES_RESERVED);
}

static void on_ended(void *context, const struct dispatch_status *status)
{
    struct feed_source *source = context;
    if (source->is_reading) {
        stop_reading(source);
        atomic_store(&source->feed->has_page, false);
    }
    source->status = NEW(*source->status);
    *source->status = *status;
    tell(source, FEED_ENDED);
}

static void on_opened(void *context, const struct dispatch_status *status, uint64_t last_sequence,
                      const char *cluster_id)
{
    struct feed_source *source = context;
    if (status->code != DISPATCH_OK) {
        on_ended(source, status);
        return;
    }
    source->last_sequence = last_sequence;
    snprintf(source->cluster_id, sizeof(source->cluster_id), "%s", cluster_id);
    tell(source, FEED_OPENED);
}

/* Pages from the reserve are small, so that the kernel takes them whole, unless one message is too
 * large for it. A client that has just stopped reading then holds none of the reserve. */
static bool take_page_memory(struct feed_source *source, bool *is_from_reserve)
{
    struct budget *memory = source->feed->session->host->memory;
    const bool is_drained = atomic_exchange(&source->feed->is_drained, false);
    if (budget_take_for(memory, source->owner, BUDGET_BULK, PAGE_BYTES_RESERVED)) {
        return true;
    }
    *is_from_reserve = true;
    return is_drained &&
           budget_take_for(memory, source->owner, BUDGET_PREFERRED, PAGE_BYTES_RESERVED);
}

static bool may_read(void *context, bool *wants_small_page)
{
    struct feed_source *source = context;
    struct feed *feed = source->feed;
    if (atomic_exchange(&feed->has_page, true)) {
        tell(source, FEED_PARKED);
        return false;
    }
    if (!take_page_memory(source, wants_small_page)) {
        atomic_store(&feed->has_page, false);
        tell(source, FEED_STARVED);
        return false;
    }
    source->is_reading = true;
    return true;
}

/* Charges the actual size of the page and its encoding. */
static void on_page(void *context, struct message_page *page)
{
    struct feed_source *source = context;
    source->arrived = dispatch_page_ref(page);
    budget_charge(source->feed->session->host->memory, &source->arrived_claim, source->owner,
                  bytes_of_page(source, page));
    stop_reading(source);
    tell(source, FEED_PAGE);
}

static void on_idle(void *context)
{
    struct feed_source *source = context;
    stop_reading(source);
    atomic_store(&source->feed->has_page, false);
    tell(source, FEED_IDLE);
}

static void on_closed(void *context)
{
    tell(context, FEED_CLOSED);
}

/* ---- presence ---- */

static size_t presence_backlog(void *context)
{
    const struct feed *feed = ((const struct feed_source *)context)->feed;
    const size_t unsent = net_unsent(feed->net);
    const size_t page_bytes = feed->page != NULL ? feed->page_bytes : 0;
    return unsent > page_bytes ? unsent - page_bytes : 0;
}

static void on_notice(void *context, struct presence_notice *notice)
{
    struct feed_source *source = context;
    source->feed->events->notice(source, notice);
}

static void on_presence_failed(void *context, const struct dispatch_status *status)
{
    struct feed_source *source = context;
    source->feed->events->ended(source, status);
}

static const struct presence_feed_events presence_events = {
    .backlog = presence_backlog, .notice = on_notice, .failed = on_presence_failed};

static void create_presence(struct feed_source *source, const ProtobufCMessage *request)
{
    struct feed *feed = source->feed;
    const struct presence_feed_options options = {
        .dispatch = feed->session->host->dispatch,
        .loop = feed->session->loop,
        .caller = &feed->session->caller,
        .connection = feed->connection,
        .waiting = &feed->waiting,
        .events = &presence_events,
        .context = source,
    };
    source->presence = presence_feed_create(request, &options);
}

static void destroy_presence(struct feed_source *source)
{
    presence_feed_destroy(source->presence);
    source->presence = NULL;
}

/* ---- the feed's one page ---- */

/* Lets the sources that wait ask, one after the other, until one has the page. */
static void ask(struct feed *feed)
{
    struct list *link;
    while (!atomic_load(&feed->has_page) && (link = list_pop_front(&feed->parked)) != NULL) {
        if (dispatch_subscription_next(
                LIST_ENTRY(link, struct feed_source, parked_link)->subscription)) {
            return;
        }
    }
}

static void on_retry(struct net_timer *timer)
{
    struct feed *feed = CONTAINER_OF(timer, struct feed, retry);
    atomic_store(&feed->is_drained, !list_is_empty(&feed->parked) && net_is_drained(feed->net));
    ask(feed);
}

static void park(struct feed_source *source)
{
    if (!source->is_removed && list_is_empty(&source->parked_link)) {
        list_push_back(&source->feed->parked, &source->parked_link);
    }
}

/* An end is told only after the last page was sent. */
static void tell_end(struct feed_source *source)
{
    struct feed *feed = source->feed;
    if (!source->is_ended || source->is_removed || feed->current == source ||
        (source->is_open && !source->is_started)) {
        return;
    }
    source->is_ended = false;
    feed->events->ended(source, source->status);
}

void feed_start(struct feed_source *source)
{
    source->is_started = true;
    park(source);
    tell_end(source);
    ask(source->feed);
    presence_feed_start(source->presence);
}

void feed_charge(struct feed *feed, size_t bytes)
{
    if (bytes > feed->page_claim.bytes) {
        budget_charge(feed->session->host->memory, &feed->page_claim, feed->page_claim.owner,
                      bytes);
    }
}

void feed_next(struct feed *feed)
{
    struct feed_source *source = feed->current;
    presence_feeds_resume(&feed->waiting);
    if (feed->page == NULL) {
        return;
    }
    dispatch_page_unref(feed->page);
    budget_release(feed->session->host->memory, &feed->page_claim);
    feed->page = NULL;
    feed->current = NULL;
    atomic_store(&feed->has_page, false);
    if (source != NULL) {
        park(source);
        tell_end(source);
    }
    ask(feed);
}

static void take_page(struct feed_source *source)
{
    struct feed *feed = source->feed;
    CHECK(feed->page == NULL);
    feed->page = source->arrived;
    feed->page_claim = source->arrived_claim;
    source->arrived_claim = (struct budget_claim){0};
    if (source->is_removed) {
        feed_next(feed);
        return;
    }
    const struct bytes encoded = dispatch_page_encoded(feed->page, source->format);
    feed->current = source;
    feed->page_bytes = encoded.size;
    feed->events->page(source, encoded, dispatch_page_count(feed->page, source->format));
}

static void forget(struct feed_source *source)
{
    struct feed *feed = source->feed;
    struct client_session *session = feed->session;
    if (--feed->source_count == 0) {
        net_timer_set(&feed->retry, NET_NEVER);
    }
    free(source->status);
    budget_give(session->host->memory, SOURCE_BYTES);
    feed->events->closed(source);
    client_session_unref(session);
}

static void run_news(struct net_task *task)
{
    struct feed_source *source = CONTAINER_OF(task, struct feed_source, task);
    struct feed *feed = source->feed;
    unsigned news = atomic_exchange(&source->news, 0);
    if ((news & FEED_OPENED) != 0 && !source->is_removed) {
        source->is_open = true;
        feed->events->opened(source);
    }
    if ((news & FEED_PAGE) != 0) {
        take_page(source);
    }
    if ((news & (FEED_PARKED | FEED_STARVED)) != 0) {
        park(source);
    }
    if ((news & FEED_ENDED) != 0) {
        source->is_ended = true;
        destroy_presence(source); /* at once: a slow client hears of the end much later */
    }
    tell_end(source);
    if ((news & FEED_STARVED) == 0) {
        ask(feed);
    } else if (feed->retry.due_ns == NET_NEVER) {
        net_timer_set(&feed->retry, net_now_ns(feed->session->loop) + RETRY_NS);
    }
    if ((news & FEED_CLOSED) != 0) {
        forget(source);
    }
}

/* ---- begin and end ---- */

void feed_init(struct feed *feed, struct client_session *session, const struct net_connection *net,
               const struct feed_events *events)
{
    *feed = (struct feed){.session = session, .net = net, .events = events};
    list_init(&feed->sources);
    list_init(&feed->parked);
    list_init(&feed->waiting);
    net_timer_init(&feed->retry, session->loop, on_retry);
}

int feed_add(struct feed *feed, struct feed_source *source, ProtobufCMessage *request,
             enum dispatch_page_format format)
{
    struct client_session *session = feed->session;
    if (!budget_take(session->host->memory, SOURCE_BYTES)) {
        protobuf_c_message_free_unpacked(request, NULL);
        return ERR_NOMEM;
    }
    const struct dispatch_subscription_events events = {
        .opened = on_opened,
        .page = on_page,
        .idle = on_idle,
        .may_read = may_read,
        .ended = on_ended,
        .closed = on_closed,
        .context = source,
        .format = format,
        .is_personal = source->is_personal,
    };
    source->feed = feed;
    source->owner = client_owner(session);
    source->format = format;
    source->task.run = run_news;
    list_init(&source->parked_link);
    if (presence_feed_is_wanted(request)) {
        create_presence(source, request);
    }
    if (dispatch_subscribe(session->host->dispatch, &session->caller, request, UINT64_MAX, &events,
                           &source->subscription) != 0) {
        destroy_presence(source);
        budget_give(session->host->memory, SOURCE_BYTES);
        return ERR_NOMEM;
    }
    list_push_back(&feed->sources, &source->link);
    feed->source_count++;
    client_session_ref(session);
    return 0;
}

void feed_remove(struct feed_source *source)
{
    if (source->is_removed) {
        return;
    }
    source->is_removed = true;
    destroy_presence(source);
    list_remove(&source->link);
    list_remove(&source->parked_link);
    if (source->feed->current == source) {
        source->feed->current = NULL;
    }
    dispatch_subscription_close(source->subscription);
}

void feed_close(struct feed *feed)
{
    while (!list_is_empty(&feed->sources)) {
        feed_remove(LIST_ENTRY(feed->sources.next, struct feed_source, link));
    }
    feed_next(feed);
}
