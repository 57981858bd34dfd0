/* What dispatch and the leader need to know of policies before they propose. Any thread. */
#ifndef RAFTOGRAM_CHAT_POLICY_QUERIES_H
#define RAFTOGRAM_CHAT_POLICY_QUERIES_H

#include "chat/chat.h"

/* False if no channel has a policy, as far as this node has applied. No look-up. */
bool chat_may_have_policies(const struct chat *chat);

/* For a public channel. Also true after an error of the store. */
bool chat_has_policy(struct chat *chat, struct bytes id);

/* Returns whether a plain message may be refused in the channel, since it is archived or its
 * posting is restricted. Under any policy, one without claims may be (policy.h).
 * Errors: those of chat_find_conversation(). */
[[nodiscard]] int chat_find_closed(struct chat *chat, const struct channel_info *channel,
                                   bool has_claims, bool *out);

#endif
