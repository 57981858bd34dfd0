/* Encodes the command of profiles. */
#include "chat/command.h"
#include "chat/profiles/profile.h"

void profile_encode_command(const struct profile_change *change, struct buf *out)
{
    SCOPED(buf) value = {};
    profile_change_encode(change, &value);
    command_encode(&(struct command){.kind = COMMAND_PROFILE, .value = buf_bytes(&value)}, out);
    out->failed |= buf_failed(&value);
}
