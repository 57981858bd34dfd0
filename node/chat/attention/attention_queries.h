/* Reads joins, threads and pins, as of chat_applied() or later. Any thread.
 * Errors: those of the store. A record that does not exist is all zero. */
#ifndef RAFTOGRAM_CHAT_ATTENTION_QUERIES_H
#define RAFTOGRAM_CHAT_ATTENTION_QUERIES_H

#include "chat/attention/attention.h"
#include "chat/records/record_queries.h"

struct chat_reader {
    struct bytes id; /* the caller's */
    struct reader_key key;
    bool has_account;
    bool is_migrating; /* its read marks count as joins: apply has not got to all of them yet */
};
/* `is_logged_in`: callers are known. Without logins, read marks never count as joins. */
[[nodiscard]] int chat_find_reader(struct chat *chat, struct bytes id, bool is_logged_in,
                                   struct chat_reader *out);

/* A reader in a channel. */
struct reader_state {
    bool is_joined;
    uint64_t hidden_until; /* as in struct channel_settings, as `floor` */
    enum attention_notify notify;
    uint64_t floor;
    uint64_t mark;
};
/* A private channel counts as joined if `channel` is a member's view. */
[[nodiscard]] int chat_find_reader_state(struct chat *chat, const struct channel_info *channel,
                                         const struct chat_reader *reader,
                                         struct reader_state *out);
/* A few edits, deletions and reactions do not end it. */
[[nodiscard]] int chat_find_hidden(struct chat *chat, const struct channel_info *channel,
                                   const struct reader_state *state, bool *out);
/* Appends the ids of the reader's public channels after `after`, ascending, to a list (account.h):
 * at least `limit` if there are so many. Some may no longer be joined, or have another prefix. */
[[nodiscard]] int chat_list_joined(struct chat *chat, const struct chat_reader *reader,
                                   struct bytes after, struct bytes prefix, size_t limit,
                                   struct buf *out);

[[nodiscard]] int chat_find_follower(struct chat *chat, uint64_t life, uint64_t root,
                                     const struct reader_key *reader, struct follower *out);

/* ---- thread_queries.c ---- */

#define THREAD_AUTHORS_MAX 3
/* Replies that are looked at for one thread's summary. When a call has looked at
 * THREAD_SCANNED_CALL_MAX, each further thread gets THREAD_SCANNED_MIN. */
#define THREAD_SCANNED_MAX 10000
#define THREAD_SCANNED_CALL_MAX 100000
#define THREAD_SCANNED_MIN 50

struct thread_summary {
    bool exists;
    bool is_followed;
    uint64_t reply_count;
    uint64_t unread;
    uint64_t last_sequence;
    int64_t last_timestamp_ms;
    size_t author_count;
    char authors[THREAD_AUTHORS_MAX][COMMAND_ID_BYTES_MAX + 1];
};
/* `reader` may be NULL. Adds the replies that it has looked at to `*scanned`. */
[[nodiscard]] int chat_summarize_thread(struct chat *chat, const struct channel_info *channel,
                                        uint64_t root, const struct chat_reader *reader,
                                        size_t *scanned, struct thread_summary *out);
/* Reads replies after `after_sequence`: at most `limit` and PAGE_BYTES_MAX. `*out` is a new page,
 * with has_more. */
[[nodiscard]] int chat_read_thread(struct chat *chat, const struct channel_info *channel,
                                   uint64_t root, uint64_t after_sequence, size_t limit,
                                   struct message_page **out);

#endif
