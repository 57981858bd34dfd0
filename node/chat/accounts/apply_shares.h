/* Applies a COMMAND_SHARES (shares.h). For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_SHARES_H
#define RAFTOGRAM_CHAT_APPLY_SHARES_H

#include "chat/apply_base.h"

[[nodiscard]] int apply_shares(struct chat *chat, const struct command *command,
                               struct command_result *out);

#endif
