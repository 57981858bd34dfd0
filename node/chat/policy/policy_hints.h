/* Tells dispatch, without a look-up, for which channels its commands should state the sender's
 * claims (policy.h). A hint is this node's own, and no part of the state: a wrong one costs a few
 * bytes, and a missing one a second try, since apply then refuses the command and sets it. Any
 * thread. */
#ifndef RAFTOGRAM_CHAT_POLICY_HINTS_H
#define RAFTOGRAM_CHAT_POLICY_HINTS_H

#include "chat/chat.h"

#include <stdatomic.h>

#define POLICY_HINT_WORDS 4096

/* A bit for the hash of each id. Zeroed: none is set. */
struct policy_hints {
    atomic_bool has_any;
    atomic_uint_least32_t words[POLICY_HINT_WORDS];
};

/* For a channel that has a policy. Both take its stored id. */
void chat_note_policy(struct chat *chat, struct bytes id);
bool chat_may_have_policy(const struct chat *chat, struct bytes id);

/* Returns whether a plain message may be refused in the channel, since it is archived or its
 * posting is restricted. Sets its hint. Errors: those of chat_find_conversation(). */
int chat_find_closed(struct chat *chat, const struct channel_info *channel, bool *out);

#endif
