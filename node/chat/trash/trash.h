/* The trash holds deleted channels for a while, so that they can be restored. A flag in the
 * channel's own row says that it is in the trash (store.h). The records here say who put it there,
 * and when.
 *
 * A send reads that row anyway, so the trash costs it no look-up. Trashing or restoring a channel
 * changes a few rows, whatever its size.
 *
 * The ordinary look-ups do not find a trashed channel, so a new method is safe without knowing of
 * the trash. Code that must see it asks for a *kept* channel, meaning any that is not deleted for
 * good, as with chat_find_kept_channel(). Code that removes the data of missing channels must do
 * so, or it would destroy that of trashed ones. */
#ifndef RAFTOGRAM_CHAT_TRASH_H
#define RAFTOGRAM_CHAT_TRASH_H

#include "chat/command.h"

/* Channels in the trash of one creator or owner. Holders of `manage` may add more. */
#define TRASH_OWN_MAX 1000
#define TRASH_INDEXED_ID_BYTES 64
#define TRASH_CHANGE_BYTES_MAX (COMMAND_ID_BYTES_MAX + ACCOUNT_SUBJECT_BYTES_MAX + 64)

/* ---- the value of a COMMAND_TRASH ---- */

/* The numbers are stored. */
enum trash_operation {
    TRASH_PUT = 1,     /* claims, user_id */
    TRASH_RESTORE = 2, /* claims */
    TRASH_EXPIRE = 3,  /* keep_ms; from the leader's job, with the id as it is stored */
};

struct trash_change {
    uint64_t operation;
    struct bytes channel_id;
    uint64_t claims;      /* channels/claims.h */
    struct bytes user_id; /* the sender; empty without logins */
    uint64_t keep_ms;
};

/* Errors: ERR_CORRUPT. */
[[nodiscard]] int trash_change_decode(struct bytes value, struct trash_change *out);
void trash_change_encode(const struct trash_change *change, struct buf *out);
/* Appends the encoding of `command` with this change as its kind and value. */
void trash_append_command(const struct trash_change *change, struct command command,
                          struct buf *out);

/* ---- records ---- */

struct trashed {
    struct bytes stored_id;
    struct bytes trashed_by;
    uint64_t trashed_ms; /* 0: a salvage has lost it */
    /* The key of the creator or owner who may restore it. Empty: that needs `manage`. */
    struct bytes keeper;
};
RECORD_TYPE(trashed_record, struct trashed, uint64_t life);

/* Lists the trash: each channel is under TRASH_ALL and under its keeper. The value is the stored
 * id; the key has only the start of a long one. */
RECORD_TYPE(trash_index_record, struct bytes, const uint8_t keeper[ACCOUNT_KEY_BYTES],
            struct bytes stored_id, uint64_t life);
#define TRASH_ALL ((const uint8_t[ACCOUNT_KEY_BYTES]){0})

/* Returns when the leader deletes the channel. 0: never. */
static inline int64_t trash_delete_ms(const struct trashed *trashed, uint64_t keep_ms)
{
    const bool has_end = trashed->trashed_ms != 0 && trashed->trashed_ms <= INT64_MAX &&
                         keep_ms != 0 && keep_ms <= INT64_MAX - trashed->trashed_ms;
    return has_end ? (int64_t)(trashed->trashed_ms + keep_ms) : 0;
}

/* Restoring a backup restarts the time in the trash. Each node restores by itself and the stores
 * must stay equal, so the time of the restore comes from the cluster's id
 * (cluster_id_restored_ms()). */
static inline void trash_restart_time(struct trashed *trashed, uint64_t restored_ms)
{
    if (trashed->trashed_ms != 0 && trashed->trashed_ms < restored_ms) {
        trashed->trashed_ms = restored_ms;
    }
}

static inline bool trash_is_due(const struct trashed *trashed, uint64_t keep_ms, int64_t now_ms)
{
    const int64_t delete_ms = trash_delete_ms(trashed, keep_ms);
    return delete_ms != 0 && delete_ms <= now_ms;
}

#endif
