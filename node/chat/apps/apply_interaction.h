/* Applies a COMMAND_INTERACTION. For its row alone, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_INTERACTION_H
#define RAFTOGRAM_CHAT_APPLY_INTERACTION_H

#include "chat/apply_base.h"

int apply_interaction(struct chat *chat, const struct command *command, struct command_result *out);

#endif
