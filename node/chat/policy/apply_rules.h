/* Enforces policies. For the files of apply, with the chat's lock held and the channel pinned. */
#ifndef RAFTOGRAM_CHAT_APPLY_RULES_H
#define RAFTOGRAM_CHAT_APPLY_RULES_H

#include "chat/apply_record_access.h"
#include "chat/policy/policy.h"

/* Returns whether the sender may do what `rule` is about. `sender` is the subject key in the guard.
 * Without claims it knows no manager of a public channel: dispatch then tries again with them. */
bool policy_allows(struct record_access *records, const struct overlay_channel *channel,
                   const uint8_t sender[ACCOUNT_KEY_BYTES], const struct command *command,
                   enum policy_rule rule);

/* For a message in a channel with `rules`. `target` may be NULL. Sets `outcome` if the message is
 * refused. If it loses its mention of everyone, its `mentions` become a view of `memory`. */
int policy_check_message(struct chat *chat, const struct overlay_channel *channel,
                         const uint8_t sender[ACCOUNT_KEY_BYTES], struct command *message,
                         const struct message *target, struct buf *memory,
                         enum command_outcome *outcome);

#endif
