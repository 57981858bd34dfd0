/* Who manages a channel. Dispatch knows a caller's permissions, and only the log knows creators,
 * owners and defaults. So dispatch states the permissions as claims (dispatch/access/claims.h), and
 * this one rule joins the two, for apply (apply_managers.h) and for reads. */
#ifndef RAFTOGRAM_CHAT_MANAGERS_H
#define RAFTOGRAM_CHAT_MANAGERS_H

#include "chat/command.h"

/* The numbers are stored. The lowest byte of the claims is an enum command_reach. */
enum manager_claim {
    CLAIM_MANAGE = 1 << 8, /* on a public channel with this id; everybody has it without logins */
    CLAIM_CREATE = 1 << 9,
};
#define CLAIMS_REACH 0xffu
#define CLAIMS_MAX 0x3ffu

enum manager_role {
    MANAGER_NONE,
    MANAGER_CREATOR,   /* of a public channel: may not undo what MANAGER_BY_MANAGE has set */
    MANAGER_BY_MANAGE, /* of a public channel */
    MANAGER_OF_PRIVATE,
};

/* `subject` is the caller's key. `conversation` is all zero if the channel has no such record. */
static inline enum manager_role manager_role_of(uint64_t claims,
                                                const uint8_t subject[ACCOUNT_KEY_BYTES],
                                                bool is_private,
                                                const struct conversation *conversation)
{
    const bool is_owner =
        bytes_equal(conversation->owner, (struct bytes){subject, ACCOUNT_KEY_BYTES});
    if (is_private) {
        return (conversation->flags & CONVERSATION_IS_DIRECT) == 0 &&
                       (is_owner || (claims & (REACH_MANAGE | REACH_ACCESS)) != 0)
                   ? MANAGER_OF_PRIVATE
                   : MANAGER_NONE;
    }
    if ((claims & CLAIM_MANAGE) != 0) {
        return MANAGER_BY_MANAGE;
    }
    return is_owner && (claims & CLAIM_CREATE) != 0 &&
                   (conversation->flags & CONVERSATION_IS_DEFAULT) == 0
               ? MANAGER_CREATOR
               : MANAGER_NONE;
}

#endif
