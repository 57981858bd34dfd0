/* The records of channel names. */
#include "chat/channel_names/names.h"
#include "chat/records/checking.h"

#include <string.h>

#define KEY_DIGEST KEY_ID("name", NAME_DIGEST_BYTES)

static const struct record_field approval_fields[] = {
    RECORD_BYTES(name_approval, digest, NAME_DIGEST_BYTES),
    RECORD_INTERNAL(name_approval, stored_id, COMMAND_ID_BYTES_MAX),
    RECORD_NUMBER(name_approval, index),
    RECORD_NUMBER(name_approval, is_for_all),
    RECORD_INTERNAL(name_approval, bots, (size_t)NAME_BOTS_MAX *ACCOUNT_KEY_BYTES),
};

static bool is_approval(const void *value)
{
    const struct name_approval *approval = value;
    return approval->digest.size == NAME_DIGEST_BYTES &&
           approval->bots.size % ACCOUNT_KEY_BYTES == 0;
}

static bool has_no_channel(struct checker *checker, const struct record *record)
{
    return checker_channel(checker, record->parts.life) == NULL;
}

const struct record_type name_approval_record = {
    .name = "approved channel name",
    .format = NAMES_FORMAT,
    .key = {KEY_TAG("Ha"), KEY_LIFE},
    .value = {VALUE_STRUCT(name_approval, approval_fields), .is_valid = is_approval},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; as an admin, add the channel's bots again",
    .has_spare = true,
    .is_orphan = has_no_channel,
    .on_erasure = POLICY_KEPT("it has only the keys of bots, whose ids stay taken"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_names(struct checker *checker)
{
    CHECKER_EACH (checker, record, name_approval_record) {
        struct name_approval approval;
        CHECKER_DECODE(name_approval_record, record, &approval);
        checker_expect(checker,
                       RECORD_KEY(approved_name_record, approval.digest, record->parts.life),
                       CHECKER_MARK);
    }
}

const struct record_type approved_name_record = {
    .name = "channel name index",
    .format = NAMES_FORMAT,
    .key = {KEY_TAG("Hi"), KEY_DIGEST, KEY_LIFE},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_names,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

/* ---- Nothing else shows what these records held, and a guess would move a bot's posts or change
 * its timestamps. So each has a copy, whose tag keeps it on another page of the store. ---- */

#define COPY_RESTORED "rebuilt, unless both copies are lost"

static void restore_missing(struct checker *checker, const struct record_type *type,
                            const struct record_type *source)
{
    const struct record_key tag = record_key_make(type, NULL, 0);
    struct record_walk walk = {.record.type = source, .prefix = record_key_make(source, NULL, 0)};
    while (checker_next(checker, &walk)) {
        const struct bytes bot = walk.record.parts.person;
        const bool is_erased = bot.size > 0 && checker_is_erased(checker, MEANS_SUBJECT_KEY, bot);
        struct record_key key = walk.record.key;
        memcpy(key.data, tag.data, tag.size);
        if (!is_erased && !checker_has(checker, key)) {
            checker_require(checker, key, walk.record.value);
        }
    }
}

static void reconcile_bindings(struct checker *checker)
{
    restore_missing(checker, &name_binding_record, &name_binding_copy_record);
    restore_missing(checker, &name_binding_copy_record, &name_binding_record);
}

static const struct record_field binding_fields[] = {
    RECORD_INTERNAL(name_binding, stored_id, COMMAND_ID_BYTES_MAX),
    RECORD_NUMBER(name_binding, life),
    RECORD_NUMBER(name_binding, index),
    RECORD_NUMBER(name_binding, is_own),
    RECORD_NUMBER(name_binding, is_released),
    RECORD_NUMBER(name_binding, spelling),
};

const struct record_type name_binding_record = {
    .name = "channel name of a bot",
    .format = NAMES_FORMAT,
    .key = {KEY_TAG("Hb"), KEY_SUBJECT, KEY_DIGEST},
    .value = {VALUE_STRUCT(name_binding, binding_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = COPY_RESTORED,
    .reconcile = reconcile_bindings,
    .has_spare = true,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_KEPT("no member's new channel may take the bot's posts"),
    .on_restore = RESTORE_KEEPS,
};

const struct record_type name_binding_copy_record = {
    .name = "copy of a bot's channel name",
    .format = NAMES_FORMAT,
    .key = {KEY_TAG("xb"), KEY_SUBJECT, KEY_DIGEST},
    .value = {VALUE_STRUCT(name_binding, binding_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = COPY_RESTORED,
    .if_gap = "",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_KEPT("no member's new channel may take the bot's posts"),
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field offsets_fields[] = {RECORD_NUMBER(ts_offsets, first_life)};

/* Without either copy, the guess is right for a cluster that began with this format. */
static void replace_offsets(struct checker *checker, const struct record *lost)
{
    if (checker_command_format(checker) >= NAMES_FORMAT &&
        !checker_has_any(checker, &ts_offsets_copy_record)) {
        CHECKER_REQUIRE(checker, &(struct ts_offsets){1}, ts_offsets_record);
    }
}

static void reconcile_offsets(struct checker *checker)
{
    restore_missing(checker, &ts_offsets_record, &ts_offsets_copy_record);
    restore_missing(checker, &ts_offsets_copy_record, &ts_offsets_record);
}

const struct record_type ts_offsets_record = {
    .name = "start of timestamp offsets",
    .format = NAMES_FORMAT,
    .key = {KEY_TAG("Ht")},
    .value = {VALUE_STRUCT(ts_offsets, offsets_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = COPY_RESTORED,
    .reconcile = reconcile_offsets,
    .replace_lost = replace_offsets,
    .has_spare = true,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type ts_offsets_copy_record = {
    .name = "copy of the start of timestamp offsets",
    .format = NAMES_FORMAT,
    .key = {KEY_TAG("xt")},
    .value = {VALUE_STRUCT(ts_offsets, offsets_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = COPY_RESTORED,
    .if_gap = "",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const name_records[] = {
    &name_approval_record,
    &approved_name_record,
    &name_binding_record,
    &name_binding_copy_record,
    &ts_offsets_record,
    &ts_offsets_copy_record,
    NULL,
};
