/* What one subject may add to the store in a day, through this node (limits.per_client), and how
 * much and how fast an end user may write (limits.end_users). An allowance starts full, and refills
 * evenly. Callers without a login have none, and neither have holders of `users`, or of `manage` or
 * `access` of `conversations`. Any thread. */
#ifndef RAFTOGRAM_DISPATCH_ALLOWANCES_H
#define RAFTOGRAM_DISPATCH_ALLOWANCES_H

#include <stdint.h>

struct allowances;
struct work;

/* What a call has taken, as the time in which it is refilled; 0: nothing. */
struct allowance_charge {
    uint64_t channel_ns;
    uint64_t bytes_ns;
    bool has_taken_rate;
};

[[nodiscard]] struct allowances *allowances_create(void);
/* Accepts NULL. */
void allowances_destroy(struct allowances *allowances);

/* False for the callers that have no allowance. */
bool allowance_applies(const struct work *work);
/* Counts an end user's write toward their rate, once for a call. False: the call's status says why
 * not. */
[[nodiscard]] bool allowance_take_rate(struct work *work);
/* Takes one channel, at most once for a call. False: the call's status says why not. */
[[nodiscard]] bool allowance_take_channel(struct work *work);
/* Before a command is submitted: takes what it is expected to store, and notes that in its request.
 * False: the call's status says why not. */
[[nodiscard]] bool allowance_reserve_bytes(struct work *work);
/* When that request is done: charges what it has stored instead, even beyond the allowance. */
void allowance_settle_bytes(struct work *work);
/* When the call ends: gives back what was certainly not used. A channel that was charged is logged
 * with its creator. */
void allowance_settle(struct work *work);

#endif
