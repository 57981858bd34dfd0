/* Finds what an erased person has left behind (erasure.h), as of chat_applied() or later, and makes
 * the commands that remove it. Every send would pay for an index by author, so a walk reads all
 * messages instead. Any thread. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_ERASURE_WALK_H
#define RAFTOGRAM_CHAT_ERASURE_WALK_H

#include "chat/accounts/share_queries.h"
#include "chat/people/erasure.h"
#include "chat/people/erasure_held.h"
#include "chat/records/record_sweep.h"

enum erasure_stage {
    ERASURE_AT_HOOKS,
    ERASURE_AT_MEMBERSHIPS,
    ERASURE_AT_UPLOADING,
    ERASURE_AT_UNATTACHED,
    ERASURE_AT_MESSAGES,
    ERASURE_AT_HELD,
    ERASURE_AT_RECORDS,
    ERASURE_AT_END,
};

/* Zeroed, it starts over: the record says how far the messages are, and the rest is quick. */
struct erasure_walk {
    struct record_key key; /* of the record that was begun last; the next one is behind it */
    char user_id[ACCOUNT_ID_BYTES_MAX + 1];
    uint64_t round;
    enum erasure_stage stage;
    struct id_page page;
    struct held_walk held;
    struct person_sweep sweep;
    char channel_id[COMMAND_ID_BYTES_MAX + 1]; /* the last one that was begun */
    uint64_t sequence;                         /* the last one that was read there */
    uint64_t end_sequence;                     /* its last one when it was begun */
    uint64_t unreported;                       /* messages read since the last command */
    bool is_position_known;                    /* false: the record has it */
};

/* Does a bounded part of the search, and may append a command. That must have been applied before
 * the next call; if it has not, or after an error, call erasure_walk_skip(). ERR_NOT_FOUND: nobody
 * is being erased. */
[[nodiscard]] int erasure_walk_step(struct chat *chat, struct erasure_walk *walk,
                                    struct buf *command);

/* Leaves the current person until the others have had their turn. */
void erasure_walk_skip(struct erasure_walk *walk);

/* Returns 0 while the account is being erased, else ERR_NOT_FOUND. An empty id means any. */
[[nodiscard]] int chat_find_erasure(struct chat *chat, struct bytes user_id);

/* Appends a COMMAND_ERASURE. */
void erasure_append_command(const struct erasure_change *change, struct buf *out);

#endif
