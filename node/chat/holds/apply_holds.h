/* Applies the holds' commands, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_HOLDS_H
#define RAFTOGRAM_CHAT_APPLY_HOLDS_H

#include "chat/apply_base.h"

/* For an unknown person or channel, the result's `sequence` is its position in the list. */
[[nodiscard]] int apply_hold(struct chat *chat, const struct command *command,
                             struct command_result *out);
[[nodiscard]] int apply_coverage(struct chat *chat, const struct command *command,
                                 struct command_result *out);
/* When COMMAND_EVIDENCE_FORMAT comes into use: orders a search for every hold that names people. */
[[nodiscard]] int holds_search_all(struct chat *chat);

#endif
