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

static const struct record_field details_fields[] = {
    RECORD_INTERNAL(group_details, member_count, 0),
    RECORD_NUMBER(group_details, is_provisioned),
    RECORD_FIELD(group_details, external_id, GROUP_EXTERNAL_ID_BYTES_MAX, MEANS_TEXT),
    RECORD_NUMBER(group_details, created_ms),
    RECORD_NUMBER(group_details, modified_ms),
    RECORD_FIELD(group_details, full_name, GROUP_FULL_NAME_BYTES_MAX, MEANS_TEXT),
};

/* A large group, and one with channels, must have details. */
static void reconcile_details(struct checker *checker)
{
    CHECKER_EACH (checker, group, group_record) {
        const struct bytes id = group->parts.text;
        uint64_t count = 0;
        CHECKER_EACH (checker, member, group_member_record, id) {
            (void)member;
            count++;
        }
        struct group_details details;
        if (CHECKER_FIND(checker, &details, group_details_record, id) ||
            count > GROUP_MEMBERS_MAX ||
            checker_has(checker, RECORD_KEY(group_channels_record, id))) {
            details.member_count = count;
            CHECKER_REQUIRE(checker, &details, group_details_record, id);
        }
    }
}

const struct record_type group_details_record = {
    .name = "group details",
    .format = 13,
    .key = {KEY_TAG("gd"), KEY_TEXT(KEY_IS_REST, "group_id", ACCOUNT_ID_BYTES_MAX)},
    .value = {VALUE_STRUCT(group_details, details_fields), .optional_count = 1},
    .on_export = EXPORTED,
    .if_lost = "the group loses its externalId until the provider sends it again",
    .reconcile = reconcile_details,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = has_no_group,
};

const struct record_type group_channels_record = {
    .name = "group channels",
    .format = 13,
    .key = {KEY_TAG("gl"), KEY_TEXT(KEY_IS_REST, "group_id", ACCOUNT_ID_BYTES_MAX)},
    .value = {VALUE_BYTES("channels", MEANS_NUMBERED_NAMES, GROUP_CHANNELS_BYTES_MAX)},
    .on_export = EXPORTED,
    .if_lost = "left out; set the group's channels again",
    .has_spare = true,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_KEPT("it no longer counts, and goes with the next change"),
    .on_restore = RESTORE_KEEPS,
    .is_orphan = has_no_group,
};

static const struct record_field task_fields[] = {
    RECORD_FIELD(group_task, group_id, ACCOUNT_ID_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(group_task, actor_id, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_FIELD(group_task, user_ids, (size_t)GROUP_TASK_PEOPLE_MAX *(ACCOUNT_ID_BYTES_MAX + 1),
                 MEANS_NAMES),
    RECORD_FIELD(group_task, channels, GROUP_CHANNELS_BYTES_MAX, MEANS_NUMBERED_NAMES),
};

static bool is_task(const void *value)
{
    const struct group_task *task = value;
    return account_is_id(task->group_id) &&
           group_is_member_list(task->user_ids, GROUP_TASK_PEOPLE_MAX);
}

#define GOES_WHEN_DONE POLICY_KEPT("it has only ids, and goes once the leader has carried it out")

const struct record_type group_task_record = {
    .name = "group task",
    .format = 13,
    .key = {KEY_TAG("gt"), KEY_NUMBER("kind", 1), KEY_SEQUENCE},
    .value = {VALUE_STRUCT(group_task, task_fields), .is_valid = is_task},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; check the members of the groups' channels",
    .on_erasure = GOES_WHEN_DONE,
    .on_channel_deletion = GOES_WHEN_DONE,
    .on_restore = RESTORE_KEEPS,
};

static void derive_task_count(struct checker *checker)
{
    CHECKER_EACH (checker, record, group_task_record) {
        (void)record;
        checker_expect_number(checker, RECORD_KEY(group_task_count_record), 1);
    }
}

const struct record_type group_task_count_record = {
    .name = "group task count",
    .format = 13,
    .key = {KEY_TAG("gn")},
    .value = {VALUE_NUMBER("count", 8)},
    .on_export = NOT_EXPORTED,
    .derive = derive_task_count,
    .merge = record_merge_sum,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field grant_fields[] = {
    RECORD_NUMBER(group_grant, floor),
    RECORD_NUMBER(group_grant, bytes_before),
};

/* With this position, a person whom a group adds again reads only what is new. */
static void replace_grant(struct checker *checker, const struct record *lost)
{
    const struct group_grant grant = {.floor = UINT64_MAX};
    CHECKER_REQUIRE(checker, &grant, group_grant_record, lost->parts.life, lost->parts.person.data);
}

const struct record_type group_grant_record = {
    .name = "membership through a group",
    .format = 14,
    .key = {KEY_TAG("C"), KEY_LIFE, KEY_TAG("G"), KEY_SUBJECT},
    .value = {VALUE_STRUCT(group_grant, grant_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "written again from its key; a group that adds the person again gives no history",
    .replace_lost = replace_grant,
    .if_gap = "left out; remove by hand whoever leaves a group that has this channel",
    .on_erasure = POLICY_KEPT("it has only a hash of the id, which is never given out again"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type group_waiter_record = {
    .name = "group member who waits for a channel",
    .format = 14,
    .key = {KEY_TAG("C"), KEY_LIFE, KEY_TAG("W"),
            KEY_TEXT(KEY_IS_SIZED, "group_id", ACCOUNT_ID_BYTES_MAX), KEY_USER_ID},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .if_lost = RECORD_MARK_REPLACED,
    .replace_lost = record_replace_mark,
    .if_gap = "left out; check the members of this channel when it is opened again",
    .on_erasure = POLICY_KEPT("it has only ids, and goes when the channel is opened again"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const group_records[] = {
    &group_record,
    &group_member_record,
    &group_count_record,
    &group_details_record,
    &group_channels_record,
    &group_task_record,
    &group_task_count_record,
    &group_grant_record,
    &group_waiter_record,
    NULL,
};
