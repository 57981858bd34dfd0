/* Makes the log entry of a struct trash_change. */
#include "chat/trash/trash.h"

void trash_append_command(const struct trash_change *change, struct command command,
                          struct buf *out)
{
    struct buf value = {0};
    trash_change_encode(change, &value);
    command.kind = COMMAND_TRASH;
    command.value = buf_bytes(&value);
    command_encode(&command, out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
}
