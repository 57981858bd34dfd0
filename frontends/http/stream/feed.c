/* Moves pages from the readers' threads to one streamed answer. */
#include "feed.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/errors.h"

#include <stdlib.h>

#define SOURCE_BYTES 4096 /* memory of one subscription, here and in dispatch */
/* Charge for a page while it is read: the page and its encoding. */
#define PAGE_BYTES_RESERVED (3u << 20)
#define STALL_NS (10 * NS_PER_S)

enum feed_news {
    FEED_OPENED = 1,
    FEED_PAGE = 2,
    FEED_IDLE = 4,     /* there was no page: another source may ask */
    FEED_PARKED = 8,   /* another source has the page */
    FEED_STARVED = 16, /* there was no memory; feed_ask_all() follows */
    FEED_ENDED = 32,
};

/* ---- on the reader's thread ---- */

static void tell(struct feed_source *source, unsigned news)
{
    atomic_fetch_or(&source->news, news);
    frontend_post_task(source->feed->frontend, &source->feed->news_task);
}

static void on_opened(void *context, const struct dispatch_status *status, uint64_t last_sequence,
                      const char *cluster_id)
{
    struct feed_source *source = context;
    (void)last_sequence;
    source->status = *status;
    lws_strncpy(source->cluster_id, cluster_id, sizeof(source->cluster_id));
    tell(source, status->code == DISPATCH_OK ? FEED_OPENED : FEED_ENDED);
}

