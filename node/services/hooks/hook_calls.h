/* What the handlers of raftogram.v1.Hooks share. */
#ifndef RAFTOGRAM_SERVICES_HOOK_CALLS_H
#define RAFTOGRAM_SERVICES_HOOK_CALLS_H

#include "dispatch/handler.h"
#include "raftogram/v1/hooks.pb-c.h"
#include "services/hooks/hook_access.h"

/* For a look-up in work->start that has failed: this node may lag. Runs start() again when it has
 * caught up. False: that was done before, and the result stands. */
[[nodiscard]] bool hook_call_look_again(struct work *work, int error);
/* Submits the change, by the call's principal, for a channel that channel_access_find() has found.
 * `command` has what the change needs besides: the payload, the result of shares_limit(), or
 * mentions with one entry (chat/attention/mention_list.h). */
void hook_call_submit(struct work *work, const struct hook_change *change,
                      const struct channel_info *channel, struct command *command);
/* The same for a global hook, which needs no channel. Sets the change's hook_id. */
void hook_call_submit_global(struct work *work, const uint8_t id[HOOK_ID_BYTES],
                             struct global_hook_change change);

#endif
