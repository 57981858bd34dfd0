/* The records of joins, default channels and pins. */
#include "base/errors.h"
#include "chat/attention/additions.h"
#include "chat/attention/reader_records.h"
#include "chat/channels/conversation.h"
#include "chat/command.h"

#define RESET_IF_JOINED \
    POLICY_CHANGED("reset in the public channels that the person had joined, and kept elsewhere")

/* ---- joins ---- */

/* The indexes still say whether the reader had joined, and wanted to hear of every message. */
static void restore_settings(struct checker *checker, const struct record *index)
{
    const struct reader_key *reader = attention_reader_of(index);
    const struct checked_channel *channel = checker_channel(checker, index->parts.life);
    if (channel == NULL ||
        checker_has(checker, RECORD_KEY(channel_settings_record, channel->life, reader))) {
        return;
    }
    const bool has_id =
        index->type == &joined_reader_record && !conversation_is_marked(channel->id);
    const bool is_joined = has_id || checker_has(checker, RECORD_KEY(joined_channel_record, reader,
                                                                     channel->id, channel->life));
    const bool wants_all =
        checker_has(checker, RECORD_KEY(notify_all_record, channel->life, reader));
    const struct channel_settings settings = {
        .state = is_joined ? JOIN_CURRENT : JOIN_NEVER,
        .notify = wants_all ? ATTENTION_ALL : ATTENTION_MENTIONS,
        .stored_id = channel->id,
        .reader_id = has_id ? index->value : (struct bytes){0},
    };
    CHECKER_REQUIRE(checker, &settings, channel_settings_record, channel->life, reader);
}

static void reconcile_settings(struct checker *checker)
{
    CHECKER_EACH (checker, index, joined_channel_record) {
        restore_settings(checker, index);
    }
    CHECKER_EACH (checker, index, notify_all_record) {
        restore_settings(checker, index);
    }
    CHECKER_EACH (checker, index, joined_reader_record) {
        restore_settings(checker, index);
    }
}

