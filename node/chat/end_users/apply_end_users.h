/* Changes the records of end users. For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_END_USERS_H
#define RAFTOGRAM_CHAT_APPLY_END_USERS_H

#include "chat/channels/apply_member_list.h"
#include "chat/end_users/end_user.h"

[[nodiscard]] int apply_end_user(struct chat *chat, const struct command *command,
                                 struct command_result *out);

/* Also true for an erased one. */
bool records_is_end_user(struct record_access *records, struct bytes id);
bool records_is_end_user_subject(struct record_access *records, struct bytes subject);
/* Gives an account its subject. Commands in flight that the plain subject has sent then fail. */
void end_users_link(struct record_access *records, struct bytes user_id,
                    const struct end_user *end_user);
/* For an erasure: removes the subject and the metadata. */
void end_users_forget(struct record_access *records, struct bytes user_id);

/* Call it for everybody who joins or leaves a private channel, before the notice is appended. */
void end_users_note_member(struct member_list *members, struct bytes id, bool is_added);

#endif
