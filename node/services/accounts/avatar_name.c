/* Reads and writes the name in an avatar_url. */
#include "services/accounts/avatar_name.h"

#include "base/hex.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

bool avatar_name_parse(const char *text, struct avatar_name *out)
{
    const size_t id_size = strcspn(text, "~");
    *out = (struct avatar_name){0};
    if (!account_is_id((struct bytes){text, id_size})) {
        return false;
    }
    memcpy(out->user_id, text, id_size);
    if (text[id_size] == '\0') {
        return true;
    }
    char *end;
    out->sequence = strtoull(text + id_size + 1, &end, 10);
    if (*end != '~') {
        return false;
    }
    const size_t size = strlen(end + 1) / 2;
    return size < sizeof(out->channel_id) && hex_read(end + 1, size, (uint8_t *)out->channel_id);
}

void avatar_name_extend_url(const char *url, const char *channel_id, uint64_t sequence,
                            struct buf *out)
{
    const char *version = strrchr(url, '/');
    buf_printf(out, "%.*s~%" PRIu64 "~", (int)(version - url), url, sequence);
    for (const char *at = channel_id; *at != '\0'; at++) {
        buf_printf(out, "%02x", (unsigned)(uint8_t)*at);
    }
    buf_append_text(out, version);
}
