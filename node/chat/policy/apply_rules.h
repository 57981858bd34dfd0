/* Enforces policies. For the files of apply, with the chat's lock held and the channel pinned. */
#ifndef RAFTOGRAM_CHAT_APPLY_RULES_H
#define RAFTOGRAM_CHAT_APPLY_RULES_H

#include "chat/apply_record_access.h"
#include "chat/policy/policy.h"

/* For a message in a channel with `rules`. `target` may be NULL. Sets `outcome` if the message is
 * refused. If it loses its mention of everyone, its `mentions` become a view of `memory`. */
[[nodiscard]] int policy_check_message(struct chat *chat, struct overlay_channel *channel,
                                       const uint8_t sender[ACCOUNT_KEY_BYTES],
                                       struct command *message, const struct message *target,
                                       struct buf *memory, enum command_outcome *outcome);

#endif
