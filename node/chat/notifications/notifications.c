/* Encodes the command of notifications. */
#include "chat/notifications/notifications.h"

#include "chat/command.h"

void notifications_encode_command(const struct notifications_change *change, struct buf *out)
{
    struct buf value = {0};
    notifications_change_encode(change, &value);
    command_encode(&(struct command){.kind = COMMAND_NOTIFICATIONS, .value = buf_bytes(&value)},
                   out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
}

void language_encode_command(const struct language_change *change, struct buf *out)
{
    struct buf value = {0};
    language_change_encode(change, &value);
    command_encode(&(struct command){.kind = COMMAND_LANGUAGE, .value = buf_bytes(&value)}, out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
}
