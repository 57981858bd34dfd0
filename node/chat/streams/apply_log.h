/* Begins, extends and removes the records of a stream. For the files of apply, with the chat's lock
 * held and the channel pinned. */
#ifndef RAFTOGRAM_CHAT_STREAMS_APPLY_LOG_H
#define RAFTOGRAM_CHAT_STREAMS_APPLY_LOG_H

#include "chat/channels/apply_access.h"
#include "chat/streams/stream.h"

/* Adds the piece of an APPEND, unless it is a repeat. */
enum command_outcome streams_append(struct record_access *records, uint64_t life,
                                    struct stream stream, const struct stream_change *change);
/* Returns false if the message has no open stream. */
bool streams_remove(struct record_access *records, uint64_t life, uint64_t sequence);
/* For the channel's next message, which may begin or end a stream. `target` may be NULL. It may
 * change the message's mentions, and its extras to a view of `memory`. */
[[nodiscard]] int streams_note_message(struct chat *chat, struct overlay_channel *channel,
                                       struct command *message, const struct message *target,
                                       struct buf *memory, enum command_outcome *outcome);
[[nodiscard]] int streams_note_deletion(struct chat *chat, const struct overlay_channel *channel,
                                        const struct message *target);

#endif
