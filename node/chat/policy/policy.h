/* A posting policy restricts who may post, reply, mention everyone and curate in a channel. It is
 * stored in the channel's struct conversation, as `rules` and `posters`. So every command result
 * that has the channel has its policy too, even on a follower that has not applied the entry
 * yet. */
#ifndef RAFTOGRAM_CHAT_POLICY_H
#define RAFTOGRAM_CHAT_POLICY_H

#include "chat/channels/claims.h"

#define POLICY_CHANGE_BYTES_MAX \
    (CONVERSATION_LIST_BYTES(CONVERSATION_POSTERS_MAX) + COMMAND_ID_BYTES_MAX + 64)

/* The numbers are stored. */
enum policy_rule {
    RULES_ARE_SET = 1 << 0, /* the channel has a policy, even if that restricts nothing */
    RULE_POSTING = 1 << 1,
    RULE_REPLYING = 1 << 2,
    RULE_EVERYONE = 1 << 3,
    RULE_CURATING = 1 << 4,
    RULES_BY_MANAGE = 1 << 5, /* the creator cannot change them; not in commands */
};

/* The option `claims`, on commands that a policy may restrict. Apply does not know the sender's
 * roles, so this tells it whether the sender manages a public channel. The numbers are stored.
 *
 * Once the cluster has any conversation record, such commands carry it in every channel. So a node
 * needs to know nothing about the channel, and a new policy does not reorder any client's calls.
 * The leader verifies the claims only for channels where it has applied a policy. For a send that
 * is concurrent with a channel's first policy, the follower's view of the roles therefore
 * decides. */
enum sender_claim {
    SENDER_IS_STATED = 1 << 0, /* always set; the guard names the sender */
    SENDER_HAS_MANAGE = 1 << 1,
    SENDER_HAS_CREATE = 1 << 2,
};

/* Returns whether RULE_POSTING or RULE_REPLYING covers a message. A deletion with a payload counts
 * as a post, because its text would reach every subscriber. */
static inline bool policy_is_post(const struct command *message)
{
    return message->message_kind == MESSAGE_PLAIN ||
           (message->message_kind == MESSAGE_DELETE && message->payload.size > 0);
}

/* The value of a COMMAND_SET_POLICY. */
struct policy_change {
    uint64_t claims; /* enum manager_claim */
    uint64_t rules;  /* 0: remove the policy */
    struct bytes channel_id;
    struct bytes posters; /* a list (account.h) */
};

/* Errors: ERR_CORRUPT. */
[[nodiscard]] int policy_change_decode(struct bytes value, struct policy_change *out);
void policy_change_encode(const struct policy_change *change, struct buf *out);

#endif
