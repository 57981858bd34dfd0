/* Applies the commands of scheduled messages. For this folder, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_SCHEDULED_H
#define RAFTOGRAM_CHAT_APPLY_SCHEDULED_H

#include "chat/scheduled/apply_list.h"

[[nodiscard]] int apply_scheduled(struct chat *chat, const struct command *command,
                                  struct command_result *out);
[[nodiscard]] int apply_send_due(struct chat *chat, const struct command *command,
                                 struct command_result *out);

/* ---- apply_destination.c ---- */

/* Gives a scheduled_message() what dispatch and the leader give a live one. */
void scheduled_complete(struct command *message, const struct command *command,
                        const struct scheduled_claims *claims);

/* The direct channel that a command has created. There is at most one, since the entry's index is
 * its number. */
struct opening {
    struct overlay_channel *channel;
    bool had_conversations;
};
/* Returns the author's own direct channel, which is not pinned. A new one is hidden until its first
 * message. NULL: an error, or only a later entry can create it. */
struct overlay_channel *scheduled_open_own(struct record_access *records,
                                           const struct command *command,
                                           const struct scheduled *scheduled,
                                           struct opening *opening);
/* For a command that fails. It must not have touched another channel since. */
void scheduled_undo_opening(struct chat *chat, const struct opening *opening);

#endif
