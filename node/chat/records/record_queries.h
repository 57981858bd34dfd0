/* Reads published records. Any thread. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_RECORD_QUERIES_H
#define RAFTOGRAM_CHAT_RECORD_QUERIES_H

#include "chat/chat.h"
#include "chat/records/record.h"

/* Appends the value to `out`, which may be NULL. Errors: also ERR_NOT_FOUND. */
[[nodiscard]] int chat_get_record(struct chat *chat, struct record_key key, struct buf *out);
/* Replaces `out` with the value, which is empty if there is no such record. */
[[nodiscard]] int chat_read_record(struct chat *chat, struct record_key key, struct buf *out);

/* CHAT_FIND(chat, memory, out, type, parts...) decodes a record into `out`, whose views are of
 * `memory`. That may be NULL if the caller uses only its numbers. Errors: also ERR_NOT_FOUND. */
#define CHAT_FIND(chat, memory, out, ...) \
    chat_find_value((chat), (memory), RECORD_TYPED(out, __VA_ARGS__), RECORD_KEY(__VA_ARGS__))
/* The same, but an absent record is all zero. */
#define CHAT_READ(chat, memory, out, ...) \
    chat_read_value((chat), (memory), RECORD_TYPED(out, __VA_ARGS__), RECORD_KEY(__VA_ARGS__))
[[nodiscard]] int chat_find_value(struct chat *chat, struct buf *memory,
                                  const struct record_type *type, void *out, struct record_key key);
[[nodiscard]] int chat_read_value(struct chat *chat, struct buf *memory,
                                  const struct record_type *type, void *out, struct record_key key);

/* As chat_walk_values(). `after` may be NULL, and `each` may change it. */
[[nodiscard]] int chat_walk_records(struct chat *chat, const struct record_key *after,
                                    struct record_key prefix, size_t limit, chat_value_fn each,
                                    void *context);
/* Moves `key` to the next record with the prefix, or from an empty key to the first, and replaces
 * `value` unless that is NULL. Errors: also ERR_NOT_FOUND, at the end. */
[[nodiscard]] int chat_next_record(struct chat *chat, const struct record_key *prefix,
                                   struct record_key *key, struct buf *value);

#endif
