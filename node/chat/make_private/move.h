/* The move of a public channel to a private id.
 *
 * The channel keeps its number and life, so its messages and records stay as they are. Its former
 * id gets a *tombstone*: a deleted channel without messages, whose name is the new id and whose
 * created_index is the life. That keeps the id reserved, and resolves it in stored records.
 * After the channel's deletion, a holder of `manage` can turn the tombstone into a new channel.
 *
 * Code that knows nothing of moves finds a deleted channel, and so fails closed. Whatever removes
 * the data of a missing channel by a recorded id must use chat_find_recorded_channel(). */
#ifndef RAFTOGRAM_CHAT_MOVE_H
#define RAFTOGRAM_CHAT_MOVE_H

#include "chat/attention/attention.h"
#include "chat/command.h"

#define MOVE_MEMBERS_MAX CONVERSATION_ADDED_MAX /* beside the caller */
#define MOVE_CHANGE_BYTES_MAX \
    (CONVERSATION_LIST_BYTES(MOVE_MEMBERS_MAX + 1) + ACCOUNT_ROLES_BYTES_MAX + 1024)
#ifndef MOVE_STEP_RECORDS
#define MOVE_STEP_RECORDS 256 /* that one command of a cleanup looks at or changes */
#endif

/* Other deleted channels have no name. */
static inline bool move_is_tombstone(const struct store_channel_state *state, struct bytes name)
{
    return state->is_deleted && name.size == PRIVATE_ID_BYTES;
}

/* Only a move gives an id another number. So if a record has this row's id and a life below the
 * result, the id was made private since, even if it has been created again. */
static inline uint64_t move_first_life(uint64_t number, const struct store_channel_state *state)
{
    return state->created_index != 0 ? number : 0;
}

/* ---- the value of a COMMAND_MAKE_PRIVATE ---- */

/* The numbers are stored. */
enum move_operation {
    MOVE_CHANNEL = 1,
    MOVE_CLEAN_UP = 2, /* the leader's; only `life` */
};
enum move_option {
    MOVE_NEEDS_ACCOUNTS = 1 << 0, /* the members must be accounts, apart from the caller */
    MOVE_CALLER_HAS_ACCOUNT = 1 << 1,
};

struct move_change {
    uint64_t operation;
    uint64_t options;
    uint64_t claims; /* channels/claims.h */
    uint64_t life;   /* with MOVE_CHANNEL: that whose joins the members were chosen by; 0: any */
    struct bytes channel_id;
    struct bytes private_id;
    struct bytes member_ids; /* a list (account.h), with the caller first */
    struct bytes roles;      /* the caller's, as a list, for the hooks that they adopt */
};
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int move_change_decode(struct bytes value, struct move_change *out);
void move_change_encode(const struct move_change *change, struct buf *out);

/* ---- records ---- */

/* Any number of people may have joined the channel, follow its threads and have items from it. What
 * those who were left out have is hidden at once, and removed in steps. */
enum move_stage { MOVE_AT_READERS, MOVE_AT_MESSAGES };

struct move_cleanup {
    struct bytes stored_id;
    uint64_t last_sequence;     /* of the channel at the move */
    struct bytes members;       /* the struct reader_key of each first member, ascending */
    uint64_t followed_sequence; /* up to it, a follow that has ended may have got replies */
    uint64_t stage;
    struct bytes after; /* a key; empty: the stage begins */
};
RECORD_TYPE(move_cleanup_record, struct move_cleanup, uint64_t life);

#endif
