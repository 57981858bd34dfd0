/* The work on follows, joins and inboxes that is too large for one command, so that the leader has
 * it done in steps. Apply keeps the position of each task in a record, and a command only names the
 * task.
 *
 * The *backfill* runs once, when COMMAND_UPKEEP_FORMAT comes into use. It indexes the follows from
 * before, orders a sweep for every account that has been in a private channel, and enters the
 * accounts' joins into the index of joined readers.
 *
 * A *sweep* ends a reader's follows in private channels that they have left, and then removes the
 * items of their inbox that membership hides. Each removal of a member orders one, because hidden
 * items slow down their reader's inbox, and anybody can cause them. */
#ifndef RAFTOGRAM_CHAT_UPKEEP_H
#define RAFTOGRAM_CHAT_UPKEEP_H

#include "chat/attention/attention.h"

#define UPKEEP_CHANGE_BYTES_MAX 64
#ifndef UPKEEP_STEP_RECORDS
#define UPKEEP_STEP_RECORDS 256 /* that one command looks at */
#endif

struct chat;

/* The value of a COMMAND_UPKEEP. */
struct upkeep_change {
    struct bytes reader; /* the struct reader_key whose sweep goes on; empty: the backfill does */
};
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int upkeep_change_decode(struct bytes value, struct upkeep_change *out);
void upkeep_change_encode(const struct upkeep_change *change, struct buf *out);

enum backfill_stage { BACKFILL_FOLLOWS, BACKFILL_ACCOUNTS, BACKFILL_JOINS, BACKFILL_DONE };

struct follow_backfill {
    uint64_t stage;
    struct bytes channel_id;
    struct bytes after;   /* a key; empty: that channel, or that account, is done */
    struct bytes user_id; /* whose joins are being indexed */
};
RECORD_TYPE(follow_backfill_record, struct follow_backfill, void);

enum sweep_stage { SWEEP_FOLLOWS, SWEEP_ITEMS };

struct inbox_sweep {
    struct bytes user_id;
    uint64_t stage;
    struct bytes after;   /* a key; empty: the stage begins */
    uint64_t is_repeated; /* another removal came meanwhile */
};
RECORD_TYPE(inbox_sweep_record, struct inbox_sweep, const struct reader_key *reader);

/* For apply, in a cluster that has no follows or joins from before. */
[[nodiscard]] int attention_skip_backfill(struct chat *chat);

/* ---- upkeep_steps.c; any thread ---- */

/* Appends the whole command. */
void upkeep_append_command(const struct upkeep_change *change, struct buf *out);
/* True once COMMAND_UPKEEP_FORMAT is in use. */
bool chat_has_upkeep(const struct chat *chat);
/* Appends the next command to `out`. Readers take turns: `turn` is the key of the last one's sweep,
 * and empty at first. Errors: ERR_NOT_FOUND (nothing is left to do), those of the store. */
[[nodiscard]] int upkeep_find_step(struct chat *chat, struct record_key *turn, struct buf *out);

#endif
