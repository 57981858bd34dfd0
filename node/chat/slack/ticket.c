#include "chat/slack/ticket.h"

#include "chat/command.h"

void ticket_command_encode(const struct ticket_change *change, struct buf *out)
{
    struct buf value = {0};
    ticket_change_encode(change, &value);
    command_encode(&(struct command){.kind = COMMAND_TICKET, .value = buf_bytes(&value)}, out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
}
