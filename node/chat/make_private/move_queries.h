/* Resolves the former id of a channel that was made private (move.h). Any thread.
 * Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_MOVE_QUERIES_H
#define RAFTOGRAM_CHAT_MOVE_QUERIES_H

#include "chat/chat.h"

/* Finds the stored id that the channel has got. It may have been deleted since. */
[[nodiscard]] int chat_find_move(struct chat *chat, struct bytes former_id, struct private_id *out);

/* Finds move_first_life() of the id, also if its channel is deleted. 0 without a row. */
[[nodiscard]] int chat_find_first_life(struct chat *chat, struct bytes id, uint64_t *out);

static inline struct bytes private_id_bytes(const struct private_id *id)
{
    return (struct bytes){id->text, sizeof(id->text)};
}

/* As chat_find_kept_channel(), for an id that a record holds. It checks no membership. */
[[nodiscard]] int chat_find_recorded_channel(struct chat *chat, struct bytes stored_id,
                                             struct channel_info *out);

/* Appends the next command of a cleanup to `out`. Channels take turns: `turn` is the key of the
 * last one's record, and empty at first. ERR_NOT_FOUND: nothing is left to do. */
[[nodiscard]] int chat_find_move_cleanup(struct chat *chat, struct record_key *turn,
                                         struct buf *out);

#endif
