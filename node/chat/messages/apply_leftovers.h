/* Applies a COMMAND_LEFTOVERS (leftovers.h), with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_LEFTOVERS_H
#define RAFTOGRAM_CHAT_APPLY_LEFTOVERS_H

#include "chat/apply_base.h"

[[nodiscard]] int apply_leftovers(struct chat *chat, const struct command *command,
                                  struct command_result *out);
/* For the first command of COMMAND_EVIDENCE_FORMAT. Errors: ERR_NOMEM. */
[[nodiscard]] int leftovers_begin_scan(struct chat *chat);

#endif
