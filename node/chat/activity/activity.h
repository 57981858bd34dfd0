/* Records the day on which each person was last active, and each token last used. Every node
 * reports its own callers in batches (dispatch/login/active_people.h). A day is stored as the time
 * at which it begins, in UTC. */
#ifndef RAFTOGRAM_CHAT_ACTIVITY_H
#define RAFTOGRAM_CHAT_ACTIVITY_H

#include "chat/accounts/account.h"

#define ACTIVITY_FORMAT 13
#define ACTIVITY_DAY_MS (UINT64_C(24) * 3600 * 1000)
#define ACTIVITY_REPORTED_MAX 256 /* people and tokens in one command */

struct last_activity {
    uint64_t day_unix_ms;
};
RECORD_TYPE(last_activity_record, struct last_activity, struct bytes user_id);

static inline uint64_t activity_day_of(int64_t unix_ms)
{
    return unix_ms > 0 ? (uint64_t)unix_ms / ACTIVITY_DAY_MS * ACTIVITY_DAY_MS : 0;
}

static inline bool activity_is_kept_for(const struct account *account)
{
    return (account->flags & (ACCOUNT_IS_BOT | ACCOUNT_IS_ERASED)) == 0;
}

/* True if a reported day replaces the stored one. A stored day in the future is always replaced: it
 * came from a clock that has since been corrected. */
static inline bool activity_replaces(uint64_t day_ms, uint64_t stored_ms, uint64_t today_ms)
{
    return day_ms > stored_ms || stored_ms > today_ms;
}

/* A report is the value of a COMMAND_ACTIVITY: a list of user ids, each numbered with a day
 * (account_list_next_numbered()). From format 14 on, it also has the names of tokens. */
void activity_report_add(struct buf *report, struct bytes user_id, uint64_t day_ms);
/* Returns how many entries it has; 0 if it is invalid. */
size_t activity_report_count(struct bytes report);
/* A token's name is "#" and its id in hexadecimal. */
void activity_name_token(const uint8_t id[ACCOUNT_KEY_BYTES], char out[ACCOUNT_ID_BYTES_MAX + 1]);
/* Parses such a name, which must be followed by a 0 byte. Returns false if it is not a token's. */
bool activity_read_token(struct bytes name, uint8_t out[ACCOUNT_KEY_BYTES]);
void activity_append_command(struct bytes report, struct buf *out);

#endif
