/* Binds callers to their shares (chat/accounts/shares.h), and runs the recount that shares need.
 * One thread, which runs only while calls wait for it, does what takes several commands. */
#ifndef RAFTOGRAM_DISPATCH_SHARES_H
#define RAFTOGRAM_DISPATCH_SHARES_H

#include "chat/accounts/shares.h"
#include "dispatch/dispatch.h"

struct shares;
struct work;

[[nodiscard]] struct shares *shares_create(struct dispatch *dispatch);
/* After dispatch_streams_finish(). Accepts NULL. */
void shares_destroy(struct shares *shares);

/* Returns the `share` of the caller's command. 0: none is configured, the caller has `users`, or no
 * recount is complete. */
uint64_t shares_limit(struct work *work, enum share_kind kind);
/* Calls `next`, on any thread, when shares_limit() is ready. A failed recount ends the call. */
void shares_prepare(struct work *work, enum share_kind kind, void (*next)(struct work *work));
/* Calls `next` after a recount, on a thread that may wait, or ends the call. */
void shares_run(struct work *work, void (*next)(struct work *work));
/* Proposes a change, as awaited_propose() does. */
[[nodiscard]] bool shares_propose(struct dispatch *dispatch, const struct dispatch_call *call,
                                  const struct share_change *change,
                                  struct dispatch_status *status);

#endif
