/* The records of groups. */
#include "chat/groups/group.h"
#include "chat/records/checking.h"

static void replace_name(struct checker *checker, const struct record *lost)
{
    checker_require(checker, lost->key, lost->parts.text);
}

static void replace_groups(struct checker *checker)
{
    CHECKER_EACH (checker, member, group_member_record) {
        const struct record_key key = RECORD_KEY(group_record, member->parts.text);
        if (checker_may_have_lost(checker, key)) {
            checker_require(checker, key, member->parts.text);
        }
    }
}

const struct record_type group_record = {
    .name = "group",
    .format = 11,
    .key = {KEY_TAG("gg"), KEY_TEXT(KEY_IS_REST, "group_id", ACCOUNT_ID_BYTES_MAX)},
    .value = {VALUE_BYTES("name", MEANS_TEXT, ACCOUNT_NAME_BYTES_MAX)},
    .on_export = EXPORTED,
    .if_lost = "it keeps its members, and its id becomes its name: set the name again",
    .replace_lost = replace_name,
    .has_spare = true,
    .close_gap = replace_groups,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static bool has_no_group(struct checker *checker, const struct record *record)
{
    return !checker_has(checker, RECORD_KEY(group_record, record->parts.text));
}

const struct record_type group_member_record = {
    .name = "group member",
    .format = 11,
    .key = {KEY_TAG("gm"), KEY_TEXT(KEY_IS_SIZED, "group_id", ACCOUNT_ID_BYTES_MAX), KEY_USER_ID},
    .value = {VALUE_MARK},
    .on_export = EXPORTED,
    .if_lost = RECORD_MARK_REPLACED,
    .replace_lost = record_replace_mark,
    .has_spare = true,
    .if_gap = "left out; set the members again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = has_no_group,
};

static void derive_count(struct checker *checker)
{
    CHECKER_EACH (checker, record, group_record) {
        (void)record;
        checker_expect_number(checker, RECORD_KEY(group_count_record), 1);
    }
}

const struct record_type group_count_record = {
    .name = "group count",
    .format = 11,
    .key = {KEY_TAG("gc")},
    .value = {VALUE_NUMBER("count", 8)},
    .on_export = NOT_EXPORTED,
    .derive = derive_count,
    .merge = record_merge_sum,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const group_records[] = {
    &group_record,
    &group_member_record,
    &group_count_record,
    NULL,
};
