/* Dispatch's part of the rule about a channel's managers (chat/channels/managers.h).
 *
 * A method for managers has the permission AUTH_MANAGE | AUTH_CREATE, without METHOD_FOR_CREATOR.
 * Its prepare() puts claims_prepare() into the command's value, its apply calls
 * apply_find_managed(), and its rule is trial_check_claims(). */
#ifndef RAFTOGRAM_DISPATCH_CLAIMS_H
#define RAFTOGRAM_DISPATCH_CLAIMS_H

#include "chat/channels/managers.h"
#include "dispatch/command_rows.h"

/* Returns the caller's claims about this channel, and names the caller in the guard of `command`.
 */
uint64_t claims_prepare(struct work *work, struct bytes channel_id, struct command *command);

/* For a command that a policy may restrict: sets its option `claims`, and names the caller in its
 * guard, if its channel may have one (chat/policy/policy_queries.h). */
void claims_state(struct work *work, struct command *command);

/* For reads: the claims of a view's caller, whatever its permission. NULL: auth.mode is off. */
uint64_t claims_of_view(const struct access_view *view, struct bytes channel_id);

/* The leader's check of the method's permission on the channel, and of the claims. */
enum node_outcome trial_check_claims(const struct trial *trial, struct bytes channel_id,
                                     uint64_t claims);

#endif
