/* The value of the command of end users. Other modules call end_user_change_append_command(). */
#ifndef RAFTOGRAM_CHAT_END_USER_COMMAND_H
#define RAFTOGRAM_CHAT_END_USER_COMMAND_H

#include "chat/end_users/end_user.h"

void end_user_change_encode(const struct end_user_change *change, struct buf *out);

#endif
