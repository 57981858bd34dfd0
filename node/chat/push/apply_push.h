/* Applies a COMMAND_PUSH (push.h). For apply.c alone, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_PUSH_H
#define RAFTOGRAM_CHAT_APPLY_PUSH_H

#include "chat/apply_base.h"

[[nodiscard]] int apply_push(struct chat *chat, const struct command *command,
                             struct command_result *out);

#endif
