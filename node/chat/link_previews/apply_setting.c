/* Reads the setting during a command. */
#include "chat/apply_record_access.h"
#include "chat/link_previews/setting.h"

bool records_has_link_previews(struct record_access *records)
{
    struct link_previews_setting setting;
    RECORDS_GET(records, &setting, link_previews_record);
    return setting.is_enabled != 0;
}
