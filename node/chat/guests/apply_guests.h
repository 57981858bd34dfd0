/* Keeps the memberships of guests (guest.h). For the files of apply, with the chat's lock held and
 * the channel pinned. Only records change, and errors stay in records->rc. */
#ifndef RAFTOGRAM_CHAT_APPLY_GUESTS_H
#define RAFTOGRAM_CHAT_APPLY_GUESTS_H

#include "chat/attention/apply_shared.h"
#include "chat/guests/guest.h"

/* ---- public channels ---- */

/* Gives a guest access. The caller joins them. After a refusal nothing has changed. */
enum command_outcome guests_grant(const struct attended *at, struct bytes user_id);
/* For anybody who leaves or is removed. */
void guests_revoke(const struct attended *at, struct bytes user_id);
/* Before one of these two: records its admin event, if it will change anything. `count` begins at 0
 * for each command. */
void guests_note_event(const struct attended *at, const struct command *command,
                       struct bytes user_id, bool is_added, uint64_t *count);

/* ---- private channels. The caller stores `conversation` ---- */

void guests_note_member(struct record_access *records, uint64_t life, struct bytes subject,
                        struct conversation *conversation);
void guests_note_departure(struct record_access *records, uint64_t life, struct bytes subject,
                           struct conversation *conversation);

/* Ends all memberships of a channel that is being deleted or made private. It sees none that the
 * same command has added. */
void guests_forget_channel(struct record_access *records, uint64_t life,
                           struct conversation *conversation);

/* ---- accounts. These follow the change of ACCOUNT_IS_GUEST ---- */

/* The new guest keeps those of `channels`, a list of public ones, that they have joined. */
enum command_outcome guests_begin(struct record_access *records, struct bytes user_id,
                                  struct bytes channels);
void guests_end(struct record_access *records, struct bytes user_id);
/* Takes the next step of marking the person's private channels, if there is one. */
void guests_mark_more(struct record_access *records, struct bytes user_id);
/* Has the leader mark every guest's private channels again, which passes on those that they own. */
[[nodiscard]] int guests_mark_all(struct chat *chat);

#endif
