/* Encodes the command that sets the links. */
#include "chat/organization/links.h"

#include "chat/command.h"

void links_encode_command(const struct links *links, struct buf *out)
{
    struct buf value = {0};
    RECORD_ENCODE(links_record, links, &value);
    command_encode(&(struct command){.kind = COMMAND_LINKS, .value = buf_bytes(&value)}, out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
}
