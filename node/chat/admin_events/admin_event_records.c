/* The records of admin events. */
#include "chat/admin_events/admin_event.h"
#include "chat/records/record_type.h"

static const struct record_field fields[] = {
    RECORD_NUMBER(admin_event, unix_ms),
    RECORD_FIELD(admin_event, actor_id, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_FIELD(admin_event, method, ADMIN_EVENT_METHOD_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(admin_event, target, COMMAND_ID_BYTES_MAX, MEANS_TEXT),
    RECORD_NUMBER(admin_event, is_of_channel),
    RECORD_NUMBER(admin_event, order),
};

const struct record_type admin_event_record = {
    .name = "admin event",
    .format = 11,
    .key = {KEY_TAG("Ye"), KEY_NUMBER("list", 1), KEY_NEWEST_SEQUENCE},
    .value = {VALUE_STRUCT(admin_event, fields)},
    .on_export = EXPORTED,
    .if_lost = "left out",
    .on_erasure = POLICY_KEPT("it holds only ids, and shows who erased the account"),
    .on_channel_deletion = POLICY_KEPT("it shows who deleted the channel"),
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const admin_event_records[] = {
    &admin_event_record,
    NULL,
};
