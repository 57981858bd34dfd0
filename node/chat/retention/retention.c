#include "chat/retention/retention.h"

#include "base/errors.h"
#include "chat/record_codec.h"

#include <inttypes.h>
#include <stdlib.h>

void retention_restart_delay(struct retention_policy *policy,
                             const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    const uint64_t restored_ms = cluster_id_restored_ms(cluster_id);
    if (policy->effective_unix_ms != 0 && policy->set_unix_ms < restored_ms &&
        policy->effective_unix_ms < restored_ms + RETENTION_DELAY_MS) {
        policy->effective_unix_ms = restored_ms + RETENTION_DELAY_MS;
    }
}

uint64_t retention_pause_end(const uint8_t cluster_id[CLUSTER_ID_BYTES], int64_t now_ms)
{
    const uint64_t restored_ms = cluster_id_restored_ms(cluster_id);
    /* A restore that is dated far ahead had a wrong clock. */
    const bool is_near = (uint64_t)llabs(now_ms - (int64_t)restored_ms) < RETENTION_DELAY_MS;
    return restored_ms != 0 && is_near ? restored_ms + RETENTION_DELAY_MS : 0;
}

struct retention_ages retention_at(const struct retention_policy *policy, int64_t now_ms)
{
    if (policy->effective_unix_ms == 0 || retention_is_pending(policy, now_ms)) {
        return (struct retention_ages){policy->public_max_age_ms, policy->private_max_age_ms,
                                       policy->direct_max_age_ms};
    }
    return (struct retention_ages){policy->pending_public_max_age_ms,
                                   policy->pending_private_max_age_ms,
                                   policy->pending_direct_max_age_ms};
}

static uint64_t longer_of(uint64_t one, uint64_t other)
{
    return one == 0 || other == 0 ? 0 : one > other ? one : other;
}

struct retention_policy retention_after(const struct retention_policy *before,
                                        const struct retention_change *change, int64_t now_ms)
{
    const struct retention_ages ages = retention_at(before, now_ms);
    struct retention_policy after = {
        .public_max_age_ms = longer_of(ages.public_ms, change->public_ms),
        .private_max_age_ms = longer_of(ages.private_ms, change->private_ms),
        .direct_max_age_ms = longer_of(ages.direct_ms, change->direct_ms),
    };
    if (after.public_max_age_ms != change->public_ms ||
        after.private_max_age_ms != change->private_ms ||
        after.direct_max_age_ms != change->direct_ms) {
        after.pending_public_max_age_ms = change->public_ms;
        after.pending_private_max_age_ms = change->private_ms;
        after.pending_direct_max_age_ms = change->direct_ms;
        after.set_unix_ms = now_ms > 0 ? (uint64_t)now_ms : 0;
        after.effective_unix_ms = after.set_unix_ms + change->delay_ms;
    }
    return after;
}

/* ---- commands ---- */

static const struct record_field change_fields[] = {
    RECORD_NUMBER(retention_change, public_ms),
    RECORD_NUMBER(retention_change, private_ms),
    RECORD_NUMBER(retention_change, direct_ms),
    RECORD_NUMBER(retention_change, delay_ms),
};

bool retention_change_is_valid(const struct retention_change *change)
{
    return change->public_ms <= RETENTION_AGE_MS_MAX &&
           change->private_ms <= RETENTION_AGE_MS_MAX &&
           change->direct_ms <= RETENTION_AGE_MS_MAX && change->delay_ms != 0 &&
           change->delay_ms <= RETENTION_DELAY_MS_MAX;
}

void retention_change_encode(const struct retention_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
}

int retention_change_decode(struct bytes data, struct retention_change *out)
{
    const int rc = record_decode(change_fields, RECORD_COUNT(change_fields), data, out);
    return rc == 0 && !retention_change_is_valid(out) ? ERR_CORRUPT : rc;
}

void retention_change_describe(const struct retention_change *change, struct buf *out)
{
    buf_printf(out,
               "publicMaxAgeMs=%" PRIu64 " privateMaxAgeMs=%" PRIu64 " directMaxAgeMs=%" PRIu64
               " delayMs=%" PRIu64,
               change->public_ms, change->private_ms, change->direct_ms, change->delay_ms);
}
