/* States a caller's roles in a command (chat/channels/claims.h), and checks that on the leader. */
#ifndef RAFTOGRAM_DISPATCH_SENDER_CLAIMS_H
#define RAFTOGRAM_DISPATCH_SENDER_CLAIMS_H

#include "chat/channels/claims.h"
#include "dispatch/command_rows.h"

/* Writes the claims into the options of a command, or of a message of a batch, and names the sender
 * in its guard if apply needs that. work_prepare_command() does this. `view` is zeroed at first,
 * may be used for further messages, and must be closed. */
void sender_claims_write(struct work *work, struct access_view *view, struct command *command);
/* For a command that has its channel in its value. The caller names the sender. */
struct claims sender_claims_on(struct work *work, struct bytes channel_id);
/* For a command about a channel that channel_access_find() has found. */
void sender_claims_write_found(struct work *work, const struct channel_info *channel,
                               struct command *command);
/* For a channel that the sender must be able to read, beside the one of its command. */
struct claims sender_claims_to_read(const struct auth_rules *rules,
                                    const struct principal *principal, struct bytes channel_id);

/* True if the command can only be for a private channel, and its sender has never been a member of
 * one. Without this check, a caller with no permission at all could fill the log. It may read the
 * store, and is certain only on a node that has caught up. */
bool sender_has_no_channel(struct dispatch *dispatch, struct principal *sender,
                           struct claims claims);

/* The leader's check of the method's permission, and that its own roles grant what is stated. */
enum node_outcome leader_check_claims(const struct leader_check *leader, struct bytes channel_id,
                                      struct claims claims);
/* False if the command claims an exemption from the limit of unopened channels without the roles.
 */
bool leader_check_adder(const struct leader_check *leader, const struct command *command);

#endif
