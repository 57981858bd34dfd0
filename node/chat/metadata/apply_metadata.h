/* What apply does with metadata. For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_METADATA_H
#define RAFTOGRAM_CHAT_APPLY_METADATA_H

#include "chat/apply_base.h"

int apply_set_metadata(struct chat *chat, const struct command *command,
                       struct command_result *out);

/* Gives an edit without metadata that of the latest version of its target, as a view of `memory`.
 * Every stored edit thus has the current metadata, and readers need only the latest one. Call it
 * before the edit changes anything, with the channel pinned. */
[[nodiscard]] int apply_inherit_metadata(struct chat *chat, struct overlay_channel *channel,
                                         struct command *edit, struct buf *memory);

#endif
