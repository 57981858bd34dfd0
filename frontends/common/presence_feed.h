/* What a subscription with `presence` gets besides messages, for every protocol: who comes and
 * goes, signals, and read marks.
 *
 * When a client falls behind, its read marks wait and are merged, and its signals are dropped. A
 * change of presence ends its subscription, since the client would keep users who have left.
 *
 * All functions and callbacks run on the owner's loop. */
#ifndef RAFTOGRAM_COMMON_PRESENCE_FEED_H
#define RAFTOGRAM_COMMON_PRESENCE_FEED_H

#include "net/net.h"
#include "services/presence/presence.h"

#define PRESENCE_FEED_BACKLOG_BYTES_MAX (256u << 10)
#define PRESENCE_FEED_READS_BACKLOG_BYTES_MAX (16u << 10)

struct presence_feed;

struct presence_feed_events {
    /* Returns the bytes that the client has yet to take, without a page of messages. */
    size_t (*backlog)(void *context);
    /* Sends a notice, which is valid during the call. */
    void (*notice)(void *context, struct presence_notice *notice);
    /* The owner must end the subscription. No callback follows. */
    void (*failed)(void *context, const struct dispatch_status *status);
};

struct presence_feed_options {
    struct dispatch *dispatch;
    struct net_loop *loop;
    const struct dispatch_caller *caller; /* valid until presence_feed_start() */
    const void *connection;               /* as in dispatch_presence_events */
    struct list *waiting;                 /* the owner's, for presence_feeds_resume() */
    const struct presence_feed_events *events;
    void *context;
};

/* True for a SubscribeRequest with `presence`. */
bool presence_feed_is_wanted(const ProtobufCMessage *request);
/* For such a request. dispatch_subscribe() checks its fields and the caller's permission. */
struct presence_feed *presence_feed_create(const ProtobufCMessage *request,
                                           const struct presence_feed_options *options);
/* Shows the user, and begins the notices. Only after dispatch has opened the subscription. It may
 * call `failed`. Accepts NULL. */
void presence_feed_start(struct presence_feed *feed);
/* No callback runs after it. Accepts NULL. */
void presence_feed_destroy(struct presence_feed *feed);
/* The client has taken its backlog, so the read marks that waited for that may follow. */
void presence_feeds_resume(struct list *waiting);

#endif
