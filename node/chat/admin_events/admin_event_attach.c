/* Adds an event to an encoded command. */
#include "chat/admin_events/admin_event.h"

void admin_event_attach(const struct admin_event *event, struct buf *command)
{
    struct command decoded;
    if (buf_failed(command) || command_decode(buf_bytes(command), &decoded) != 0) {
        command->failed = true;
        return;
    }
    struct buf option = {0};
    struct buf whole = {0};
    admin_event_encode(event, &option);
    decoded.event = buf_bytes(&option);
    command_encode(&decoded, &whole);
    buf_reset(command);
    buf_append(command, whole.data, whole.size);
    command->failed |= buf_failed(&option) || buf_failed(&whole);
    buf_finish(&option);
    buf_finish(&whole);
}
