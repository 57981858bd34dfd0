/* Applies a COMMAND_MAKE_PRIVATE (move.h). For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_MOVE_H
#define RAFTOGRAM_CHAT_APPLY_MOVE_H

#include "chat/apply_record_access.h"
#include "chat/make_private/move.h"

[[nodiscard]] int apply_move(struct chat *chat, const struct command *command,
                             const struct move_change *change, struct command_result *out);
/* Takes one step of a channel's cleanup, if it has one. */
[[nodiscard]] int apply_move_cleanup(struct chat *chat, uint64_t life);

#endif
