/* Applies a COMMAND_TRASH, with the chat's lock held. Errors: those of apply_base.h. */
#ifndef RAFTOGRAM_CHAT_APPLY_TRASH_H
#define RAFTOGRAM_CHAT_APPLY_TRASH_H

#include "chat/apply_base.h"

int apply_trash(struct chat *chat, const struct command *command, struct command_result *out);

#endif
