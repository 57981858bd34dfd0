/* Who may add others to a private channel: CHANNEL_ADD_OTHERS. Stored commands keep the older rule
 * that any member may, so dispatch and the leader's check decide this one, and not apply. These may
 * read the store. Any thread. */
#ifndef RAFTOGRAM_DISPATCH_ACCESS_ADDING_H
#define RAFTOGRAM_DISPATCH_ACCESS_ADDING_H

#include "dispatch/command_rows.h"

/* Sets `is_bot`, unless the caller's roles make that look-up unnecessary. */
void adding_describe(const struct access_view *view, struct caller_facts *caller);

/* For prepare() of AddChannelMembers: has the call checked before it is submitted. */
void adding_prepare(struct work *work);
/* Refuses the call if this rule forbids it in a channel that the caller is a member of. Apply
 * decides everything else. False: the call has been ended. */
[[nodiscard]] bool adding_check(struct work *work, struct bytes channel_id);
/* The leader's check of a forwarded AddChannelMembers. */
enum node_outcome adding_check_forwarded(const struct leader_check *leader,
                                         const struct command *command);

#endif
