/* Applies a COMMAND_TRASH, with the chat's lock held. Errors: those of apply_base.h. */
#ifndef RAFTOGRAM_CHAT_APPLY_TRASH_H
#define RAFTOGRAM_CHAT_APPLY_TRASH_H

#include "chat/apply_record_access.h"

[[nodiscard]] int apply_trash(struct chat *chat, const struct command *command,
                              struct command_result *out);
/* Moves a pinned channel to the trash, without any check, as a command's last change. */
void trash_put_channel(struct record_access *records, const struct command *command,
                       struct overlay_channel *channel, struct bytes user_id, struct bytes keeper);

#endif
