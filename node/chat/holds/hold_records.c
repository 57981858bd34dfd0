/* The records of holds. */
#include "chat/holds/hold.h"
#include "chat/records/checking.h"
#include "chat/streams/stream.h"

#define PERSON_IS_KEPT POLICY_KEPT("a person whom a hold names cannot be erased")
#define CHANNEL_IS_KEPT POLICY_KEPT("a channel that a hold names cannot be deleted")
#define GOES_WITH_HOLDS POLICY_KEPT("it goes when its holds end")
#define PRESERVED_BYTES_MAX (STORE_PAYLOAD_BYTES_MAX + (1u << 20))

/* The simulator and the tests end all holds before they expect an empty store. */
static bool has_no_holds(struct checker *checker, const struct record *record)
{
    return !checker_has_any(checker, &hold_record);
}

static const struct record_field hold_fields[] = {
    RECORD_FIELD(hold, name, HOLD_NAME_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(hold, user_ids, HOLD_PEOPLE_BYTES_MAX, MEANS_NAMES),
    RECORD_INTERNAL(hold, since, HOLD_PEOPLE_MAX * sizeof(uint64_t)),
    RECORD_FIELD(hold, channels, HOLD_CHANNELS_BYTES_MAX, MEANS_NUMBERED_NAMES),
};

static bool is_hold(const void *value)
{
    const struct hold *hold = value;
    return hold->since.size == account_list_count(hold->user_ids) * sizeof(uint64_t);
}

static void cover_everything(struct checker *checker, struct bytes hold_id)
{
    static const char channels[] = "\0\0\0\0\0\0\0\0*";
    const struct hold hold = {.name =
                                  bytes_of_text("Damaged: covers everything until it is set again"),
                              .channels = {channels, sizeof(channels)}};
    CHECKER_REQUIRE(checker, &hold, hold_record, hold_id);
}

static void replace_hold(struct checker *checker, const struct record *lost)
{
    cover_everything(checker, lost->parts.text);
}

/* Any trace, or any channel of a hold, shows that there were holds. */
static void close_gap(struct checker *checker)
{
    if (checker_has_any(checker, &hold_trace_record) ||
        checker_has_any(checker, &hold_channel_record)) {
        cover_everything(checker, bytes_of_text("damaged"));
    }
}

const struct record_type hold_record = {
    .name = "hold",
    .format = 13,
    .key = {KEY_TAG("Kh"), KEY_TEXT(KEY_IS_REST, "hold_id", ACCOUNT_ID_BYTES_MAX)},
    .value = {VALUE_STRUCT(hold, hold_fields), .is_valid = is_hold},
    .on_export = EXPORTED,
    .if_lost = "it covers everything until you set it again or release it",
    .replace_lost = replace_hold,
    .close_gap = close_gap,
    .if_gap = "if there were holds, the hold \"damaged\" covers everything; set them again, and "
              "release it",
    .has_spare = true,
    .on_erasure = PERSON_IS_KEPT,
    .on_channel_deletion = CHANNEL_IS_KEPT,
    .on_restore = RESTORE_KEEPS,
};

static void derive_channels(struct checker *checker)
{
    CHECKER_EACH (checker, record, hold_record) {
        struct hold hold;
        uint64_t life;
        CHECKER_DECODE(hold_record, record, &hold);
        for (struct bytes id; account_list_next_numbered(&hold.channels, &life, &id);) {
            checker_expect_number(checker, RECORD_KEY(hold_channel_record, life), 1);
        }
    }
}

const struct record_type hold_channel_record = {
    .name = "channel of holds",
    .format = 13,
    .key = {KEY_TAG("Kc"), KEY_LIFE},
    .value = {VALUE_NUMBER("count", 1)},
    .on_export = NOT_EXPORTED,
    .derive = derive_channels,
    .merge = record_merge_sum,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = CHANNEL_IS_KEPT,
    .on_restore = RESTORE_KEEPS,
};

static void derive_people(struct checker *checker)
{
    CHECKER_EACH (checker, record, hold_record) {
        struct hold hold;
        struct bytes id;
        CHECKER_DECODE(hold_record, record, &hold);
        for (const uint8_t *at = hold.since.data; account_list_next(&hold.user_ids, &id);
             at += sizeof(uint64_t)) {
            const struct reader_key reader = reader_key_of(id);
            uint8_t since[sizeof(uint64_t)];
            store_u64_be(since, load_u64(at));
            checker_expect(checker, RECORD_KEY(hold_person_record, &reader),
                           (struct bytes){since, sizeof(since)});
        }
    }
}

const struct record_type hold_person_record = {
    .name = "person of holds",
    .format = 13,
    .key = {KEY_TAG("Kp"), KEY_READER},
    .value = {VALUE_LIST("since", MEANS_INTERNAL, sizeof(uint64_t), HOLDS_MAX)},
    .on_export = NOT_EXPORTED,
    .derive = derive_people,
    .merge = record_merge_list,
    .on_erasure = PERSON_IS_KEPT,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

/* The latest index is right for every hold. */
static void replace_index(struct checker *checker, const struct record *lost)
{
    uint8_t index[sizeof(uint64_t)];
    store_u64(index, checker_applied_index(checker));
    checker_require(checker, lost->key, (struct bytes){index, sizeof(index)});
}

/* A new search finds again what a lost trace or a lost search stood for. */
static void search_again(struct checker *checker)
{
    uint8_t index[sizeof(uint64_t)];
    store_u64(index, checker_applied_index(checker));
    CHECKER_EACH (checker, record, hold_record) {
        if (checker_command_format(checker) >= COMMAND_EVIDENCE_FORMAT) {
            checker_require(checker, RECORD_KEY(hold_search_record, record->parts.text),
                            (struct bytes){index, sizeof(index)});
        }
    }
}

const struct record_type hold_trace_record = {
    .name = "trace of a held person",
    .format = 13,
    .key = {KEY_TAG("Kt"), KEY_LIFE, KEY_READER},
    .value = {VALUE_NUMBER("index", 8)},
    .on_export = NOT_EXPORTED,
    .if_lost = RECORD_MARK_REPLACED,
    .replace_lost = replace_index,
    .has_spare = true,
    .close_gap = search_again,
    .if_gap = "found again by a new search, once the upgrade is finalized",
    .on_erasure = GOES_WITH_HOLDS,
    .on_channel_deletion = GOES_WITH_HOLDS,
    .on_restore = RESTORE_KEEPS,
    .is_stale = has_no_holds,
};

static const struct record_field backfill_fields[] = {
    RECORD_INTERNAL(hold_backfill, key, RECORD_KEY_BYTES_MAX),
};

static void restart_backfill(struct checker *checker, const struct record *lost)
{
    CHECKER_REQUIRE(checker, &(struct hold_backfill){0}, hold_backfill_record, lost->parts.person);
}

static bool lacks_hold(struct checker *checker, const struct record *record)
{
    bool is_named = false;
    CHECKER_EACH (checker, other, hold_record) {
        struct hold hold;
        CHECKER_DECODE(hold_record, other, &hold);
        is_named |= account_list_has(hold.user_ids, record->parts.person);
    }
    return !is_named;
}

const struct record_type hold_backfill_record = {
    .name = "unfinished hold",
    .format = 13,
    .key = {KEY_TAG("Kb"), KEY_USER_ID},
    .value = {VALUE_STRUCT(hold_backfill, backfill_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = RECORD_MARK_REPLACED,
    .replace_lost = restart_backfill,
    .has_spare = true,
    .if_gap = "left out; set each hold again",
    .on_erasure = PERSON_IS_KEPT,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = lacks_hold,
};

static bool is_of_released_hold(struct checker *checker, const struct record *record)
{
    return !checker_has(checker, RECORD_KEY(hold_record, record->parts.text));
}

const struct record_type hold_search_record = {
    .name = "search of a hold",
    .format = 14,
    .key = {KEY_TAG("Kq"), KEY_TEXT(KEY_IS_REST, "hold_id", ACCOUNT_ID_BYTES_MAX)},
    .value = {VALUE_NUMBER("index", 8)},
    .on_export = NOT_EXPORTED,
    .if_lost = RECORD_MARK_REPLACED,
    .replace_lost = replace_index,
    .has_spare = true,
    .close_gap = search_again,
    .if_gap = "every hold searches its people's conversations again",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = is_of_released_hold,
};

const struct record_type hold_sweep_record = {
    .name = "sweep of holds",
    .format = 13,
    .key = {KEY_TAG("Ks")},
    .value = {VALUE_NUMBER("round", 8)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; what has waited for a hold goes when the next one ends",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type preserved_message_record = {
    .name = "preserved message",
    .format = 13,
    .key = {KEY_TAG("Km"), KEY_LIFE, KEY_SEQUENCE},
    .value = {VALUE_BYTES("row", MEANS_SECRET, PRESERVED_BYTES_MAX)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; export -deleted lacks it",
    .on_erasure = GOES_WITH_HOLDS,
    .on_channel_deletion = GOES_WITH_HOLDS,
    .on_restore = RESTORE_KEEPS,
    .is_stale = has_no_holds,
};

const struct record_type preserved_stream_record = {
    .name = "preserved streamed answer",
    .format = 14,
    .key = {KEY_TAG("Kx"), KEY_LIFE, KEY_SEQUENCE},
    .value = {VALUE_BYTES("log", MEANS_SECRET, STREAM_BYTES_MAX)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; export -deleted lacks it",
    .on_erasure = GOES_WITH_HOLDS,
    .on_channel_deletion = GOES_WITH_HOLDS,
    .on_restore = RESTORE_KEEPS,
    .is_stale = has_no_holds,
};

/* Nothing else would ever discard a preserved file. */
static void reconcile_deferred_files(struct checker *checker)
{
    CHECKER_EACH (checker, record, file_record) {
        struct file file;
        CHECKER_DECODE(file_record, record, &file);
        if (file.state == FILE_PRESERVED) {
            checker_require(checker,
                            RECORD_KEY(deferred_file_record, file.life, record->parts.id.data),
                            CHECKER_MARK);
        }
    }
}

const struct record_type deferred_file_record = {
    .name = "deferred deletion of a file",
    .format = 13,
    .key = {KEY_TAG("Kf"), KEY_LIFE, KEY_ID("id", FILE_ID_BYTES)},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .if_lost = RECORD_MARK_REPLACED,
    .replace_lost = record_replace_mark,
    .reconcile = reconcile_deferred_files,
    .if_gap = "left out; run file purge again",
    .on_erasure = GOES_WITH_HOLDS,
    .on_channel_deletion = GOES_WITH_HOLDS,
    .on_restore = RESTORE_KEEPS,
    .is_stale = has_no_holds,
};

const struct record_type deferred_erasure_record = {
    .name = "deferred erasure",
    .format = 13,
    .key = {KEY_TAG("Ke"), KEY_USER_ID},
    .value = {VALUE_FIXED("scope", MEANS_INTERNAL, 1)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; erase the account again",
    .has_spare = true,
    .on_erasure = GOES_WITH_HOLDS,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_stale = has_no_holds,
};

const struct record_type *const hold_records[] = {
    &hold_record,          &hold_channel_record,      &hold_person_record,
    &hold_trace_record,    &hold_backfill_record,     &hold_search_record,
    &hold_sweep_record,    &preserved_message_record, &preserved_stream_record,
    &deferred_file_record, &deferred_erasure_record,  NULL,
};
