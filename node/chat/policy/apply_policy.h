/* Sets a channel's policy. With the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_POLICY_H
#define RAFTOGRAM_CHAT_APPLY_POLICY_H

#include "chat/apply_record_access.h"
#include "chat/policy/policy.h"

[[nodiscard]] int apply_set_policy(struct chat *chat, const struct command *command,
                                   struct command_result *out);

#endif
