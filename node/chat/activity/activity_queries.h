/* Reads when people were active, and how much they wrote. Any thread. Errors: ERR_CORRUPT, ERR_IO,
 * ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_ACTIVITY_QUERIES_H
#define RAFTOGRAM_CHAT_ACTIVITY_QUERIES_H

#include "chat/activity/activity.h"
#include "chat/chat.h"

#define ACTIVITY_WEEKS 12
#define ACTIVITY_WEEK_MS (7 * (int64_t)ACTIVITY_DAY_MS)

/* `*day_ms` is 0 if none is known. */
[[nodiscard]] int chat_get_last_activity(struct chat *chat, struct bytes user_id, uint64_t *day_ms);
/* Finds whether a report of this day would change anything. `user_id` may be a token's name. */
[[nodiscard]] int chat_is_activity_new(struct chat *chat, struct bytes user_id, uint64_t day_ms,
                                       int64_t now_ms, bool *out);

struct activity_weeks {
    int64_t start_ms; /* of the oldest week */
    uint64_t counts[ACTIVITY_WEEKS];
};
/* Returns the weeks up to the current one, with no messages yet. */
struct activity_weeks activity_weeks_until(int64_t now_ms);
/* Adds the channel's messages, with a binary search for each week. */
[[nodiscard]] int chat_count_weeks(struct chat *chat, const struct channel_info *channel,
                                   struct activity_weeks *weeks);

#endif
