/* The value of a COMMAND_CHANGE_JOINS, which has others join or leave a public channel. Dispatch
 * checks the roles of the sender and of those who join. */
#ifndef RAFTOGRAM_CHAT_JOIN_CHANGE_H
#define RAFTOGRAM_CHAT_JOIN_CHANGE_H

#include "chat/command.h"

#define JOIN_CHANGE_BYTES_MAX \
    (CONVERSATION_LIST_BYTES(CONVERSATION_ADDED_MAX) + COMMAND_ID_BYTES_MAX + 64)

/* The numbers are stored. */
enum join_operation { JOINS_ADD = 1, JOINS_REMOVE = 2 };
enum join_option {
    /* Those who join must be accounts, apart from the sender. Without it any id can be added, so
     * CONVERSATION_MEMBERS_MAX is the limit. */
    JOINS_OF_ACCOUNTS = 1 << 0,
    JOINS_BY_CREATOR = 1 << 1, /* the sender must be the creator, and the channel no default */
    /* The sender has `read` and `manage`, so they may give guests access, and additions.h does not
     * limit them. */
    JOINS_BY_MANAGE = 1 << 2,
};

struct join_change {
    uint64_t operation;
    uint64_t options;
    struct bytes channel_id;
    struct bytes user_ids; /* a list (account.h) of 1 to CONVERSATION_ADDED_MAX; one to remove */
};

static inline bool join_change_needs_manager(const struct join_change *change)
{
    return change->operation == JOINS_REMOVE || (change->options & JOINS_BY_CREATOR) != 0;
}

/* Errors: ERR_CORRUPT. */
[[nodiscard]] int join_change_decode(struct bytes value, struct join_change *out);
void join_change_encode(const struct join_change *change, struct buf *out);

#endif
