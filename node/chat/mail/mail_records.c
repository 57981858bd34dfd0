/* The records of mail. */
#include "chat/mail/mail.h"
#include "chat/records/record_type.h"

#define TIMES_BYTES_MAX (MAIL_PER_HOUR_MAX * sizeof(uint64_t))

static const struct record_field pending_fields[] = {
    RECORD_FIELD(mail_pending, email, ACCOUNT_EMAIL_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(mail_pending, hash, ACCOUNT_HASH_BYTES, MEANS_SECRET),
    RECORD_INTERNAL(mail_pending, password_index, 0),
    RECORD_NUMBER(mail_pending, expires_ms),
    RECORD_INTERNAL(mail_pending, earlier_email, ACCOUNT_EMAIL_BYTES_MAX),
    RECORD_FIELD(mail_pending, earlier_hash, ACCOUNT_HASH_BYTES, MEANS_SECRET),
    RECORD_INTERNAL(mail_pending, earlier_expires_ms, 0),
    RECORD_FIELD(mail_pending, session, ACCOUNT_HASH_BYTES, MEANS_SECRET),
    RECORD_FIELD(mail_pending, earlier_session, ACCOUNT_HASH_BYTES, MEANS_SECRET),
};

static bool is_pending(const void *value)
{
    const struct mail_pending *pending = value;
    return pending->session.size % ACCOUNT_HASH_BYTES == 0 &&
           pending->earlier_session.size % ACCOUNT_HASH_BYTES == 0;
}

const struct record_type mail_pending_record = {
    .name = "unconfirmed address",
    .format = 11,
    .key = {KEY_TAG("cm"), KEY_USER_ID},
    .value = {VALUE_STRUCT(mail_pending, pending_fields), .optional_count = 5,
              .is_valid = is_pending},
    .on_export = EXPORTED,
    .if_lost = "left out; the person enters the address again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_VOIDS,
};

static const struct record_field owed_fields[] = {
    RECORD_FIELD(mail_owed, user_id, ACCOUNT_ID_BYTES_MAX, MEANS_USER_ID),
    RECORD_FIELD(mail_owed, email, ACCOUNT_EMAIL_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(mail_owed, text, MAIL_NOTICE_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(mail_owed, hash, ACCOUNT_HASH_BYTES, MEANS_SECRET),
    RECORD_FIELD(mail_owed, first_hash, ACCOUNT_HASH_BYTES, MEANS_SECRET),
    RECORD_NUMBER(mail_owed, created_ms),
    RECORD_NUMBER(mail_owed, lease_ms),
};

static bool is_owed(const void *value)
{
    const struct mail_owed *owed = value;
    return owed->hash.size == ACCOUNT_HASH_BYTES && owed->first_hash.size == ACCOUNT_HASH_BYTES;
}

const struct record_type mail_owed_record = {
    .name = "unsent mail",
    .format = 12,
    .key = {KEY_TAG("cw"), KEY_SUBJECT, KEY_ID("id", ACCOUNT_KEY_BYTES)},
    .value = {VALUE_STRUCT(mail_owed, owed_fields), .is_valid = is_owed},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_VOIDS,
};

static const struct record_field times_fields[] = {
    RECORD_FIELD(mail_times, resets, TIMES_BYTES_MAX, MEANS_NUMBERS),
    RECORD_FIELD(mail_times, confirmations, TIMES_BYTES_MAX, MEANS_NUMBERS),
    RECORD_FIELD(mail_times, invite, ACCOUNT_KEY_BYTES, MEANS_BYTES),
    RECORD_FIELD(mail_times, refunds, MAIL_REFUNDS_PER_HOUR_MAX * sizeof(uint64_t), MEANS_NUMBERS),
};

static bool is_times(const void *value)
{
    const struct mail_times *times = value;
    return times->resets.size % sizeof(uint64_t) == 0 &&
           times->confirmations.size % sizeof(uint64_t) == 0 &&
           times->refunds.size % sizeof(uint64_t) == 0;
}

const struct record_type mail_times_record = {
    .name = "recent mails",
    .format = 11,
    .key = {KEY_TAG("Qt"), KEY_USER_ID},
    .value = {VALUE_STRUCT(mail_times, times_fields), .optional_count = 2, .later_count = 1,
              .is_valid = is_times},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field failure_fields[] = {
    RECORD_NUMBER(mail_failure, time_ms),
    RECORD_FIELD(mail_failure, purpose, MAIL_PURPOSE_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(mail_failure, user_id, ACCOUNT_ID_BYTES_MAX, MEANS_USER_ID),
    RECORD_FIELD(mail_failure, error, MAIL_FAILURE_BYTES_MAX, MEANS_TEXT),
};

const struct record_type mail_failure_record = {
    .name = "failed mail",
    .format = 11,
    .key = {KEY_TAG("Qf"), KEY_NEWEST_SEQUENCE, KEY_SUBJECT},
    .value = {VALUE_STRUCT(mail_failure, failure_fields)},
    .on_export = EXPORTED,
    .if_lost = "left out",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field success_fields[] = {RECORD_NUMBER(mail_success, time_ms)};

const struct record_type mail_success_record = {
    .name = "last sent mail",
    .format = 11,
    .key = {KEY_TAG("Qs")},
    .value = {VALUE_STRUCT(mail_success, success_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const mail_records[] = {
    &mail_pending_record, &mail_owed_record,    &mail_times_record,
    &mail_failure_record, &mail_success_record, NULL,
};
