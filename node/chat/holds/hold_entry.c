/* Encodes whole commands, which apply must not need. */
#include "chat/holds/hold.h"

#include "chat/command.h"

/* Frees `value`. */
static void append(enum command_kind kind, struct buf *value, struct buf *out)
{
    command_encode(&(struct command){.kind = kind, .value = buf_bytes(value)}, out);
    out->failed |= buf_failed(value);
    buf_finish(value);
}

void hold_append_command(const struct hold_change *change, struct buf *out)
{
    struct buf value = {0};
    hold_change_encode(change, &value);
    append(COMMAND_HOLD, &value, out);
}

void coverage_append_command(const struct coverage_change *change, struct buf *out)
{
    struct buf value = {0};
    coverage_change_encode(change, &value);
    append(COMMAND_COVERAGE, &value, out);
}
