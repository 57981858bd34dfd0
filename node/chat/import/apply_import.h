/* Applies the commands of imports (import.h). For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_IMPORT_H
#define RAFTOGRAM_CHAT_APPLY_IMPORT_H

#include "chat/apply_base.h"

[[nodiscard]] int apply_import_channel(struct chat *chat, uint64_t index,
                                       const struct command *command, struct command_result *out);
[[nodiscard]] int apply_import_messages(struct chat *chat, const struct command *command,
                                        struct command_result *out);

#endif
