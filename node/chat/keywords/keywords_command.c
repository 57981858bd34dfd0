/* Encodes the command of keywords. */
#include "chat/command.h"
#include "chat/keywords/keywords.h"

void keywords_encode_command(const struct keywords_change *change, struct buf *out)
{
    SCOPED(buf) value = {};
    keywords_change_encode(change, &value);
    command_encode(&(struct command){.kind = COMMAND_KEYWORDS, .value = buf_bytes(&value)}, out);
    out->failed |= buf_failed(&value);
}
