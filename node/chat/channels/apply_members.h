/* Commands that create private channels, change their members, and set topics. For apply.c alone,
 * with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_MEMBERS_H
#define RAFTOGRAM_CHAT_APPLY_MEMBERS_H

#include "chat/apply_base.h"

[[nodiscard]] int apply_create_private(struct chat *chat, uint64_t index,
                                       const struct command *command, struct command_result *out);
/* ADD_MEMBERS, REMOVE_MEMBER, SET_OWNER and SET_TOPIC. */
[[nodiscard]] int apply_change_conversation(struct chat *chat, const struct command *command,
                                            struct command_result *out);
/* An ADD_MEMBERS within an import, which may later remove them again. */
[[nodiscard]] int apply_add_imported_members(struct chat *chat, const struct command *command);
/* Adds the people of command->payload, a list, to a pinned private channel, or removes them, as a
 * manager who is no member would. The command is an ADD_MEMBERS or a REMOVE_MEMBER. It adds only as
 * many as fit, and removes only those whom grants_allow_removal(). The channel outlives its last
 * member, because a group may bring new ones, of whom the first then owns it. */
[[nodiscard]] int apply_group_membership(struct chat *chat, const struct command *command,
                                         struct overlay_channel *channel);
/* The same for a REMOVE_MEMBER, which takes out anybody (restrictions/restrictions.h). */
[[nodiscard]] int apply_restored_removal(struct chat *chat, const struct command *command,
                                         struct overlay_channel *channel);

#endif
