/* Whether a hook may act, which it does for its creator. This goes by what this node has applied,
 * and may read the store. Any thread. */
#ifndef RAFTOGRAM_SERVICES_HOOK_ACCESS_H
#define RAFTOGRAM_SERVICES_HOOK_ACCESS_H

#include "chat/hooks/hook_queries.h"
#include "dispatch/access/channel_access.h"

/* What the creator of a hook of this kind must be allowed. */
static inline enum channel_action hook_action_of(uint64_t kind)
{
    return kind == HOOK_INCOMING ? CHANNEL_POST_BY_HOOK : CHANNEL_READ_BY_HOOK;
}

/* Finds the hook's channel as its creator sees it. `*creator` is the caller's, for
 * principal_drop(); NULL with auth.mode off.
 * Errors: ERR_NOT_FOUND (the channel is gone), ERR_ACCESS (the hook is paused), those of the store.
 */
[[nodiscard]] int hook_check(struct dispatch *dispatch, const struct hook *hook,
                             struct channel_info *channel, struct principal **creator);

/* ---- a public channel's creator, once the action is allowed ----
 * Errors: ERR_ACCESS, ERR_NOT_FOUND, those of the store. */

/* An incoming hook is exempt from a policy, so adding one takes what adding a poster does. */
[[nodiscard]] int hook_check_addition(struct dispatch *dispatch,
                                      const struct dispatch_caller *caller, struct bytes stored_id,
                                      uint64_t kind);
/* A channel's creator must not end what a holder of `manage` runs there. */
[[nodiscard]] int hook_check_deletion(struct dispatch *dispatch,
                                      const struct dispatch_caller *caller,
                                      const struct hook *hook);
/* True if the caller has hooks in this channel only as its creator. */
bool hook_is_by_creator(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        struct bytes stored_id);

#endif
