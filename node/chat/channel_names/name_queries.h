/* Reads what names.h describes. Any thread. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_NAME_QUERIES_H
#define RAFTOGRAM_CHAT_NAME_QUERIES_H

#include "chat/chat.h"

/* Finds what Slack's ts adds to the channel's sequences. */
[[nodiscard]] int chat_find_ts_offset(struct chat *chat, const struct channel_info *channel,
                                      uint32_t *out);

#endif
