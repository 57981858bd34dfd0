/* The value of the command of tickets. */
#include "chat/channels/conversation.h"
#include "chat/record_codec.h"
#include "chat/slack/ticket.h"

static const struct record_field fields[] = {
    RECORD_BYTES(ticket_change, secret, TICKET_SECRET_BYTES),
    RECORD_BYTES(ticket_change, channel_id, PRIVATE_ID_BYTES),
    RECORD_NUMBER(ticket_change, sequence),
};

void ticket_change_encode(const struct ticket_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}

bool ticket_change_decode(struct bytes value, struct ticket_change *out)
{
    return record_decode(fields, RECORD_COUNT(fields), value, out) == 0 &&
           (out->secret.size == TICKET_SECRET_BYTES
                ? out->channel_id.size == 0
                : out->secret.size == 0 && out->channel_id.size == PRIVATE_ID_BYTES);
}
