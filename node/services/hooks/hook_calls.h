/* What the handlers of raftogram.v1.Hooks share. */
#ifndef RAFTOGRAM_SERVICES_HOOK_CALLS_H
#define RAFTOGRAM_SERVICES_HOOK_CALLS_H

#include "dispatch/handler.h"
#include "raftogram/v1/hooks.pb-c.h"
#include "services/hooks/hook_access.h"

/* For a look-up in work->start that has failed: this node may lag. Runs start() again when it has
 * caught up. False: that was done before, and the result stands. */
bool hook_call_look_again(struct work *work, int error);
/* Submits the change, by the call's principal, for a channel that channel_access_find() has found.
 */
void hook_call_submit(struct work *work, const struct hook_change *change,
                      const struct channel_info *channel, struct bytes payload);
/* The same for a creation, with the result of shares_limit(). */
void hook_call_submit_in_share(struct work *work, const struct hook_change *change,
                               const struct channel_info *channel, struct bytes payload,
                               uint64_t share);
/* `mentions` is empty, or has one entry (chat/attention/mention_list.h). */
void hook_call_submit_post(struct work *work, const struct hook_change *change,
                           const struct channel_info *channel, struct bytes text,
                           struct bytes mentions);

#endif