static const struct record_field settings_fields[] = {
    RECORD_NUMBER(channel_settings, state),
    RECORD_NUMBER(channel_settings, notify),
    RECORD_INTERNAL(channel_settings, floor, 0),
    RECORD_NUMBER(channel_settings, hidden_until),
    RECORD_FIELD(channel_settings, stored_id, STORE_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_INTERNAL(channel_settings, reader_id, STORE_ID_BYTES_MAX),
};

const struct record_type channel_settings_record = {
    .name = "channel settings",
    .format = 10,
    .key = {KEY_TAG("C"), KEY_LIFE, KEY_TAG("j"), KEY_READER},
    .value = {VALUE_STRUCT(channel_settings, settings_fields), .optional_count = 1},
    .on_export = EXPORTED,
    .if_lost = "a join stays, but the channel is no longer muted or hidden",
    .reconcile = reconcile_settings,
    .on_erasure = RESET_IF_JOINED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_notify_all(struct checker *checker)
{
    CHECKER_EACH (checker, record, channel_settings_record) {
        struct channel_settings settings;
        CHECKER_DECODE(channel_settings_record, record, &settings);
        if (settings.notify == ATTENTION_ALL &&
            checker_channel(checker, record->parts.life) != NULL) {
            checker_expect(
                checker,
                RECORD_KEY(notify_all_record, record->parts.life, attention_reader_of(record)),
                CHECKER_MARK);
        }
    }
    attention_expect_deleted(checker, &notify_all_record);
}

const struct record_type notify_all_record = {
    .name = "notify-all index",
    .format = 10,
    .key = {KEY_TAG("C"), KEY_LIFE, KEY_TAG("n"), KEY_READER},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_notify_all,
    .on_erasure = RESET_IF_JOINED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

/* An erasure leaves the settings of a deleted channel alone, but removes their index. */
static void derive_joined_channels(struct checker *checker)
{
    CHECKER_EACH (checker, record, channel_settings_record) {
        const uint64_t life = record->parts.life;
        struct channel_settings settings;
        CHECKER_DECODE(channel_settings_record, record, &settings);
        if (settings.state == JOIN_CURRENT) {
            attention_expect(checker,
                             RECORD_KEY(joined_channel_record, attention_reader_of(record),
                                        settings.stored_id, life),
                             settings.stored_id, checker_channel(checker, life) != NULL);
        }
    }
}

static void require_member_count(struct checker *checker, const struct checked_channel *channel)
{
    uint64_t count = 0;
    CHECKER_EACH (checker, record, channel_settings_record, channel->life) {
        struct channel_settings settings;
        CHECKER_DECODE(channel_settings_record, record, &settings);
        count += settings.state == JOIN_CURRENT;
    }
    struct conversation conversation;
    const bool exists = CHECKER_FIND(checker, &conversation, conversation_record, channel->life);
    if (conversation.member_count == count) {
        return;
    }
    if (!exists &&
        account_list_has(checker_get(checker, RECORD_KEY(default_channels_record)), channel->id)) {
        conversation.flags = CONVERSATION_IS_DEFAULT;
    }
    conversation.member_count = count;
    CHECKER_REQUIRE(checker, &conversation, conversation_record, channel->life);
}

static void reconcile_member_counts(struct checker *checker)
{
    const struct checked_channel *channel;
    for (size_t i = 0; (channel = checker_channel_at(checker, i)) != NULL; i++) {
        if (!conversation_is_marked(channel->id)) {
            require_member_count(checker, channel);
        }
    }
}

const struct record_type joined_channel_record = {
    .name = "joined channel",
    .format = 10,
    .key = {KEY_TAG("J"), KEY_READER,
            KEY_TEXT(KEY_IS_TERMINATED, "id_start", ATTENTION_INDEXED_ID_BYTES), KEY_LIFE},
    .value = {VALUE_CHANNEL},
    .on_export = NOT_EXPORTED,
    .derive = derive_joined_channels,
    .reconcile = reconcile_member_counts,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_joined_readers(struct checker *checker)
{
    CHECKER_EACH (checker, record, channel_settings_record) {
        const uint64_t life = record->parts.life;
        const struct reader_key *reader = attention_reader_of(record);
        struct channel_settings settings;
        CHECKER_DECODE(channel_settings_record, record, &settings);
        if (settings.reader_id.size > 0 && checker_channel(checker, life) != NULL) {
            attention_expect(checker,
                             RECORD_KEY(joined_reader_record, life, settings.reader_id, reader),
                             settings.reader_id, !attention_is_erased(checker, reader));
        }
    }
    attention_expect_deleted(checker, &joined_reader_record);
}

const struct record_type joined_reader_record = {
    .name = "joined reader",
    .format = COMMAND_UPKEEP_FORMAT,
    .key = {KEY_TAG("M"), KEY_LIFE,
            KEY_TEXT(KEY_IS_TERMINATED, "id_start", ATTENTION_INDEXED_ID_BYTES), KEY_READER},
    .value = {VALUE_BYTES("user_id", MEANS_USER_ID, STORE_ID_BYTES_MAX)},
    .on_export = NOT_EXPORTED,
    .derive = derive_joined_readers,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

/* Starting again would join everybody to each channel that they have ever read. */
static void replace_migration(struct checker *checker, const struct record *lost)
{
    const struct join_migration done = {.is_done = 1};
    CHECKER_REQUIRE(checker, &done, join_migration_record);
}

static const struct record_field migration_fields[] = {
    RECORD_NUMBER(join_migration, is_done),
    RECORD_FIELD(join_migration, channel_id, STORE_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_BYTES(join_migration, mark_key, STORE_ID_BYTES_MAX),
};

const struct record_type join_migration_record = {
    .name = "join migration",
    .format = 10,
    .key = {KEY_TAG("Gu")},
    .value = {VALUE_STRUCT(join_migration, migration_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost =
        "taken as complete; just after an upgrade, some people must join their channels again",
    .replace_lost = replace_migration,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_KEPT("the id is only a position"),
    .on_restore = RESTORE_KEEPS,
};

/* ---- default channels and pins ---- */

/* The list may also name channels that were deleted since its last change. */
static void derive_default_channels(struct checker *checker)
{
    const struct record_key key = RECORD_KEY(default_channels_record);
    const struct bytes stored = checker_get(checker, key);
    struct buf list = {0};
    buf_append(&list, stored.data, stored.size);
    CHECKER_EACH (checker, record, conversation_record) {
        const struct checked_channel *channel = checker_channel(checker, record->parts.life);
        struct conversation conversation;
        CHECKER_DECODE(conversation_record, record, &conversation);
        if (channel != NULL && (conversation.flags & CONVERSATION_IS_DEFAULT) != 0 &&
            !account_list_has(stored, channel->id)) {
            account_list_add(&list, channel->id);
        }
    }
    if (checker_ok(checker, buf_failed(&list) ? ERR_NOMEM : 0)) {
        checker_expect(checker, key, buf_bytes(&list));
    }
    buf_finish(&list);
}

const struct record_type default_channels_record = {
    .name = "default channels",
    .format = 10,
    .key = {KEY_TAG("Gd")},
    .value = {VALUE_BYTES("channel_ids", MEANS_NAMES,
                          (size_t)ATTENTION_DEFAULTS_MAX *(STORE_ID_BYTES_MAX + 1))},
    .on_export = EXPORTED,
    .derive = derive_default_channels,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion =
        POLICY_KEPT("the id has no effect, and leaves the list at its next change"),
    .on_restore = RESTORE_KEEPS,
};

/* A deleted message is not pinned, and neither is one that salvage has lost. */
static void reconcile_pins(struct checker *checker)
{
    CHECKER_EACH (checker, record, pin_list_record) {
        const struct checked_channel *channel = checker_channel(checker, record->parts.life);
        struct bytes stored = record->value;
        struct buf kept = {0};
        for (struct pin pin; channel != NULL && pin_list_next(&stored, &pin);) {
            struct message *message = checker_message(checker, channel, pin.sequence);
            if (message == NULL || !message->is_deleted) {
                pin_list_add(&kept, &pin);
            }
            message_unref(message);
        }
        if (channel != NULL && checker_ok(checker, buf_failed(&kept) ? ERR_NOMEM : 0)) {
            checker_require(checker, record->key, buf_bytes(&kept));
        }
        buf_finish(&kept);
    }
}

const struct record_type pin_list_record = {
    .name = "pin list",
    .format = 10,
    .key = {KEY_TAG("C"), KEY_LIFE, KEY_TAG("p")},
    .value = {VALUE_BYTES("pins", MEANS_NUMBERED_NAMES,
                          ATTENTION_PINS_MAX * (sizeof(uint64_t) + STORE_ID_BYTES_MAX + 1))},
    .on_export = EXPORTED,
    .if_lost = "left out; pin the messages again",
    .reconcile = reconcile_pins,
    .on_erasure =
        POLICY_CHANGED("the id of who has pinned a message stays; an erased message is unpinned"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

/* The pin list's key ends with one letter. */
struct record_key attention_key_of_channel(uint64_t life)
{
    struct record_key key = RECORD_KEY(pin_list_record, life);
    key.size--;
    return key;
}

const struct record_type addition_list_record = {
    .name = "additions to channels",
    .format = COMMAND_TEAM_FORMAT,
    .key = {KEY_TAG("Ga"), KEY_READER, KEY_ID("adder", ACCOUNT_KEY_BYTES)},
    .value = {VALUE_LIST("additions", MEANS_BYTES, sizeof(struct addition),
                         ADDITIONS_UNOPENED_MAX)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion =
        POLICY_KEPT("the addition no longer counts, and a later one replaces it"),
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const join_records[] = {
    &channel_settings_record, &notify_all_record,     &joined_channel_record,
    &joined_reader_record,    &join_migration_record, &default_channels_record,
    &pin_list_record,         &addition_list_record,  NULL,
};
