/* Access checks for webhooks. A hook acts for its creator, so it is paused while the creator lacks
 * the permission. The checks use what this node has applied, and may read the store. Any thread. */
#ifndef RAFTOGRAM_SERVICES_HOOK_ACCESS_H
#define RAFTOGRAM_SERVICES_HOOK_ACCESS_H

#include "chat/hooks/hook_queries.h"
#include "dispatch/access/channel_access.h"

/* What creating or adopting a global hook needs. hook_check() decides about each delivery. */
#define GLOBAL_HOOK_RIGHT AUTH_PRIVATE_ACCESS

/* Returns the action that the creator of a hook of this kind must be allowed in its channel. */
static inline enum channel_action hook_action_of(uint64_t kind)
{
    return kind == HOOK_INCOMING ? CHANNEL_POST_BY_HOOK : CHANNEL_READ_BY_HOOK;
}

/* Checks that the hook may act, and finds its channel as its creator sees it. The caller releases
 * `*creator` with principal_drop(); it is NULL with auth.mode off. A global hook has no channel,
 * and needs `access`.
 * Errors: ERR_NOT_FOUND (the channel is gone), ERR_ACCESS (the hook is paused), store errors. */
[[nodiscard]] int hook_check(struct dispatch *dispatch, const struct hook *hook,
                             struct channel_info *channel, struct principal **creator);

/* ---- further checks for a caller who manages hooks only as a public channel's creator ---- Call
 * them once the action itself is allowed.
 * Errors: ERR_ACCESS, ERR_NOT_FOUND, store errors. */

/* An incoming hook bypasses the posting policy, so only somebody who may change the policy may add
 * one. */
[[nodiscard]] int hook_check_addition(struct dispatch *dispatch,
                                      const struct dispatch_caller *caller, struct bytes stored_id,
                                      uint64_t kind);
/* The channel's creator may delete their own hooks and paused ones, but not a working hook that
 * somebody with `manage` has added. */
[[nodiscard]] int hook_check_deletion(struct dispatch *dispatch,
                                      const struct dispatch_caller *caller,
                                      const struct hook *hook);
/* True if the channel is public and the caller lacks `manage` on it, so that only being its creator
 * can let them manage its hooks. */
bool hook_is_by_creator(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        struct bytes stored_id);

#endif
