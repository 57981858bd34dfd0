/* The record of an erasure in progress. */
#include "chat/people/erasure.h"
#include "chat/records/record_type.h"
#include "store/store.h"

static const struct record_field erasure_fields[] = {
    RECORD_NUMBER(erasure, round),
    RECORD_NUMBER(erasure, has_messages),
    RECORD_FIELD(erasure, channel_id, STORE_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_NUMBER(erasure, sequence),
    RECORD_NUMBER(erasure, has_waited),
};

const struct record_type erasure_record = {
    .name = "unfinished erasure",
    .format = 10,
    .key = {KEY_TAG("ze"), KEY_USER_ID},
    .value = {VALUE_STRUCT(erasure, erasure_fields), .optional_count = 1},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; erase the account again",
    .has_spare = true,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const erasure_records[] = {
    &erasure_record,
    NULL,
};
