/* Moves notices from the threads of the presence service to a subscriber's loop. */
#include "presence_feed.h"

#include "base/memory.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr size_t ID_BYTES_MAX = 256; /* dispatch refuses a subscription with a longer one */

struct presence_feed {
    struct presence_feed_options options;
    struct dispatch_presence *presence; /* NULL: it has not started, or has stopped */
    atomic_uint references;             /* the owner's, and one for each posted task */
    struct net_task reads;
    atomic_bool is_reads_posted;
    struct list waiting_link;
    char channel_id[ID_BYTES_MAX + 1];
    char user_id[ID_BYTES_MAX + 1];
};

struct delivery {
    struct net_task task;
    struct presence_feed *feed;
    struct presence_notice *notice;
};

static void unref(struct presence_feed *feed)
{
    if (--feed->references == 0) {
        free(feed);
    }
}

static void stop(struct presence_feed *feed)
{
    dispatch_presence_close(feed->presence);
    feed->presence = NULL;
    list_remove(&feed->waiting_link);
}

static void fail(struct presence_feed *feed, const char *message)
{
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED", "%s", message);
    stop(feed);
    feed->options.events->failed(feed->options.context, &status);
}

/* ---- presence and signals ---- */

static void deliver(struct presence_feed *feed, struct presence_notice *notice)
{
    const struct presence_feed_options *options = &feed->options;
    if (options->events->backlog(options->context) <= PRESENCE_FEED_BACKLOG_BYTES_MAX) {
        options->events->notice(options->context, notice);
    } else if (strcmp(dispatch_notice_method(notice), "presence") == 0) {
        fail(feed, "notices are not read: subscribe again");
    }
}

static void run_delivery(struct net_task *task)
{
    struct delivery *delivery = CONTAINER_OF(task, struct delivery, task);
    if (delivery->feed->presence != NULL) {
        deliver(delivery->feed, delivery->notice);
    }
    unref(delivery->feed);
    dispatch_notice_unref(delivery->notice);
    free(delivery);
}

/* Any thread. */
static void on_notice(void *context, struct presence_notice *notice)
{
    struct presence_feed *feed = context;
    struct delivery *delivery = NEW(struct delivery);
    delivery->task.run = run_delivery;
    delivery->feed = feed;
    delivery->notice = dispatch_notice_ref(notice);
    feed->references++;
    net_post(feed->options.loop, &delivery->task);
}

/* ---- read marks ---- */

static void deliver_reads(struct presence_feed *feed)
{
    const struct presence_feed_options *options = &feed->options;
    struct presence_notice *notice = NULL;
    list_remove(&feed->waiting_link);
    if (options->events->backlog(options->context) > PRESENCE_FEED_READS_BACKLOG_BYTES_MAX) {
        list_push_back(options->waiting, &feed->waiting_link);
    } else if (dispatch_presence_take_reads(feed->presence, &notice) != 0) {
        fail(feed, "this node has no memory left for read marks: subscribe again");
    } else if (notice != NULL) {
        options->events->notice(options->context, notice);
        dispatch_notice_unref(notice);
    }
}

static void run_reads(struct net_task *task)
{
    struct presence_feed *feed = CONTAINER_OF(task, struct presence_feed, reads);
    atomic_store(&feed->is_reads_posted, false);
    if (feed->presence != NULL) {
        deliver_reads(feed);
    }
    unref(feed);
}

/* Any thread. */
static void on_reads(void *context)
{
    struct presence_feed *feed = context;
    if (!atomic_exchange(&feed->is_reads_posted, true)) {
        feed->references++;
        net_post(feed->options.loop, &feed->reads);
    }
}

void presence_feeds_resume(struct list *waiting)
{
    for (struct list *link; (link = list_pop_front(waiting)) != NULL;) {
        on_reads(LIST_ENTRY(link, struct presence_feed, waiting_link));
    }
}

/* ---- begin and end ---- */

bool presence_feed_is_wanted(const ProtobufCMessage *request)
{
    const Raftogram__V1__SubscribeRequest *subscribe = (const void *)request;
    return request->descriptor == &raftogram__v1__subscribe_request__descriptor &&
           subscribe->presence;
}

struct presence_feed *presence_feed_create(const ProtobufCMessage *request,
                                           const struct presence_feed_options *options)
{
    const Raftogram__V1__SubscribeRequest *query = (const void *)request;
    struct presence_feed *feed = NEW(struct presence_feed);
    feed->options = *options;
    feed->references = 1;
    feed->reads.run = run_reads;
    list_init(&feed->waiting_link);
    snprintf(feed->channel_id, sizeof(feed->channel_id), "%s", query->channel_id);
    snprintf(feed->user_id, sizeof(feed->user_id), "%s", query->user_id);
    return feed;
}

void presence_feed_start(struct presence_feed *feed)
{
    if (feed == NULL) {
        return;
    }
    const struct dispatch_presence_events events = {.notice = on_notice,
                                                    .reads = on_reads,
                                                    .context = feed,
                                                    .connection = feed->options.connection};
    if (dispatch_presence_open(feed->options.dispatch, feed->options.caller, feed->channel_id,
                               feed->user_id, &events, &feed->presence) != 0) {
        fail(feed, "too many users are present on this node");
    }
}

void presence_feed_destroy(struct presence_feed *feed)
{
    if (feed != NULL) {
        stop(feed);
        unref(feed);
    }
}
