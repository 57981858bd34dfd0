/* The records of apps' features. */
#include "chat/app_features/features.h"
#include "chat/records/checking.h"

static const struct record_field features_fields[] = {
    RECORD_NUMBER(app_features, has_home),
    RECORD_NUMBER(app_features, is_assistant),
    RECORD_FIELD(app_features, description, APP_FEATURES_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(app_features, shortcuts, APP_FEATURES_BYTES_MAX, MEANS_NAMES),
    RECORD_FIELD(app_features, prompts, APP_FEATURES_BYTES_MAX, MEANS_NAMES),
    RECORD_FIELD(app_features, events, APP_FEATURES_BYTES_MAX, MEANS_NAMES),
};

static bool is_valid(const void *value)
{
    return app_features_are_valid(value);
}

static bool has_no_account(struct checker *checker, const struct record *record)
{
    return !checker_has(checker, RECORD_KEY(account_record, record->parts.person));
}

const struct record_type app_features_record = {
    .name = "app features",
    .format = 12,
    .key = {KEY_TAG("Af"), KEY_USER_ID},
    .value = {VALUE_STRUCT(app_features, features_fields), .is_valid = is_valid},
    .on_export = EXPORTED,
    .if_lost = "left out; an admin applies the app's manifest again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = has_no_account,
};

static const struct record_field openings_fields[] = {
    RECORD_NUMBER(app_openings, sequence),
    RECORD_NUMBER(app_openings, refilled_ms),
};

const struct record_type app_openings_record = {
    .name = "openings of an app",
    .format = 12,
    .key = {KEY_TAG("Ao"), KEY_LIFE, KEY_SUBJECT, KEY_NUMBER("tab", 1)},
    .value = {VALUE_STRUCT(app_openings, openings_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the rate limit starts again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const app_features_records[] = {&app_features_record,
                                                          &app_openings_record, NULL};
