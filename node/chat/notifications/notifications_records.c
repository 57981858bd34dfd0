/* The records of notifications. */
#include "chat/notifications/notifications.h"
#include "chat/records/record_type.h"

static const struct record_field settings_fields[] = {
    RECORD_NUMBER(notification_settings, is_mail_off),
    RECORD_FIELD(notification_settings, time_zone, NOTIFICATIONS_ZONE_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(notification_settings, hours, NOTIFICATIONS_HOURS_BYTES_MAX, MEANS_NUMBERS),
    RECORD_INTERNAL(notification_settings, mail_since_ms, 0),
};

const struct record_type notification_settings_record = {
    .name = "notification settings",
    .format = 11,
    .key = {KEY_TAG("Ns"), KEY_READER},
    .value = {VALUE_STRUCT(notification_settings, settings_fields)},
    .on_export = EXPORTED,
    .if_lost = "left out; the person is notified at all hours, also by mail",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field language_fields[] = {
    RECORD_FIELD(notification_language, tag, NOTIFICATIONS_LANGUAGE_BYTES_MAX, MEANS_TEXT),
};

const struct record_type language_record = {
    .name = "language",
    .format = NOTIFICATIONS_LANGUAGE_FORMAT,
    .key = {KEY_TAG("Nl"), KEY_READER},
    .value = {VALUE_STRUCT(notification_language, language_fields)},
    .on_export = EXPORTED,
    .if_lost = "left out; the person gets the browser's language, and mail in the default one",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field mail_fields[] = {
    RECORD_NUMBER(missed_mail, done_ms),
    RECORD_NUMBER(missed_mail, planned_ms),
    RECORD_NUMBER(missed_mail, mailed_ms),
};

const struct record_type missed_mail_record = {
    .name = "last mail about missed messages",
    .format = 11,
    .key = {KEY_TAG("Nm"), KEY_READER},
    .value = {VALUE_STRUCT(missed_mail, mail_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the person may get a mail twice",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field position_fields[] = {
    RECORD_NUMBER(missed_position, position_ms),
};

const struct record_type missed_position_record = {
    .name = "position of mail about missed messages",
    .format = 11,
    .key = {KEY_TAG("Np")},
    .value = {VALUE_STRUCT(missed_position, position_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; messages that were waiting are not mailed",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type missed_key_record = {
    .name = "key for unsubscribe links",
    .format = 11,
    .key = {KEY_TAG("Nk")},
    .value = {VALUE_FIXED("key", MEANS_SECRET, NOTIFICATIONS_KEY_BYTES)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the unsubscribe links of earlier mails stop working",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const notification_records[] = {
    &notification_settings_record, &language_record,   &missed_mail_record,
    &missed_position_record,       &missed_key_record, NULL,
};
