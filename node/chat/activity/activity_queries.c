/* Last activities, and messages by week. */
#include "chat/activity/activity_queries.h"

#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/messages/history.h"
#include "chat/records/record_queries.h"

#define EPOCH_AFTER_MONDAY_MS (3 * (int64_t)ACTIVITY_DAY_MS) /* 1970 began on a Thursday */

int chat_get_last_activity(struct chat *chat, struct bytes user_id, uint64_t *day_ms)
{
    struct last_activity stored;
    const int rc = CHAT_READ(chat, NULL, &stored, last_activity_record, user_id);
    if (rc == 0) {
        *day_ms = stored.day_unix_ms;
    }
    return rc;
}

static int find_use_new(struct chat *chat, const uint8_t id[ACCOUNT_KEY_BYTES], uint64_t day_ms,
                        int64_t now_ms, bool *out)
{
    SCOPED(buf) memory = {};
    struct account_token token;
    const int rc = chat_find_token(chat, id, &memory, &token);
    if (rc == 0 || rc == ERR_NOT_FOUND) {
        *out = rc == 0 && activity_replaces(day_ms, token.used_day_ms, activity_day_of(now_ms));
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int chat_is_activity_new(struct chat *chat, struct bytes user_id, uint64_t day_ms, int64_t now_ms,
                         bool *out)
{
    uint8_t token_id[ACCOUNT_KEY_BYTES];
    if (activity_read_token(user_id, token_id)) {
        return find_use_new(chat, token_id, day_ms, now_ms, out);
    }
    uint64_t stored_ms = 0;
    int rc = chat_get_last_activity(chat, user_id, &stored_ms);
    if (rc != 0) {
        return rc;
    }
    SCOPED(buf) memory = {};
    struct account account;
    rc = chat_find_account(chat, user_id, &memory, &account);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    *out = rc == 0 && activity_is_kept_for(&account) &&
           activity_replaces(day_ms, stored_ms, activity_day_of(now_ms));
    return 0;
}

struct activity_weeks activity_weeks_until(int64_t now_ms)
{
    const int64_t monday_ms = now_ms - (now_ms + EPOCH_AFTER_MONDAY_MS) % ACTIVITY_WEEK_MS;
    return (struct activity_weeks){.start_ms = monday_ms - (ACTIVITY_WEEKS - 1) * ACTIVITY_WEEK_MS};
}

int chat_count_weeks(struct chat *chat, const struct channel_info *channel,
                     struct activity_weeks *weeks)
{
    const int64_t last_ms = channel->last_timestamp_ms;
    int rc = 0;
    struct channel_info rest = *channel; /* ends with the newest message that is not counted yet */
    for (int week = ACTIVITY_WEEKS - 1;
         rc == 0 && week >= 0 && rest.last_sequence >= rest.first_sequence; week--) {
        const int64_t start_ms = weeks->start_ms + week * ACTIVITY_WEEK_MS;
        uint64_t after = last_ms < start_ms ? rest.last_sequence : rest.first_sequence - 1;
        if (rest.first_timestamp_ms < start_ms && start_ms <= last_ms) {
            rc = history_find_time(chat, &rest, start_ms, &after);
        }
        /* A search meets a trim only if the week begins among the oldest messages. */
        if (rc == 0 || rc == ERR_TRIMMED) {
            weeks->counts[week] += rest.last_sequence - after;
            rest.last_sequence = after;
        }
    }
    return rc == ERR_TRIMMED || rc == ERR_NOT_FOUND ? 0 : rc;
}
