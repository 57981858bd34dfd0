/* The records of views. Their keys begin with the app, so that the job finds those of an erased
 * one. */
#include "chat/records/checking.h"
#include "chat/views/ledger.h"

#define KEY_APP KEY_PART(KEY_IS_FIXED, MEANS_INTERNAL, "app", ACCOUNT_KEY_BYTES, id)

static const struct record_field view_fields[] = {
    RECORD_FIELD(view, bot_id, ACCOUNT_ID_BYTES_MAX, MEANS_USER_ID),
    RECORD_INTERNAL(view, user_id, ACCOUNT_SUBJECT_BYTES_MAX),
    RECORD_INTERNAL(view, id, 0),
    RECORD_INTERNAL(view, root_id, 0),
    RECORD_INTERNAL(view, previous_id, 0),
    RECORD_INTERNAL(view, hash, 0),
    RECORD_INTERNAL(view, version, 0),
    RECORD_INTERNAL(view, flags, 0),
    RECORD_FIELD(view, content, VIEW_CONTENT_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(view, private_metadata, (size_t)4 * VIEW_METADATA_CHARACTERS_MAX, MEANS_SECRET),
    RECORD_INTERNAL(view, callback_id, (size_t)4 * VIEW_NAME_CHARACTERS_MAX),
    RECORD_INTERNAL(view, external_id, (size_t)4 * VIEW_NAME_CHARACTERS_MAX),
    RECORD_INTERNAL(view, errors, VIEW_ERRORS_BYTES_MAX),
    RECORD_INTERNAL(view, values, VIEW_VALUES_BYTES_MAX),
};

static bool is_listed(struct checker *checker, const struct key_parts *parts, enum ledger_kind kind,
                      uint64_t id)
{
    struct ledger ledger;
    (void)ledger_decode(
        checker_get(checker, RECORD_KEY(view_ledger_record, parts->id.data, parts->person.data)),
        &ledger);
    return ledger_find(&ledger, kind, id) != NULL;
}

/* It would never expire. */
static bool is_unlisted(struct checker *checker, const struct record *record)
{
    return !is_listed(checker, &record->parts,
                      record->type == &modal_record ? LEDGER_MODAL : LEDGER_USE,
                      record->parts.number);
}

static bool has_no_view(struct checker *checker, const struct record *record)
{
    const struct key_parts *parts = &record->parts;
    const uint64_t id = load_u64(record->value.data);
    if (id == VIEW_HOME_ID) {
        return !checker_has(checker, RECORD_KEY(home_record, parts->id.data, parts->person.data));
    }
    return !is_listed(checker, parts, LEDGER_MODAL, id) ||
           !checker_has(checker, RECORD_KEY(modal_record, parts->id.data, parts->person.data, id));
}

const struct record_type view_name_record = {
    .name = "external id of a view",
    .format = 12,
    .key = {KEY_TAG("Ax"), KEY_APP, KEY_NUMBER("digest", 8), KEY_SUBJECT},
    .value = {VALUE_NUMBER("view_id", 8)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; it returns with the next update of the view",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = has_no_view,
};

const struct record_type home_record = {
    .name = "app home",
    .format = 12,
    .key = {KEY_TAG("Ah"), KEY_APP, KEY_SUBJECT},
    .value = {VALUE_STRUCT(view, view_fields)},
    .on_export = EXPORTED,
    .if_lost = "left out; the app publishes it again when the person opens it",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type modal_record = {
    .name = "modal",
    .format = 12,
    .key = {KEY_TAG("Am"), KEY_APP, KEY_SUBJECT, KEY_NUMBER("id", 8)},
    .value = {VALUE_STRUCT(view, view_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the modal is closed",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = is_unlisted,
};

const struct record_type view_use_record = {
    .name = "use of a view",
    .format = 12,
    .key = {KEY_TAG("Au"), KEY_APP, KEY_SUBJECT, KEY_NUMBER("trigger", 8)},
    .value = {VALUE_STRUCT(view, view_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the app does not get that interaction",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = is_unlisted,
};

/* An erasure goes in this order, and so leaves no orphan between two steps. */
const struct record_type *const views_records[] = {
    &view_name_record, &home_record, &modal_record, &view_use_record, &view_ledger_record, NULL};
