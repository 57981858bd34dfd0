/* Reads streamed answers. Any thread. Errors: ERR_NOT_FOUND, and those of the store. */
#ifndef RAFTOGRAM_CHAT_STREAMS_STREAM_QUERIES_H
#define RAFTOGRAM_CHAT_STREAMS_STREAM_QUERIES_H

#include "chat/records/record_queries.h"
#include "chat/streams/stream.h"

bool chat_may_have_streams(struct chat *chat);
/* Replaces `out` with the log from `offset` to `end`, which is a size that the stream has had.
 * ERR_NOT_FOUND: it has ended meanwhile. */
[[nodiscard]] int chat_read_stream_log(struct chat *chat, uint64_t life, uint64_t sequence,
                                       uint64_t offset, uint64_t end, struct buf *out);
/* Finds the EDIT that has ended an answer. */
[[nodiscard]] int chat_find_stream_end(struct chat *chat, const struct channel_info *channel,
                                       uint64_t sequence, uint64_t *out_sequence, uint64_t *out_ms);
/* The reverse. For any other entry, `*out` is `sequence`. */
[[nodiscard]] int chat_find_ended_answer(struct chat *chat, const struct channel_info *channel,
                                         uint64_t sequence, uint64_t *out);

#endif
