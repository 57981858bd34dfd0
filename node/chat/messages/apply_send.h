/* Applies sends. For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_SEND_H
#define RAFTOGRAM_CHAT_APPLY_SEND_H

#include "chat/apply_base.h"

[[nodiscard]] int apply_send_message(struct chat *chat, const struct command *command,
                                     struct command_result *out);
[[nodiscard]] int apply_send_messages(struct chat *chat, const struct command *command,
                                      struct command_result *out);
/* Decides about a MESSAGE as apply_send_message() would, apart from its client id and files. It
 * stores none, but prepares records that the caller must roll back. `*out` is not pinned. */
[[nodiscard]] int apply_try_message(struct chat *chat, const struct command *command,
                                    struct overlay_channel **out, enum command_outcome *outcome);
/* As apply_send_message(), once the caller has decided that the sender may write to `channel`. */
[[nodiscard]] int apply_send_to(struct chat *chat, struct overlay_channel *channel,
                                const struct command *command, struct command_result *out);
/* Appends an EDIT of the leader to a pinned channel, even if that is archived or restricted. */
[[nodiscard]] int apply_force_edit(struct chat *chat, struct overlay_channel *channel,
                                   const struct command *edit, enum command_outcome *outcome);

#endif
