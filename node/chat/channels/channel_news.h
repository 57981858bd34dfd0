/* Which channels have changed, in five lists: the *news* for the thread that serves WatchChannels,
 * the *changes* for the search index, the *arrivals* for Web Push, the *activity* for Socket
 * Mode, and the *traffic* for global hooks. Nothing is recorded while nobody wants it. */
#ifndef RAFTOGRAM_CHAT_CHANNEL_NEWS_H
#define RAFTOGRAM_CHAT_CHANNEL_NEWS_H

#include "chat/accounts/account.h"

#include <stdatomic.h>

#define CHANNEL_NEWS_BYTES_MAX (8u << 20) /* between two takes; beyond it all are lost */

struct chat;

/* Why inboxes may have changed. */
enum channel_news_inbox {
    NEWS_INBOX = 1,        /* those of all who have joined, or that of the subject */
    NEWS_INBOX_THREAD = 2, /* those that read a crowded thread */
    NEWS_INBOX_LOSS = 3,   /* those that have unread items */
};

/* A subject is the key of a member, or the start of a struct reader_key. */
struct channel_news_item {
    struct bytes stored_id;
    const uint8_t *subject;  /* the key of the one subject whom it concerns; NULL: all readers */
    bool may_be_gone;        /* the channel was deleted, or the subject has left it */
    bool is_topic;           /* its topic was set; an ordinary item follows or precedes */
    bool is_minor;           /* it changes no badge: a reaction, a thread-only reply, a join */
    bool is_own_rest;        /* it has no channel: see SPREAD_OWN_REST in command_spread.h */
    uint8_t inbox;           /* enum channel_news_inbox: the item is about inboxes alone */
    uint64_t first_sequence; /* of an arrival: the first message since the last take */
};

/* Log indexes that go with the news. */
struct channel_news_marks {
    uint64_t applied; /* the news up to this entry have been taken */
    uint64_t rest;    /* the last command with SPREAD_REST or more (command_spread.h) */
    uint64_t unknown; /* the last one with SPREAD_UNKNOWN */
};

/* Has the news recorded from the next batch on, for good. Any thread. */
void chat_record_news(struct chat *chat);
/* Moves the published news to `out`, which must be empty. False: some were lost, because there were
 * too many or a snapshot has replaced the store. */
bool chat_take_news(struct chat *chat, struct buf *out, struct channel_news_marks *marks);
/* The same for the changes, which have no items about single subjects. */
void chat_record_changes(struct chat *chat, bool is_wanted);
bool chat_take_changes(struct chat *chat, struct buf *out);
/* The same for the arrivals. One with a subject is a TestPush: its id is the account's, and its
 * subject the endpoint of a struct push_id. */
void chat_record_arrivals(struct chat *chat, bool is_wanted);
bool chat_take_arrivals(struct chat *chat, struct buf *out);
/* The same for the activity: arrivals without subjects. */
void chat_record_activity(struct chat *chat, bool is_wanted);
bool chat_take_activity(struct chat *chat, struct buf *out);
/* The same for the traffic, which is like the activity. A new item wakes HUB_TRAFFIC. */
void chat_record_traffic(struct chat *chat, bool is_wanted);
bool chat_take_traffic(struct chat *chat, struct buf *out);
/* Takes the next item from the front. Returns false at the end. */
bool channel_news_next(struct bytes *news, struct channel_news_item *out);

/* ---- inside the chat, under its lock ---- */

struct channel_news {
    atomic_size_t watchers;
    struct buf items;
    size_t published_bytes; /* the rest is of the open batch */
    uint64_t round;         /* grows with each take */
    bool is_lost;
    struct channel_news_marks marks; /* only of the news; without `applied` */
};

static inline bool channel_news_is_wanted(const struct channel_news *news)
{
    return atomic_load_explicit(&news->watchers, memory_order_relaxed) > 0;
}

/* Does nothing unless it is wanted. */
void channel_news_add(struct channel_news *news, struct channel_news_item item);

#endif
