/* The record of a ledger, which the rows of views_records.c read. */
#include "chat/records/record_type.h"
#include "chat/views/ledger.h"

static const struct record_field ledger_fields[] = {
    RECORD_FIELD(stored_ledger, bot_id, ACCOUNT_ID_BYTES_MAX, MEANS_USER_ID),
    RECORD_INTERNAL(stored_ledger, entries, LEDGER_ENTRY_BYTES *LEDGER_ENTRIES_MAX),
};

const struct record_type view_ledger_record = {
    .name = "ledger of views",
    .format = 12,
    .key = {KEY_TAG("Al"), KEY_ID("app", ACCOUNT_KEY_BYTES), KEY_SUBJECT},
    .value = {VALUE_STRUCT(stored_ledger, ledger_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the person's modals of that app are closed",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};
