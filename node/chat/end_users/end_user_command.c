/* Encodes the command of end users. */
#include "chat/end_users/end_user_command.h"

#include "chat/command.h"

void end_user_change_append_command(const struct end_user_change *change, struct buf *out)
{
    SCOPED(buf) value = {};
    end_user_change_encode(change, &value);
    command_encode(&(struct command){.kind = COMMAND_END_USER, .value = buf_bytes(&value)}, out);
    out->failed |= buf_failed(&value);
}
