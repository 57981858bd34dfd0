/* Applies a COMMAND_ERASURE (erasure.h). For apply.c alone, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_ERASURE_H
#define RAFTOGRAM_CHAT_APPLY_ERASURE_H

#include "chat/apply_base.h"

[[nodiscard]] int apply_erasure(struct chat *chat, uint64_t index, const struct command *command,
                                struct command_result *out);

struct record_access;
/* Begins the search again for an account that is erased. */
void records_repeat_erasure(struct record_access *records, struct bytes user_id, bool has_messages);

#endif
