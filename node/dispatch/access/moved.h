/* The former id of a channel that was made private (chat/make_private/move.h). Only a member learns
 * where it leads. These may read the store. */
#ifndef RAFTOGRAM_DISPATCH_MOVED_H
#define RAFTOGRAM_DISPATCH_MOVED_H

#include "dispatch/access/channel_access.h"

/* Turns a refusal of the former id into CHANNEL_MOVED if the caller is a member. Leaves every other
 * status as it is. */
void moved_amend_status(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        struct bytes channel_id, struct dispatch_status *status);
/* True for the statuses that it may change. */
bool moved_may_amend(const struct dispatch_status *status);

/* As channel_lister_find(), for an id that a record holds. */
[[nodiscard]] int moved_find_listed(struct chat *chat, const struct channel_lister *lister,
                                    struct bytes stored_id, struct channel_info *out);
/* Finds the channel that had this id, if the lister's reader is a member.
 * Errors: ERR_NOT_FOUND, those of the store. */
[[nodiscard]] int moved_find_own(struct chat *chat, const struct channel_lister *lister,
                                 struct bytes former_id, struct channel_info *out);

#endif
