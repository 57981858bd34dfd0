/* Reads what Web Push needs, as of chat_applied() or later. Any thread.
 * Errors: those of the store. */
#ifndef RAFTOGRAM_CHAT_PUSH_QUERIES_H
#define RAFTOGRAM_CHAT_PUSH_QUERIES_H

#include "chat/chat.h"
#include "chat/push/push.h"

/* Errors: also ERR_NOT_FOUND. */
[[nodiscard]] int chat_find_push_key(struct chat *chat, uint8_t out[PUSH_KEY_BYTES]);
/* Appends the backlog to `backlog`. Errors: also ERR_NOT_FOUND. */
[[nodiscard]] int chat_find_push_position(struct chat *chat, uint64_t *out_ms, struct buf *backlog);
/* Returns 0 if any account may have a subscription. Errors: also ERR_NOT_FOUND. */
[[nodiscard]] int chat_find_any_push_account(struct chat *chat);
/* `out` is a view of `memory`, and all zero for an account without subscriptions. */
[[nodiscard]] int chat_find_push_account(struct chat *chat, const struct reader_key *reader,
                                         struct buf *memory, struct push_account *out);

/* Finds the flags that make plain messages notify every member: CONVERSATION_IS_DIRECT, and
 * CONVERSATION_HAS_END_USERS for the messages of those. */
[[nodiscard]] int chat_find_push_flags(struct chat *chat, const struct channel_info *channel,
                                       uint32_t *out);

/* The messages of one channel with after < sequence <= end. */
struct push_range {
    uint64_t after;
    uint64_t end;
    uint64_t plain_end; /* the newest that is plain and shown in the channel; 0: none is known */
    uint64_t look_back; /* how far before `after` the streamed answers begin that end in it */
};

/* The progress of chat_walk_push_audience(). It begins zeroed. */
struct push_audience_walk {
    uint64_t searched_count;    /* messages at the range's end that are not `plain_end` */
    struct record_key key;      /* the last record that was read for the notices */
    uint64_t everyone_sequence; /* the newest mention of everyone; 0: none */
    bool is_done;
};

/* Takes one short step. The whole walk calls `each`, perhaps several times, for everybody whom a
 * message of the range may notify, with that message's sequence. It sets `plain_end` if that
 * matters to them. A result other than 0 ends the walk. Unless a message mentions everyone, the
 * cost does not depend on how many have joined. */
typedef int (*chat_audience_fn)(void *context, const struct reader_key *reader, uint64_t sequence);
[[nodiscard]] int chat_walk_push_audience(struct chat *chat, const struct channel_info *channel,
                                          struct push_range *range, struct push_audience_walk *walk,
                                          chat_audience_fn each, void *context);

#define PUSH_SCANNED_MAX 1000 /* for one person */

/* Finds the newest message after `after`, up to `end`, that is plain, not deleted, not thread-only,
 * no aside and not by `user_id`, which may be empty. Gives up after about `scanned_max`. `*out` is
 * 0 if there is none. A streamed answer is found as its final EDIT. */
[[nodiscard]] int chat_find_push_message(struct chat *chat, const struct channel_info *channel,
                                         uint64_t after, uint64_t end, struct bytes user_id,
                                         size_t scanned_max, uint64_t *out);

#endif
