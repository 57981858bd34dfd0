/* Requests of a call that takes several steps, for a thread that may wait (dispatch_run_apart()).
 * False: `status` says why not. */
#ifndef RAFTOGRAM_DISPATCH_AWAITED_H
#define RAFTOGRAM_DISPATCH_AWAITED_H

#include "dispatch/dispatch.h"

/* Waits for a linearizable read: chat_applied() then covers all that was acknowledged before. */
[[nodiscard]] bool awaited_read(struct dispatch *dispatch, struct dispatch_status *status);
/* Proposes an encoded command that may be applied twice, and waits until this node has applied it.
 * The command gets the guard and the description of the caller, without which a leader refuses it.
 * `call` is NULL for a command that needs no permission. */
[[nodiscard]] bool awaited_propose(struct dispatch *dispatch, const struct dispatch_call *call,
                                   struct buf *command, struct dispatch_status *status);

#endif
