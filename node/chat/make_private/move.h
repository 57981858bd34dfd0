/* Makes a public channel private by *moving* it to a private id.
 *
 * The channel keeps its number and life, so its messages and records stay as they are. Its former
 * id gets a *tombstone*: a deleted channel without messages, whose name is the new id and whose
 * created_index is the life. The tombstone reserves the former id, and leads from stored records
 * that still have it to the channel. Once the channel is deleted, a holder of `manage` can turn the
 * tombstone into a new channel.
 *
 * Code that knows nothing of moves finds a deleted channel, and so fails closed. But code that
 * removes the data of a missing channel by a recorded id would destroy live data, so it must use
 * chat_find_recorded_channel(). */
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

/* A tombstone is the only deleted channel that has a name. */
static inline bool move_is_tombstone(const struct store_channel_state *state, struct bytes name)
{
    return state->is_deleted && name.size == PRIVATE_ID_BYTES;
}

/* Returns the lowest life that a channel with this row's number can have had, or 0. Only a move
 * gives an id another number. So if a record has this row's id and a lower life, its channel has
 * been made private, even if the id was created again since. */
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
    uint64_t life;   /* MOVE_CHANNEL: the life for which the members were chosen; 0: any */
    struct bytes channel_id;
    struct bytes private_id;
    struct bytes member_ids; /* a list (account.h), with the caller first */
    struct bytes roles;      /* the caller's, as a list, for the hooks that they adopt */
};
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int move_change_decode(struct bytes value, struct move_change *out);
void move_change_encode(const struct move_change *change, struct buf *out);

/* ---- records ---- */

/* The cleanup after a move. Any number of people who did not become members may have joined the
 * channel, follow its threads or have inbox items from it. All that is hidden at once, and the
 * leader removes it in steps. */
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
