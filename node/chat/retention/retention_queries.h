/* Which channels a policy concerns. Any thread. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_RETENTION_QUERIES_H
#define RAFTOGRAM_CHAT_RETENTION_QUERIES_H

#include "chat/chat.h"
#include "chat/retention/retention.h"

/* All zero if there is none. */
[[nodiscard]] int chat_get_retention(struct chat *chat, struct retention_policy *out);

/* Remembers which private channels are direct, since only a record says so. Zeroed at first. */
#define RETENTION_KINDS 16384
struct retention_kinds {
    uint64_t lives[RETENTION_KINDS]; /* twice the life, and 1 if it is direct */
};

/* Finds the age that the channel's oldest message is over at that time; 0: it is over none. */
[[nodiscard]] int chat_find_exceeded_age(struct chat *chat, const struct retention_ages *ages,
                                         const struct channel_info *channel, int64_t now_ms,
                                         struct retention_kinds *kinds, uint64_t *age_ms);

#endif
