/* Reads the published setting. */
#include "chat/link_previews/setting.h"
#include "chat/records/record_queries.h"

int chat_has_link_previews(struct chat *chat, bool *out)
{
    struct link_previews_setting setting;
    const int rc = CHAT_READ(chat, NULL, &setting, link_previews_record);
    if (rc == 0) {
        *out = setting.is_enabled != 0;
    }
    return rc;
}
