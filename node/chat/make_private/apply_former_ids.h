/* Resolves the former id of a channel that was made private (move.h). For the files of apply, with
 * the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_FORMER_IDS_H
#define RAFTOGRAM_CHAT_APPLY_FORMER_IDS_H

#include "base/errors.h"
#include "chat/apply_base.h"
#include "chat/make_private/move.h"

static inline bool apply_is_tombstone(const struct overlay_channel *channel)
{
    return move_is_tombstone(&channel->state, name_bytes(channel->name));
}

/* As apply_find_kept_channel(), for an id that a record holds. */
[[nodiscard]] static inline int
apply_find_recorded_channel(struct chat *chat, struct bytes stored_id, struct overlay_channel **out)
{
    struct private_id memory;
    int rc = apply_find_channel(chat, stored_id, out);
    if (rc == 0 && apply_is_tombstone(*out)) {
        rc = apply_find_channel(chat, conversation_mark_id(name_bytes((*out)->name), &memory), out);
    }
    return rc == 0 && (*out)->state.is_deleted ? ERR_NOT_FOUND : rc;
}

#endif