static bool may_read(void *context)
{
    struct feed_source *source = context;
    struct feed *feed = source->feed;
    if (atomic_exchange(&feed->has_page, true)) {
        tell(source, FEED_PARKED);
        return false;
    }
    if (!memory_take_page(feed->frontend, PAGE_BYTES_RESERVED)) {
        atomic_store(&feed->has_page, false);
        memory_note_want(feed->frontend);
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
    struct feed *feed = source->feed;
    source->is_reading = false;
    source->page = dispatch_page_ref(page);
    source->page_bytes = 2 * dispatch_page_encoded(page, feed->format).size;
    memory_take_over(feed->frontend, source->page_bytes);
    memory_give(feed->frontend, PAGE_BYTES_RESERVED);
    tell(source, FEED_PAGE);
}

static void stop_reading(struct feed_source *source)
{
    source->is_reading = false;
    memory_give(source->feed->frontend, PAGE_BYTES_RESERVED);
    atomic_store(&source->feed->has_page, false);
}

static void on_idle(void *context)
{
    stop_reading(context);
    tell(context, FEED_IDLE);
}

static void on_ended(void *context, const struct dispatch_status *status)
{
    struct feed_source *source = context;
    if (source->is_reading) {
        stop_reading(source);
    }
    source->status = *status;
    tell(source, FEED_ENDED);
}

static void on_closed(void *context)
{
    struct feed_source *source = context;
    frontend_post_task(source->feed->frontend, &source->closed_task);
}

/* ---- the feed's one page ---- */

/* Lets the sources that wait ask, one after the other, until one has the page. */
static void ask(struct feed *feed)
{
    for (size_t i = 0; i < feed->source_count; i++) {
        struct feed_source *source = &feed->sources[(feed->next + i) % feed->source_count];
        if (feed->is_closing || atomic_load(&feed->has_page)) {
            return;
        }
        if (source->is_parked) {
            source->is_parked = false;
            if (dispatch_subscription_next(source->subscription)) {
                feed->next = (feed->next + i + 1) % feed->source_count;
                return;
            }
        }
    }
}

static void drop_page(struct feed_source *source)
{
    dispatch_page_unref(source->page);
    memory_give(source->feed->frontend, source->page_bytes);
    source->page = NULL;
    atomic_store(&source->feed->has_page, false);
}

/* An end is told only after the last page was sent. */
static void tell_end(struct feed *feed)
{
    for (size_t i = 0; i < feed->source_count && feed->current == NULL; i++) {
        if (feed->is_closing) {
            return;
        }
        if (feed->sources[i].is_ended) {
            feed->events->ended(feed, &feed->sources[i]);
        }
    }
}

void feed_take_next(struct feed *feed)
{
    struct feed_source *source = feed->current;
    feed->current = NULL;
    if (source != NULL) {
        drop_page(source);
        source->is_parked = true;
    }
    ask(feed);
    tell_end(feed);
}

static void take_page(struct feed *feed, struct feed_source *source)
{
    if (feed->is_closing) {
        drop_page(source);
        return;
    }
    CHECK(feed->current == NULL);
    feed->current = source;
    feed->current_since_ns = clock_monotonic_ns(clock_system());
    feed->events->page(feed);
}

static void run_news(struct task *task)
{
    struct feed *feed = CONTAINER_OF(task, struct feed, news_task);
    unsigned all = 0;
    for (size_t i = 0; i < feed->source_count; i++) {
        struct feed_source *source = &feed->sources[i];
        unsigned news = atomic_exchange(&source->news, 0);
        source->is_ended = source->is_ended || (news & FEED_ENDED) != 0;
        source->is_parked =
            source->is_parked || (news & (FEED_OPENED | FEED_PARKED | FEED_STARVED)) != 0;
        if ((news & FEED_OPENED) != 0 && !feed->is_closing) {
            feed->events->opened(feed, source);
        }
        if ((news & FEED_PAGE) != 0) {
            take_page(feed, source);
        }
        all |= news;
    }
    if ((all & ~(unsigned)FEED_STARVED) != 0) {
        ask(feed);
    }
    tell_end(feed);
}

/* ---- begin and end ---- */

static void run_closed(struct task *task)
{
    struct feed *feed = CONTAINER_OF(task, struct feed_source, closed_task)->feed;
    if (--feed->open_count == 0) {
        list_remove(&feed->link);
        memory_give(feed->frontend, feed->source_count * SOURCE_BYTES);
        free(feed->sources);
        feed->events->closed(feed);
    }
}

static void subscribe(struct feed_source *source, const struct dispatch_caller *caller,
                      ProtobufCMessage *request)
{
    struct feed *feed = source->feed;
    const struct dispatch_subscription_events events = {
        .opened = on_opened,
        .page = on_page,
        .idle = on_idle,
        .may_read = may_read,
        .ended = on_ended,
        .closed = on_closed,
        .context = source,
        .format = feed->format,
    };
    source->closed_task.run = run_closed;
    feed->open_count++;
    if (dispatch_subscribe(feed->frontend->dispatch, caller, request, UINT64_MAX, &events,
                           &source->subscription) != 0) {
        source->subscription = NULL;
        dispatch_status_set(&source->status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "out of memory");
        tell(source, FEED_ENDED);
    }
}

int feed_open(struct feed *feed, struct http_frontend *frontend, const struct feed_events *events,
              const struct dispatch_caller *caller, ProtobufCMessage **requests, size_t count,
              enum dispatch_page_format format)
{
    bool has_room = memory_take(frontend, count * SOURCE_BYTES);
    struct feed_source *sources = has_room ? calloc(count, sizeof(*sources)) : NULL;
    if (sources == NULL) {
        memory_give(frontend, has_room ? count * SOURCE_BYTES : 0);
        for (size_t i = 0; i < count; i++) {
            protobuf_c_message_free_unpacked(requests[i], NULL);
        }
        return ERR_NOMEM;
    }
    *feed = (struct feed){.frontend = frontend,
                          .events = events,
                          .format = format,
                          .news_task = {.run = run_news},
                          .sources = sources,
                          .source_count = count};
    list_push_back(&frontend->feeds, &feed->link);
    frontend->stream_count++;
    for (size_t i = 0; i < count; i++) {
        sources[i].feed = feed;
    }
    for (size_t i = 0; i < count; i++) {
        subscribe(&sources[i], caller, requests[i]);
    }
    return 0;
}

void feed_close(struct feed *feed)
{
    if (feed->is_closing) {
        return;
    }
    feed->is_closing = true;
    feed->frontend->stream_count--;
    if (feed->current != NULL) {
        drop_page(feed->current);
        feed->current = NULL;
    }
    for (size_t i = 0; i < feed->source_count; i++) {
        struct feed_source *source = &feed->sources[i];
        if (source->subscription != NULL) {
            dispatch_subscription_close(source->subscription);
        } else {
            frontend_post_task(feed->frontend, &source->closed_task);
        }
    }
}

void feed_ask_all(struct http_frontend *frontend)
{
    LIST_FOR_EACH (link, &frontend->feeds) {
        ask(LIST_ENTRY(link, struct feed, link));
    }
}

void feed_note_progress(struct feed *feed)
{
    feed->current_since_ns = clock_monotonic_ns(clock_system());
}

void feed_end_stalled(struct http_frontend *frontend, uint64_t now_ns)
{
    LIST_FOR_EACH (link, &frontend->feeds) {
        const struct feed *feed = LIST_ENTRY(link, struct feed, link);
        bool is_stalled = feed->current != NULL && now_ns > feed->current_since_ns + STALL_NS;
        if (is_stalled && feed->responder->session != NULL) {
            lws_set_timeout(feed->responder->session->wsi, PENDING_TIMEOUT_USER_OK,
                            LWS_TO_KILL_ASYNC);
        }
    }
}
