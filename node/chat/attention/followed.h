/* The threads that a reader follows, latest reply first. Any thread. */
#ifndef RAFTOGRAM_CHAT_FOLLOWED_H
#define RAFTOGRAM_CHAT_FOLLOWED_H

#include "chat/attention/attention_queries.h"

/* Records of each of the inbox's indexes that stand in for an incomplete index of follows. */
#define FOLLOWED_SCANNED_MAX 2000
/* After so many imported or own replies in a row, a thread may be unread. */
#define FOLLOWED_QUIET_MAX 64
#define FOLLOWED_THREADS_MAX ((size_t)3 * ATTENTION_FOLLOWS_MAX) /* of the three causes */

struct followed_thread {
    /* The time of its latest reply, or 0 without any; its channel's life; and its root. */
    struct inbox_position position;
    size_t id_offset; /* of its channel's stored id in `stored_ids` */
};

struct followed_list {
    struct chat *chat;
    const struct chat_reader *reader;
    /* Finds a channel as the reader sees it. Errors: ERR_NOT_FOUND (it may not be read). */
    int (*find)(const struct followed_list *list, struct bytes stored_id, struct channel_info *out);
    const void *finder;  /* for `find` */
    bool is_unread_only; /* leaves out most threads without an unread reply */

    /* The results, and zero at first. */
    struct followed_thread *threads; /* at most FOLLOWED_THREADS_MAX */
    size_t count;
    bool is_partial; /* the backfill (upkeep.h) has not ended, so threads may be missing */
    /* Private. */
    size_t capacity;
    struct buf stored_ids; /* each ends with a zero byte */
    uint64_t life;         /* of the last channel that was looked up */
    bool is_readable;
    struct channel_info channel;
};

/* Errors: those of the store and of `find`. Finish the list in every case. */
[[nodiscard]] int followed_list_load(struct followed_list *list);
void followed_list_finish(struct followed_list *list);
/* `*out` lasts until the next call. Errors: also ERR_NOT_FOUND (the reader may not read it). */
[[nodiscard]] int followed_find_channel(struct followed_list *list,
                                        const struct followed_thread *thread,
                                        const struct channel_info **out);

#endif
