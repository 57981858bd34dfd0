/* Encodes the command of calls. */
#include "chat/calls/call_command.h"

void call_append_command(const struct call_change *change, const struct command_guard *guard,
                         struct buf *out)
{
    SCOPED(buf) value = {};
    call_change_encode(change, &value);
    command_encode(&(struct command){.kind = COMMAND_CALL,
                                     .value = buf_bytes(&value),
                                     .guard = guard != NULL ? *guard : (struct command_guard){}},
                   out);
    out->failed |= buf_failed(&value);
}
