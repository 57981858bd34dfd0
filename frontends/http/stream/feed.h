/* The subscriptions of one streamed answer: a cursor for each channel, and one page at a time for
 * all of them, which is read only after the client has taken the previous one. So a slow client
 * holds one page, and delays nobody.
 *
 * All functions run on the service thread, and so do the owner's callbacks. */
#ifndef RAFTOGRAM_HTTP_FEED_H
#define RAFTOGRAM_HTTP_FEED_H

#include "../http_internal.h"

#define FEED_SOURCES_MAX 32

struct feed;

/* One channel of a feed. */
struct feed_source {
    struct feed *feed;
    struct dispatch_subscription *subscription;
    atomic_uint news;          /* of enum feed_news: what the reader's thread has to say */
    bool is_reading;           /* the feed's page is being read for it; reader's thread only */
    struct message_page *page; /* has arrived */
    size_t page_bytes;         /* taken from the budget for it */
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1]; /* once it is opened */
    struct dispatch_status status;             /* once it has ended */
    struct task closed_task;
    /* Service thread. */
    bool is_parked; /* waits to ask for a page */
    bool is_ended;
};

struct feed_events {
    /* The cursor of a channel is in place. */
    void (*opened)(struct feed *feed, struct feed_source *source);
    /* The page of `feed->current` is to be sent; feed_take_next() lets the next one come. */
    void (*page)(struct feed *feed);
    /* A channel was refused, or its subscription has ended by itself: source->status. No page is
     * held. The owner closes the feed. */
    void (*ended)(struct feed *feed, struct feed_source *source);
    /* The last callback, after feed_close(), never inside it. The feed's memory may be freed. */
    void (*closed)(struct feed *feed);
};

struct feed {
    struct list link; /* in http_frontend.feeds */
    struct http_frontend *frontend;
    const struct feed_events *events;
    const struct responder *responder; /* its owner's, who sets it after feed_open() */
    enum dispatch_page_format format;
    struct task news_task;
    struct feed_source *sources;
    size_t source_count;
    size_t open_count; /* sources that are not closed */
    size_t next;       /* the source that is asked first */
    bool is_closing;

    atomic_bool has_page;        /* a page is being read, waits, or is being sent */
    struct feed_source *current; /* its page is to be sent; NULL: there is none */
    uint64_t current_since_ns;
};

/* Opens a subscription for each of `count` requests (Raftogram__V1__SubscribeRequest), which it
 * takes, also on error. Errors: ERR_NOMEM (no callback runs). */
int feed_open(struct feed *feed, struct http_frontend *frontend, const struct feed_events *events,
              const struct dispatch_caller *caller, ProtobufCMessage **requests, size_t count,
              enum dispatch_page_format format);
/* Frees the present page, if any, and asks for the next one. */
void feed_take_next(struct feed *feed);
void feed_close(struct feed *feed);

/* Has all feeds ask again for pages that there was no memory for. */
void feed_ask_all(struct http_frontend *frontend);
/* The socket takes bytes again. */
void feed_note_progress(struct feed *feed);
/* Hangs up on the clients that have taken nothing of their page for a while. */
void feed_end_stalled(struct http_frontend *frontend, uint64_t now_ns);

#endif
