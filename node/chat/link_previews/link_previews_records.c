/* The record of the setting. The previews themselves are parts of their messages. */
#include "chat/link_previews/setting.h"
#include "chat/records/record_type.h"

static const struct record_field fields[] = {
    RECORD_NUMBER(link_previews_setting, is_enabled),
};

const struct record_type link_previews_record = {
    .name = "link_previews",
    .format = 14,
    .key = {KEY_TAG("Yp")},
    .value = {VALUE_STRUCT(link_previews_setting, fields)},
    .on_export = EXPORTED,
    .if_lost = "left out; link previews are off until an admin turns them on",
    .has_spare = true, /* without it, a replay would refuse the sends that have previews */
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const link_previews_records[] = {&link_previews_record, NULL};
