/* Encodes the organization's command. */
#include "chat/organization/organization.h"

#include "chat/command.h"

void organization_encode_command(const struct organization_change *change, struct buf *out)
{
    struct buf value = {0};
    organization_change_encode(change, &value);
    command_encode(&(struct command){.kind = COMMAND_ORGANIZATION, .value = buf_bytes(&value)},
                   out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
}
