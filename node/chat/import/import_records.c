/* The records of imports. */
#include "chat/command.h"
#include "chat/import/import.h"
#include "chat/records/checking.h"

static const struct record_field binding_fields[] = {
    RECORD_FIELD(import_binding, stored_id, STORE_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_FIELD(import_binding, life, 0, MEANS_LIFE),
};

const struct record_type import_binding_record = {
    .name = "source of an imported channel",
    .format = 10,
    .key = {KEY_TAG("ic"), KEY_ID("source", ACCOUNT_HASH_BYTES)},
    .value = {VALUE_STRUCT(import_binding, binding_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the next import takes it for a new channel",
    .has_spare = true,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_KEPT("no import may bring a deleted private channel back"),
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field state_fields[] = {
    RECORD_BYTES(import_state, source, ACCOUNT_HASH_BYTES),
    RECORD_NUMBER(import_state, flags),
    RECORD_NUMBER(import_state, base_sequence),
    RECORD_NUMBER(import_state, entry_count),
};

const struct record_type import_state_record = {
    .name = "import state",
    .format = 10,
    .key = {KEY_TAG("C"), KEY_LIFE, KEY_TAG("i")},
    .value = {VALUE_STRUCT(import_state, state_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the channel takes no imported messages until the import is run again",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field progress_fields[] = {
    RECORD_NUMBER(import_progress, newest_ms),
};

const struct record_type import_progress_record = {
    .name = "import progress",
    .format = COMMAND_SAFE_FORMAT,
    .key = {KEY_TAG("C"), KEY_LIFE, KEY_TAG("d")},
    .value = {VALUE_STRUCT(import_progress, progress_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; an older export can change the members until new messages are imported",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type imported_member_record = {
    .name = "imported member",
    .format = 10,
    .key = {KEY_TAG("C"), KEY_LIFE, KEY_TAG("m"), KEY_SUBJECT},
    .value = {VALUE_FIXED("added_by", MEANS_INTERNAL, 1)},
    .on_export = NOT_EXPORTED,
    .if_lost = "written again from its key, without who added the member",
    .replace_lost = record_replace_mark,
    .if_gap = "left out; repeating the import adds members again who were removed since",
    .on_erasure = POLICY_KEPT("no import may bring the person back"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static bool is_trimmed(struct checker *checker, const struct record *record)
{
    const struct checked_channel *channel = checker_channel(checker, record->parts.life);
    return channel == NULL || record->parts.sequence <= channel->trimmed_sequence;
}

const struct record_type imported_pin_record = {
    .name = "imported pin",
    .format = 10,
    .key = {KEY_TAG("m"), KEY_LIFE, KEY_SEQUENCE, KEY_TAG("i")},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .if_lost = RECORD_MARK_REPLACED,
    .replace_lost = record_replace_mark,
    .if_gap = "left out; repeating the import pins the message again",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_stale = is_trimmed,
};

const struct record_type *const import_records[] = {
    &import_binding_record,  &import_state_record, &import_progress_record,
    &imported_member_record, &imported_pin_record, NULL,
};
