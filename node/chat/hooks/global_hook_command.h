/* The value of the command of global hooks. Other modules call global_hook_append_command(). */
#ifndef RAFTOGRAM_CHAT_GLOBAL_HOOK_COMMAND_H
#define RAFTOGRAM_CHAT_GLOBAL_HOOK_COMMAND_H

#include "chat/hooks/global_hook.h"

void global_hook_change_encode(const struct global_hook_change *change, struct buf *out);

#endif
