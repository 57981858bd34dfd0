/* The subscriptions of one connection or stream: a cursor for each channel, and one page at a time
 * for all of them, which is read only after the client has taken the previous one. So a slow client
 * holds one page, and delays nobody.
 *
 * All functions and the owner's callbacks run on the session's loop. */
#ifndef RAFTOGRAM_COMMON_FEED_H
#define RAFTOGRAM_COMMON_FEED_H

#include "common/session.h"

struct feed;
struct presence_feed;
struct presence_notice;

/* One channel of a feed. Embedded in the owner's object, and zeroed. */
struct feed_source {
    struct list link;        /* in feed.sources, until it is removed */
    struct list parked_link; /* in feed.parked */
    struct feed *feed;
    struct dispatch_subscription *subscription;
    enum dispatch_page_format format;
    uint32_t owner;   /* who is charged for its pages */
    bool is_personal; /* the owner's, before feed_add(): see dispatch_subscription_events */
    /* Written by the reader's thread, which then posts `task`. */
    struct net_task task;
    atomic_uint news;
    bool is_reading;
    struct message_page *arrived;
    struct budget_claim arrived_claim;
    struct dispatch_status *status; /* why it ended */
    uint64_t last_sequence;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    /* The loop's. */
    struct presence_feed *presence; /* NULL: the request has no `presence`, or it has ended */
    bool is_open;
    bool is_started;
    bool is_ended;
    bool is_removed;
};

struct feed_events {
    /* The cursor is in place, with last_sequence and cluster_id. Pages follow feed_start(). */
    void (*opened)(struct feed_source *source);
    /* A page is to be sent. It stays valid until feed_next() or feed_close(). */
    void (*page)(struct feed_source *source, struct bytes encoded, size_t message_count);
    /* A notice is to be sent, also while a page is. Only for a request with `presence`. */
    void (*notice)(struct feed_source *source, struct presence_notice *notice);
    /* It was refused (is_open is false), its notices have failed, or it has ended after its last
     * page. The owner removes it, at once or later. */
    void (*ended)(struct feed_source *source, const struct dispatch_status *status);
    /* The last callback of a source, never inside a function of this header. The source may be
     * freed, and if source_count is 0, the feed. */
    void (*closed)(struct feed_source *source);
};

struct feed {
    struct client_session *session;
    const struct net_connection *net; /* valid while there are sources */
    const struct feed_events *events;
    const void *connection; /* optional, as in dispatch_call: its own signals are not delivered */
    struct list waiting;    /* for presence_feeds_resume() */
    struct list sources;
    size_t source_count;       /* of sources before their `closed` */
    struct list parked;        /* sources that wait to ask for a page */
    struct net_timer retry;    /* after there was no memory for a page */
    atomic_bool is_drained;    /* at that retry, the client had received everything */
    atomic_bool has_page;      /* a page is being read, is on its way, or is being sent */
    struct message_page *page; /* is being sent; NULL: none */
    size_t page_bytes;         /* of its encoding */
    struct budget_claim page_claim;
    struct feed_source *current; /* whose page it is; NULL: it was removed */
};

void feed_init(struct feed *feed, struct client_session *session, const struct net_connection *net,
               const struct feed_events *events);
/* Subscribes as the session's caller. Takes ownership of `request`, as dispatch_subscribe()
 * does. Errors: ERR_NOMEM (no callback runs). */
int feed_add(struct feed *feed, struct feed_source *source, ProtobufCMessage *request,
             enum dispatch_page_format format);
void feed_start(struct feed_source *source);
/* Only `closed` follows. Accepts a source that is removed. */
void feed_remove(struct feed_source *source);
/* Raises the charge for the page to `bytes`, for an owner that keeps a larger form of it. */
void feed_charge(struct feed *feed, size_t bytes);
/* The client has taken the page, if there is one: the next one may be read. */
void feed_next(struct feed *feed);
/* Removes all sources and frees the page. May be repeated. */
void feed_close(struct feed *feed);

#endif
