/* Applies a COMMAND_TRASH, and keeps the trash's records in step with other commands. For the files
 * of apply, with the chat's lock held. Errors: those of apply_base.h. */
#ifndef RAFTOGRAM_CHAT_APPLY_TRASH_H
#define RAFTOGRAM_CHAT_APPLY_TRASH_H

#include "chat/apply_record_access.h"

int apply_trash(struct chat *chat, const struct command *command, struct command_result *out);
/* For a channel that is about to be deleted, from the trash or not. */
int apply_forget_trashed(struct chat *chat, struct overlay_channel *channel);
/* For a private channel in the trash, which is pinned, after an erasure has removed a member. */
void records_set_keeper(struct record_access *records, const struct overlay_channel *channel,
                        struct bytes owner);

#endif
