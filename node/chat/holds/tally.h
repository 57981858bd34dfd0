/* Counts a hold's conversations, and what its release would destroy. Any thread. */
#ifndef RAFTOGRAM_CHAT_HOLDS_TALLY_H
#define RAFTOGRAM_CHAT_HOLDS_TALLY_H

#include "chat/holds/hold_queries.h"

enum tally_stage { TALLY_CHANNEL, TALLY_DELETED, TALLY_FILES, TALLY_ROWS };

/* Starts zeroed, apart from the inputs. */
struct hold_tally {
    /* In. */
    struct hold_scope *scope;
    uint64_t trash_ms; /* defaults.trash */
    uint64_t restored_ms;
    int64_t now_ms;
    /* Out. Edits and reactions are not counted. */
    uint64_t conversation_count;
    uint64_t message_count;
    uint64_t file_count;
    bool is_done;
    /* Where it goes on. */
    enum tally_stage stage;
    struct channel_info channel;
    bool is_expired; /* the channel would leave the trash */
    struct record_key after;
    struct walk_range rows;
};

/* Reads for one step. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int hold_tally_step(struct chat *chat, struct hold_tally *tally);

#endif
