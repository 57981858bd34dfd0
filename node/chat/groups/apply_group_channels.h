/* Applies a COMMAND_GROUP_CHANNELS, with the chat's lock held. Errors: those of apply_base.h. */
#ifndef RAFTOGRAM_CHAT_APPLY_GROUP_CHANNELS_H
#define RAFTOGRAM_CHAT_APPLY_GROUP_CHANNELS_H

#include "chat/apply_base.h"

[[nodiscard]] int apply_group_channels(struct chat *chat, const struct command *command,
                                       struct command_result *out);

#endif
