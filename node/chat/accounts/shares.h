/* What each person holds of the file quota and of the hooks, as the log and the store have it.
 * A holder is a subject key (account.h): a file's `uploader`, or a hook's creator.
 *
 * None of the records exists until a recount begins, so a cluster that uses no shares needs no
 * newer command format. From then on, apply counts every file and hook that changes, and the
 * recount names the others in steps. Counting an item again changes nothing, so any node can repeat
 * a recount. */
#ifndef RAFTOGRAM_CHAT_SHARES_H
#define RAFTOGRAM_CHAT_SHARES_H

#include "chat/accounts/account.h"

#define SHARE_ID_BYTES 16  /* of a file and of a hook */
#define SHARE_STEP_IDS 128 /* of one command */
#define SHARE_CHANGE_BYTES_MAX 4096

/* The numbers are stored. */
enum share_kind {
    SHARE_FILES = 1,
    SHARE_INCOMING_HOOKS = 2,
    SHARE_OUTGOING_HOOKS = 3,
    SHARE_PRESERVED_FILES = 4, /* what is beyond the share of files counts toward it */
};
enum share_recount { RECOUNT_BEGUN = 1, RECOUNT_COMPLETE = 2 };

struct share {
    enum share_kind kind;
    uint8_t holder[ACCOUNT_KEY_BYTES];
};

struct holding {
    uint64_t count;
    uint64_t bytes;
};
RECORD_TYPE(holding_record, struct holding, enum share_kind kind,
            const uint8_t holder[ACCOUNT_KEY_BYTES]);
/* The bytes with which a file or hook counts in that holding. */
RECORD_TYPE(held_item_record, struct bytes, enum share_kind kind,
            const uint8_t holder[ACCOUNT_KEY_BYTES], const uint8_t id[SHARE_ID_BYTES]);
/* An enum share_recount. */
RECORD_TYPE(recount_record, struct bytes, void);

/* ---- commands ---- */

/* The numbers are stored. Each may be applied twice. */
enum share_operation {
    SHARE_BEGIN_RECOUNT = 1,
    SHARE_COUNT_FILES = 2, /* ids */
    SHARE_COUNT_HOOKS = 3, /* ids */
    SHARE_END_RECOUNT = 4,
    SHARE_DELETE_FILES = 5, /* ids; their messages stay */
};

/* The value of a COMMAND_SHARES. */
struct share_change {
    uint64_t operation;
    struct bytes ids;
    struct bytes user_id; /* format 12: in the first step of a deletion, for its admin event */
};
void share_change_encode(const struct share_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int share_change_decode(struct bytes data, struct share_change *out);
const char *share_change_name(const struct share_change *change);

#endif
