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
int hook_check(struct dispatch *dispatch, const struct hook *hook, struct channel_info *channel,
               struct principal **creator);

#endif
