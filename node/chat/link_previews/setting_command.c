/* Encodes the command that turns link previews on or off. */
#include "chat/command.h"
#include "chat/link_previews/setting.h"

void link_previews_encode_command(bool is_enabled, struct buf *out)
{
    SCOPED(buf) value = {};
    RECORD_ENCODE(link_previews_record, &(struct link_previews_setting){is_enabled}, &value);
    command_encode(&(struct command){.kind = COMMAND_LINK_PREVIEWS, .value = buf_bytes(&value)},
                   out);
    out->failed |= buf_failed(&value);
}
