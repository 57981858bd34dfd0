/* Applies what changes the records of Socket Mode. With the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_SLACK_H
#define RAFTOGRAM_CHAT_APPLY_SLACK_H

#include "chat/apply_base.h"

[[nodiscard]] int apply_slack(struct chat *chat, const struct command *command,
                              struct command_result *out);
/* `deletion` is about to become the next message of the pinned channel. */
[[nodiscard]] int slack_note_deletion(struct chat *chat, const struct overlay_channel *channel,
                                      const struct command *deletion, const struct message *target);

#endif
