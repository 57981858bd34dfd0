/* Encodes the command of global hooks. */
#include "chat/hooks/global_hook_command.h"

void global_hook_append_command(const struct global_hook_change *change, struct command command,
                                struct buf *out)
{
    SCOPED(buf) value = {};
    global_hook_change_encode(change, &value);
    command.kind = COMMAND_GLOBAL_HOOK;
    command.value = buf_bytes(&value);
    command_encode(&command, out);
    out->failed |= buf_failed(&value);
}
