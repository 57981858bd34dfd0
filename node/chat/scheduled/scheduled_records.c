/* The records of scheduled messages. */
#include "chat/attention/mention_list.h"
#include "chat/files/file.h"
#include "chat/link_previews/cards.h"
#include "chat/metadata/metadata.h"
#include "chat/records/checking.h"
#include "chat/scheduled/scheduled.h"
#include "store/message_extras.h"

#define KEY_SCHEDULED KEY_SUBJECT, KEY_NUMBER("id", 8)
#define STAYS_LISTED POLICY_KEPT("it fails at its time, and stays listed for its author")
#define IF_LOST "left out, and never sent; its author must schedule it again"

static const struct record_field fields[] = {
    RECORD_FIELD(scheduled, user_id, ACCOUNT_ID_BYTES_MAX, MEANS_USER_ID),
    RECORD_NUMBER(scheduled, send_ms),
    RECORD_FIELD(scheduled, channel_id, COMMAND_ID_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(scheduled, client_message_id, COMMAND_ID_BYTES_MAX, MEANS_TEXT),
    RECORD_NUMBER(scheduled, target_sequence),
    RECORD_NUMBER(scheduled, thread),
    RECORD_BYTES(scheduled, file_ids, (size_t)MESSAGE_FILES_MAX *FILE_ID_BYTES),
    RECORD_INTERNAL(scheduled, mentions, MESSAGE_MENTIONS_BYTES_MAX + 2),
    RECORD_INTERNAL(scheduled, has_given_mentions, 0),
    RECORD_INTERNAL(scheduled, given_user_count, 0),
    RECORD_INTERNAL(scheduled, about_channel_id, COMMAND_ID_BYTES_MAX),
    RECORD_INTERNAL(scheduled, seed, SCHEDULED_SEED_BYTES),
    RECORD_INTERNAL(scheduled, life, 0),
    RECORD_INTERNAL(scheduled, cluster_id, CLUSTER_ID_BYTES),
    RECORD_INTERNAL(scheduled, weight, 0),
    RECORD_FIELD(scheduled, failure, SCHEDULED_FAILURE_BYTES_MAX, MEANS_TEXT),
    RECORD_INTERNAL(scheduled, credential, 0),
    RECORD_NUMBER(scheduled, weekdays),
    RECORD_NUMBER(scheduled, day_of_month),
    RECORD_FIELD(scheduled, time_zone, SCHEDULED_ZONE_BYTES_MAX, MEANS_TEXT),
    RECORD_NUMBER(scheduled, time_of_day_ms),
};

static bool is_valid_repeat(const struct scheduled *scheduled)
{
    if (!scheduled_repeats(scheduled)) {
        return (scheduled->weekdays | scheduled->day_of_month | scheduled->time_of_day_ms) == 0;
    }
    const bool has_days = (scheduled->weekdays != 0) != (scheduled->day_of_month != 0) &&
                          scheduled->weekdays < 1u << 7 && scheduled->day_of_month <= 31;
    return has_days && scheduled->time_of_day_ms < SCHEDULED_DAY_MS &&
           scheduled->file_ids.size == 0 &&
           scheduled->client_message_id.size <= SERIES_CLIENT_ID_BYTES_MAX;
}

static bool is_scheduled(const void *value)
{
    const struct scheduled *scheduled = value;
    return account_is_id(scheduled->user_id) && scheduled->thread <= THREAD_AND_CHANNEL &&
           scheduled->file_ids.size % FILE_ID_BYTES == 0 && scheduled->weight <= UINT32_MAX &&
           mention_list_is_valid(scheduled->mentions, 1) && is_valid_repeat(scheduled);
}

static bool is_whole(struct checker *checker, const uint8_t *subject, uint64_t id)
{
    return checker_has(checker, RECORD_KEY(scheduled_record, subject, id)) &&
           checker_has(checker, RECORD_KEY(scheduled_content_record, subject, id));
}

static bool is_half(struct checker *checker, const struct record *record)
{
    return !is_whole(checker, record->parts.person.data, record->parts.number);
}

/* Nothing else would ever remove the files of a lost one. */
static void release_stray_files(struct checker *checker)
{
    CHECKER_EACH (checker, record, file_record) {
        struct file file;
        CHECKER_DECODE(file_record, record, &file);
        if (file.state == FILE_HELD && !is_whole(checker, file.owner.data, file.sequence)) {
            file.state = FILE_UPLOADING; /* it expires, and counts toward no limit of uploads */
            CHECKER_REQUIRE(checker, &file, file_record, record->parts.id.data);
        }
    }
}

const struct record_type scheduled_record = {
    .name = "scheduled message",
    .format = 12,
    .key = {KEY_TAG("Lm"), KEY_SCHEDULED},
    .value = {VALUE_STRUCT(scheduled, fields), .optional_count = 5, .later_count = 4,
              .is_valid = is_scheduled},
    .on_export = EXPORTED,
    .if_lost = IF_LOST,
    .reconcile = release_stray_files,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = STAYS_LISTED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = is_half,
};

static const struct record_field content_fields[] = {
    RECORD_BYTES(scheduled_content, payload, SCHEDULED_CONTENT_BYTES_MAX),
    RECORD_INTERNAL(scheduled_content, extras, MESSAGE_EXTRAS_BYTES_MAX),
    RECORD_FIELD(scheduled_content, metadata, METADATA_BYTES_MAX, MEANS_METADATA),
    RECORD_INTERNAL(scheduled_content, link_previews, LINK_CARDS_BYTES_MAX),
};

static bool is_content(const void *value)
{
    const struct scheduled_content *content = value;
    return message_extras_are_valid(content->extras) && metadata_is_valid(content->metadata) &&
           link_cards_are_valid(content->link_previews, false);
}

const struct record_type scheduled_content_record = {
    .name = "scheduled content",
    .format = 12,
    .key = {KEY_TAG("Lc"), KEY_SCHEDULED},
    .value = {VALUE_STRUCT(scheduled_content, content_fields), .optional_count = 2,
              .later_count = 1, .is_valid = is_content},
    .on_export = EXPORTED,
    .if_lost = IF_LOST,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = STAYS_LISTED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = is_half,
};

static const struct record_field number_fields[] = {RECORD_NUMBER(scheduled_number, value)};

static void derive_times(struct checker *checker)
{
    CHECKER_EACH (checker, record, scheduled_record) {
        struct scheduled scheduled;
        CHECKER_DECODE(scheduled_record, record, &scheduled);
        const struct scheduled_number weight = {scheduled.weight};
        if (weight.value > 0) {
            CHECKER_EXPECT(checker, &weight, scheduled_time_record, scheduled.send_ms,
                           record->parts.person.data, record->parts.number);
        }
    }
}

const struct record_type scheduled_time_record = {
    .name = "scheduled time",
    .format = 12,
    .key = {KEY_TAG("Lt"), KEY_PART(KEY_IS_INTEGER, MEANS_NUMBER, "send_ms", 8, time_ms),
            KEY_SCHEDULED},
    .value = {VALUE_STRUCT(scheduled_number, number_fields)},
    .on_export = NOT_EXPORTED,
    .derive = derive_times,
    .on_erasure = POLICY_CHANGED("removed with its scheduled message"),
    .on_channel_deletion = STAYS_LISTED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_counts(struct checker *checker)
{
    const struct scheduled_number one = {1};
    CHECKER_EACH (checker, record, scheduled_record) {
        CHECKER_EXPECT(checker, &one, scheduled_count_record, record->parts.person.data);
    }
}

const struct record_type scheduled_count_record = {
    .name = "scheduled count",
    .format = 12,
    .key = {KEY_TAG("Ln"), KEY_SUBJECT},
    .value = {VALUE_STRUCT(scheduled_number, number_fields)},
    .on_export = NOT_EXPORTED,
    .derive = derive_counts,
    .merge = record_merge_sum,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field receipt_fields[] = {
    RECORD_NUMBER(scheduled_receipt, id),
    RECORD_NUMBER(scheduled_receipt, send_ms),
};

const struct record_type scheduled_receipt_record = {
    .name = "scheduled receipt",
    .format = 12,
    .key = {KEY_TAG("Lr"), KEY_SUBJECT, KEY_ID("digest", CLIENT_ID_DIGEST_BYTES)},
    .value = {VALUE_STRUCT(scheduled_receipt, receipt_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; a repeated request is listed twice, but still sent once",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const scheduled_records[] = {
    &scheduled_record,       &scheduled_content_record, &scheduled_time_record,
    &scheduled_count_record, &scheduled_receipt_record, NULL,
};
