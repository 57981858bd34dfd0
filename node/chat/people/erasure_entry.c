/* Builds the log entry of a step of an erasure. */
#include "chat/command.h"
#include "chat/people/erasure_walk.h"

void erasure_append_command(const struct erasure_change *change, struct buf *out)
{
    struct buf value = {0};
    erasure_change_encode(change, &value);
    command_encode(&(struct command){.kind = COMMAND_ERASURE, .value = buf_bytes(&value)}, out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
}
