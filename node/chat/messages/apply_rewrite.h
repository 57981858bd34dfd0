/* Gives a message the content of its edit with `erases_earlier`. For the files of apply, with the
 * chat's lock held and the channel pinned. */
#ifndef RAFTOGRAM_CHAT_APPLY_REWRITE_H
#define RAFTOGRAM_CHAT_APPLY_REWRITE_H

#include "chat/apply_base.h"

/* `edit` is about to be the channel's next message, and has its final mentions and extras.
 * apply_prepare_kind() has already erased the earlier edits. May set `*outcome` to a refusal. */
[[nodiscard]] int apply_prepare_rewrite(struct chat *chat, const struct overlay_channel *channel,
                                        const struct command *edit, const struct message *original,
                                        enum command_outcome *outcome);

#endif
