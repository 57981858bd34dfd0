/* Notes the messages that are newer than a global hook although their time is earlier (struct
 * global_position). For the files of apply, with the chat's lock held and the channel pinned. */
#ifndef RAFTOGRAM_CHAT_HOOKS_APPLY_BACKDATED_H
#define RAFTOGRAM_CHAT_HOOKS_APPLY_BACKDATED_H

#include "chat/apply_base.h"

/* Call it before appending a message with this time. While the clock is right, it reads records
 * only once after each change of the hooks. */
[[nodiscard]] int hooks_note_message_time(struct chat *chat, const struct overlay_channel *channel,
                                          int64_t time_ms);

#endif
