/* The latest news (channel_news.h), for watchers that resume. It has each item once, with the log
 * index up to which it was last taken. All nodes apply the same log, so an index means the same on
 * each. Only on the watchers' thread. */
#ifndef RAFTOGRAM_DISPATCH_WATCH_JOURNAL_H
#define RAFTOGRAM_DISPATCH_WATCH_JOURNAL_H

#include "base/list.h"
#include "chat/channels/channel_news.h"
#include "chat/ordered.h"

#define WATCH_JOURNAL_ITEMS_MAX 16384 /* the oldest are forgotten */

struct watch_journal_entry {
    struct ordered_node by_item;
    struct list link;
    uint64_t index;
    struct channel_news_item item;
    uint8_t encoded[];
};

struct watch_journal {
    struct ordered by_item;
    struct list entries; /* the newest first */
    size_t count;
    bool is_started;
    uint64_t floor; /* it has every change after this entry, up to marks.applied */
    struct channel_news_marks marks;
};

void watch_journal_init(struct watch_journal *journal);
void watch_journal_finish(struct watch_journal *journal);
/* Has the chat record its news from now on, whether there are watchers or not. */
void watch_journal_start(struct watch_journal *journal, struct chat *chat);
/* Begins a take. Its items follow. */
void watch_journal_advance(struct watch_journal *journal, const struct channel_news_marks *marks);
void watch_journal_add(struct watch_journal *journal, struct bytes encoded_item);
/* For a take whose items are not all there. */
void watch_journal_forget(struct watch_journal *journal);

#endif
