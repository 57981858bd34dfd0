/* The value of the command of calls. Other modules call call_append_command(). */
#ifndef RAFTOGRAM_CHAT_CALL_COMMAND_H
#define RAFTOGRAM_CHAT_CALL_COMMAND_H

#include "chat/calls/call.h"

void call_change_encode(const struct call_change *change, struct buf *out);

#endif
