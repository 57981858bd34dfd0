/* Changes groups, and finds whom they mention. For the files of apply, with the chat's lock held.
 */
#ifndef RAFTOGRAM_CHAT_APPLY_GROUPS_H
#define RAFTOGRAM_CHAT_APPLY_GROUPS_H

#include "chat/attention/apply_shared.h"

[[nodiscard]] int apply_group(struct chat *chat, const struct command *command,
                              struct command_result *out);

/* Appends the part of a message's stored mentions that is about groups (store/message.h), or
 * nothing if none counts. `ids` is a list of what the message names, and is no account. The first
 * group that would exceed a limit is left out, and so are the later ones. A large group is
 * ignored. */
void groups_add_mentions(const struct attended *at, const struct command *message, struct bytes ids,
                         struct buf *out);

#endif
