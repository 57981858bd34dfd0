/* Finds out whether an import from Slack has brought an account. */
#ifndef RAFTOGRAM_CHAT_IMPORT_ORIGIN_H
#define RAFTOGRAM_CHAT_IMPORT_ORIGIN_H

#include "chat/chat.h"

enum origin {
    ORIGIN_UNKNOWN, /* no imported history was found */
    ORIGIN_SLACK,
    ORIGIN_OTHER,
};

/* For a reader's thread. ORIGIN_SLACK and ORIGIN_OTHER may take a scan, so the process keeps
 * them for up to an hour.
 * Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int chat_find_origin(struct chat *chat, struct bytes user_id, int64_t now_ms,
                                   enum origin *out);

#endif
