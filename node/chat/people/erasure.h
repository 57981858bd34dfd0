/* Erasure removes a person's data from the cluster. These are its record and its commands.
 *
 * ERASURE_BEGIN empties the account and writes the record. The leader then looks for what else
 * belongs to the person (erasure_walk.h), and proposes its removal in small steps. Apply checks
 * each item again, so a step may be applied twice, and a new leader can continue. */
#ifndef RAFTOGRAM_CHAT_ERASURE_H
#define RAFTOGRAM_CHAT_ERASURE_H

#include "chat/accounts/account.h"
#include "store/message.h"

#define ERASURE_ID_BYTES 16 /* of a hook and of a file */
#ifndef ERASURE_STEP_ITEMS
#define ERASURE_STEP_ITEMS 64 /* hooks, files or messages of one command */
#endif
#define ERASURE_CHANGE_BYTES_MAX 2048
/* An erased message among this many of a channel's newest also gets a DELETE, so that connected
 * clients remove it. */
#define ERASURE_ANNOUNCED_MESSAGES 100

struct erasure {
    uint64_t round; /* the log entry that began it */
    uint64_t has_messages;
    /* Messages are erased in all earlier channels, and in this one up to the sequence. */
    struct bytes channel_id; /* as it is stored (conversation.h); empty: before the first */
    uint64_t sequence;
    /* From format 14 on: an earlier round has ended with something that a hold kept. */
    uint64_t has_waited;
};
/* Exists until everything is removed. */
RECORD_TYPE(erasure_record, struct erasure, struct bytes user_id);

/* True if the erasure must erase this: a message, edit or reaction of the person that still has its
 * contents, or a deletion of theirs that has a text. What they have relayed for others is not
 * theirs. */
bool erasure_wants(const struct message *message, struct bytes user_id);

/* The numbers are stored. */
enum erasure_operation {
    ERASURE_BEGIN = 1,   /* has_messages; items: identities (apply_identities.h) */
    ERASURE_HOOKS = 2,   /* items: ids */
    ERASURE_UPLOADS = 3, /* items: ids of files that no message has */
    ERASURE_MESSAGES =
        4,            /* channel_id, items: sequences (u64), ascending; sequence: where to go on */
    ERASURE_END = 5,  /* removes some joins and inbox items, and after the last ones the record */
    ERASURE_WAIT = 6, /* from format 14 on; items: lives (u64) in which a hold keeps something */
};

/* The value of a COMMAND_ERASURE. A step of another round does nothing. */
struct erasure_change {
    uint64_t operation;
    struct bytes user_id;
    uint64_t round;
    uint64_t has_messages;
    struct bytes channel_id;
    uint64_t sequence;
    struct bytes items;
};
void erasure_change_encode(const struct erasure_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int erasure_change_decode(struct bytes data, struct erasure_change *out);
const char *erasure_change_name(const struct erasure_change *change);

#endif
