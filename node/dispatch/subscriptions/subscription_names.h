/* Under which name a subscriber may appear in a channel's presence. */
#ifndef RAFTOGRAM_DISPATCH_SUBSCRIPTION_NAMES_H
#define RAFTOGRAM_DISPATCH_SUBSCRIPTION_NAMES_H

#include "dispatch/dispatch.h"

/* Does not check membership. False: `status` says why not. */
[[nodiscard]] bool subscription_allow_name(struct dispatch *dispatch,
                                           const struct dispatch_caller *caller,
                                           const char *channel_id, const char *user_id,
                                           struct dispatch_status *status);

#endif
