/* The organization's retention policy: the maximum age of messages in public, private and direct
 * channels. Like a channel's own age limit, it is enforced by TRIM_CHANNELS and goes by log time,
 * so all replicas trim alike. Only that command applies it, so it costs a send nothing. */
#ifndef RAFTOGRAM_CHAT_RETENTION_H
#define RAFTOGRAM_CHAT_RETENTION_H

#include "base/cluster.h"
#include "chat/records/record.h"

#define RETENTION_DAY_MS UINT64_C(86400000)
#define RETENTION_AGE_MS_MAX (36525 * RETENTION_DAY_MS)
#define RETENTION_DELAY_MS (7 * RETENTION_DAY_MS)
#define RETENTION_DELAY_MS_MAX (366 * RETENTION_DAY_MS)
#define RETENTION_BYTES_MAX 80 /* of a change, and of the record */

/* 0: for ever. */
struct retention_ages {
    uint64_t public_ms;
    uint64_t private_ms;
    uint64_t direct_ms;
};

/* A longer age takes effect at once. A shorter one destroys messages, so it is *pending* for a
 * delay. Pending ages count from effective_unix_ms on, although the record changes only when the
 * next TRIM_CHANNELS *settles* them. */
struct retention_policy {
    uint64_t public_max_age_ms;
    uint64_t private_max_age_ms;
    uint64_t direct_max_age_ms;
    uint64_t pending_public_max_age_ms;
    uint64_t pending_private_max_age_ms;
    uint64_t pending_direct_max_age_ms;
    uint64_t effective_unix_ms; /* 0: nothing is pending */
    uint64_t set_unix_ms;       /* of what is pending */
};
RECORD_TYPE(retention_record, struct retention_policy, void);

/* Call it after every read of the record. A policy that was pending in a restored backup gets the
 * full RETENTION_DELAY_MS again, because the restore may be meant to undo it. */
void retention_restart_delay(struct retention_policy *policy,
                             const uint8_t cluster_id[CLUSTER_ID_BYTES]);
/* A restored cluster trims nothing for RETENTION_DELAY_MS, because its backup may lack a later hold
 * or a longer limit. Returns when that pause ends, or 0 if `now_ms` is not in one. */
uint64_t retention_pause_end(const uint8_t cluster_id[CLUSTER_ID_BYTES], int64_t now_ms);
static inline bool retention_is_pending(const struct retention_policy *policy, int64_t now_ms)
{
    return (int64_t)policy->effective_unix_ms > now_ms && policy->effective_unix_ms != 0;
}
static inline bool retention_is_unsettled(const struct retention_policy *policy, int64_t now_ms)
{
    return policy->effective_unix_ms != 0 && !retention_is_pending(policy, now_ms);
}
struct retention_ages retention_at(const struct retention_policy *policy, int64_t now_ms);

static inline bool retention_is_over(uint64_t age_ms, int64_t timestamp_ms, int64_t now_ms)
{
    return age_ms != 0 && now_ms > (int64_t)age_ms && timestamp_ms <= now_ms - (int64_t)age_ms;
}

/* The value of a COMMAND_RETENTION. Its result's `items` are the new record. */
struct retention_change {
    uint64_t public_ms;
    uint64_t private_ms;
    uint64_t direct_ms;
    uint64_t delay_ms; /* not 0 */
};
bool retention_change_is_valid(const struct retention_change *change);
struct retention_policy retention_after(const struct retention_policy *before,
                                        const struct retention_change *change, int64_t now_ms);
void retention_change_encode(const struct retention_change *change, struct buf *out);
/* Appends the whole command. */
void retention_append_command(const struct retention_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int retention_change_decode(struct bytes data, struct retention_change *out);
/* For the log and the admin event. */
void retention_change_describe(const struct retention_change *change, struct buf *out);

#endif
