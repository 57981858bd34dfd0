/* Finds pages of a channel by other positions than the sequence before them. Any thread. */
#ifndef RAFTOGRAM_CHAT_HISTORY_H
#define RAFTOGRAM_CHAT_HISTORY_H

#include "chat/chat.h"

/* Reads the newest messages with sequence < `before_sequence`: at most `limit` and PAGE_BYTES_MAX,
 * and at least one if there is one. `*out` is NULL if there is none. `has_more`: older ones are
 * there. Errors: as chat_read_page(). */
int history_read_before(struct chat *chat, const struct channel_info *channel,
                        uint64_t before_sequence, size_t limit, struct message_page **out,
                        bool *has_more);
/* Finds the sequence before the first message of `time_ms` or later; the last sequence if there is
 * none. Errors: as chat_read_page(). */
int history_find_time(struct chat *chat, const struct channel_info *channel, int64_t time_ms,
                      uint64_t *after_sequence);

#define HISTORY_SCANNED_MAX 50000
#define HISTORY_SCANNED_BYTES_MAX (16u << 20)

struct history_filter {
    bool skips_threads; /* leaves out thread-only messages */
    bool omits_images;  /* the images of link previews do not count toward the page's size */
};

/* Reads up to `limit` messages, ascending: those after `*position`, or with `is_backward` those
 * before it. Moves `*position` to the last one that it has scanned. `*out` is a new page, with
 * has_more. Errors: as chat_read_page(). */
int history_scan(struct chat *chat, const struct channel_info *channel,
                 struct history_filter filter, bool is_backward, size_t limit, uint64_t *position,
                 struct message_page **out);
/* Returns message_page_bytes() without the images of link previews. */
size_t history_bytes_without_images(const struct message *message);

#endif
