/* The records of custom emoji. */
#include "chat/emoji/emoji.h"
#include "chat/records/checking.h"

#define KEY_NAME KEY_TEXT(KEY_IS_REST, "name", EMOJI_NAME_BYTES_MAX)
#define OUTLIVES_CREATOR POLICY_KEPT("emoji outlive their creator, and have only the id")
#define ADD_AGAIN "left out, with its aliases; add the emoji again"

static const struct record_field emoji_fields[] = {
    RECORD_FIELD(emoji, creator_id, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_FIELD(emoji, alias_of, EMOJI_TARGET_BYTES_MAX, MEANS_TEXT),
    RECORD_INTERNAL(emoji, version, EMOJI_VERSION_BYTES),
    RECORD_INTERNAL(emoji, size_bytes, 0),
};

static bool is_valid(const void *value)
{
    const struct emoji *emoji = value;
    return !emoji_has_custom_target(emoji) || emoji_is_name(emoji->alias_of);
}

static bool is_complete(struct checker *checker, struct bytes name)
{
    return checker_has(checker, RECORD_KEY(emoji_record, name)) &&
           checker_has(checker, RECORD_KEY(emoji_image_record, name));
}

static bool has_lost_image(struct checker *checker, const struct record *record)
{
    struct emoji emoji;
    CHECKER_DECODE(emoji_record, record, &emoji);
    return emoji.version.size > 0 &&
           !is_complete(checker, emoji_image_name(record->parts.text, &emoji));
}

const struct record_type emoji_record = {
    .name = "emoji",
    .format = 12,
    .key = {KEY_TAG("Ee"), KEY_NAME},
    .value = {VALUE_STRUCT(emoji, emoji_fields), .is_valid = is_valid},
    .on_export = EXPORTED,
    .if_lost = ADD_AGAIN,
    .is_orphan = has_lost_image,
    .on_erasure = OUTLIVES_CREATOR,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static bool has_no_emoji(struct checker *checker, const struct record *record)
{
    return !checker_has(checker, RECORD_KEY(emoji_record, record->parts.text));
}

const struct record_type emoji_image_record = {
    .name = "emoji image",
    .format = 12,
    .key = {KEY_TAG("Ei"), KEY_NAME},
    .value = {VALUE_BYTES("image", MEANS_BYTES, EMOJI_IMAGE_BYTES_MAX)},
    .on_export = EXPORTED,
    .if_lost = ADD_AGAIN,
    .is_orphan = has_no_emoji,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type emoji_deleted_record = {
    .name = "deleted emoji",
    .format = 12,
    .key = {KEY_TAG("Ed"), KEY_NAME},
    .value = {VALUE_BYTES("creator_id", MEANS_USER_ID, ACCOUNT_SUBJECT_BYTES_MAX)},
    .on_export = EXPORTED,
    .if_lost = "left out; any member may use the name again",
    .has_spare = true,
    .on_erasure = OUTLIVES_CREATOR,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_aliases(struct checker *checker)
{
    CHECKER_EACH (checker, record, emoji_record) {
        struct emoji emoji;
        CHECKER_DECODE(emoji_record, record, &emoji);
        if (emoji_has_custom_target(&emoji)) {
            uint8_t item[EMOJI_NAME_BYTES_MAX + 1] = {0};
            memcpy(item, record->parts.text.data, record->parts.text.size);
            checker_expect(checker, RECORD_KEY(emoji_aliases_record, emoji.alias_of),
                           (struct bytes){item, record->parts.text.size + 1});
        }
    }
}

const struct record_type emoji_aliases_record = {
    .name = "emoji aliases",
    .format = 12,
    .key = {KEY_TAG("Ea"), KEY_NAME},
    .value = {VALUE_BYTES("aliases", MEANS_NAMES,
                          (size_t)(EMOJI_NAME_BYTES_MAX + 1) * EMOJI_ALIASES_MAX)},
    .on_export = NOT_EXPORTED,
    .derive = derive_aliases,
    .merge = record_merge_list,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field usage_fields[] = {
    RECORD_NUMBER(emoji_usage, count),
    RECORD_NUMBER(emoji_usage, bytes),
    RECORD_NUMBER(emoji_usage, names),
};

static void expect_share(struct checker *checker, struct bytes creator_id, struct emoji_usage usage)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(creator_id, subject);
    CHECKER_EXPECT(checker, &usage, emoji_share_record, subject);
}

static void derive_shares(struct checker *checker)
{
    CHECKER_EACH (checker, record, emoji_record) {
        struct emoji emoji;
        CHECKER_DECODE(emoji_record, record, &emoji);
        expect_share(checker, emoji.creator_id, (struct emoji_usage){1, emoji.size_bytes, 1});
    }
    CHECKER_EACH (checker, record, emoji_deleted_record) {
        expect_share(checker, record->value, (struct emoji_usage){.names = 1});
    }
}

const struct record_type emoji_share_record = {
    .name = "share of emoji",
    .format = 12,
    .key = {KEY_TAG("Es"), KEY_SUBJECT},
    .value = {VALUE_STRUCT(emoji_usage, usage_fields)},
    .on_export = NOT_EXPORTED,
    .derive = derive_shares,
    .merge = record_merge_sum,
    .on_erasure = OUTLIVES_CREATOR,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_total(struct checker *checker)
{
    CHECKER_EACH (checker, record, emoji_share_record) {
        checker_expect(checker, RECORD_KEY(emoji_total_record), record->value);
    }
}

const struct record_type emoji_total_record = {
    .name = "emoji count",
    .format = 12,
    .key = {KEY_TAG("Et")},
    .value = {VALUE_STRUCT(emoji_usage, usage_fields)},
    .on_export = NOT_EXPORTED,
    .derive = derive_total,
    .merge = record_merge_sum,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const emoji_records[] = {
    &emoji_record,
    &emoji_image_record,
    &emoji_deleted_record,
    &emoji_aliases_record,
    &emoji_share_record,
    &emoji_total_record,
    NULL,
};
