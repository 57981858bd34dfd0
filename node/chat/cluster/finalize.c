/* The encoding of the command that finalizes an upgrade. */
#include "chat/cluster/finalize.h"

#include "base/check.h"
#include "chat/cluster/finalize_value.h"
#include "chat/command.h"

static_assert(COMMAND_FORMAT_VERSION == 14,
              "a newer format needs a finalize command of that format, or it fences nothing");

void finalize_encode_command(unsigned format, struct buf *out)
{
    CHECK(format >= COMMAND_FINALIZE_FORMAT);
    CHECK(format <= COMMAND_FORMAT_VERSION);
    const enum command_kind kind = format == 14   ? COMMAND_FINALIZE_14
                                   : format == 13 ? COMMAND_FINALIZE_13
                                   : format == 12 ? COMMAND_FINALIZE_12
                                                  : COMMAND_FINALIZE_UPGRADE;
    struct buf value = {0};
    finalize_encode(&(struct finalize){format}, &value);
    command_encode(&(struct command){.kind = kind, .value = buf_bytes(&value)}, out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
}
