/* Reads shares, as of chat_applied() or later. Any thread.
 * Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_SHARE_QUERIES_H
#define RAFTOGRAM_CHAT_SHARE_QUERIES_H

#include "chat/accounts/shares.h"
#include "chat/chat.h"

/* True once a recount is complete. Every member then understands COMMAND_SHARES_FORMAT. */
bool chat_has_holdings(struct chat *chat);

/* Ids of files or hooks, ascending. */
struct id_page {
    size_t count; /* 0: at the start, or past the end */
    uint8_t ids[SHARE_STEP_IDS][SHARE_ID_BYTES];
};
/* Replaces the page with the next one of the records whose key is `prefix` and an id. */
[[nodiscard]] int chat_turn_id_page(struct chat *chat, struct record_key prefix,
                                    struct id_page *page);
/* The same for the items that SHARE_COUNT_FILES or SHARE_COUNT_HOOKS counts. */
[[nodiscard]] int chat_turn_counted_page(struct chat *chat, enum share_operation operation,
                                         struct id_page *page);

struct held_files {
    struct share share;
    struct holding holding;
};
/* Appends a struct held_files for each holder of files. */
[[nodiscard]] int chat_list_file_holders(struct chat *chat, struct buf *out);

#endif
