/* The command that replaces a person's keywords, together with their other settings. */
#include "base/errors.h"
#include "chat/apply_record_access.h"
#include "chat/command_type.h"
#include "chat/keywords/keywords.h"
#include "chat/notifications/apply_notifications.h"
#include "chat/record_codec.h"

struct encoded_change {
    struct bytes settings;
    uint64_t has_language;
    struct bytes words;
};

static const struct record_field fields[] = {
    RECORD_BYTES(encoded_change, settings, LANGUAGE_CHANGE_BYTES_MAX),
    RECORD_NUMBER(encoded_change, has_language),
    RECORD_BYTES(encoded_change, words, KEYWORDS_BYTES_MAX),
};

void keywords_change_encode(const struct keywords_change *change, struct buf *out)
{
    SCOPED(buf) settings = {};
    language_change_encode(&change->settings, &settings);
    const struct encoded_change encoded = {buf_bytes(&settings), change->has_language,
                                           change->words};
    record_encode(fields, RECORD_COUNT(fields), &encoded, out);
    out->failed |= buf_failed(&settings);
}

int keywords_change_decode(struct bytes value, struct keywords_change *out)
{
    struct encoded_change encoded;
    if (record_decode(fields, RECORD_COUNT(fields), value, &encoded) != 0 ||
        !keywords_are_valid(encoded.words)) {
        return ERR_CORRUPT;
    }
    out->has_language = encoded.has_language;
    out->words = encoded.words;
    return language_change_decode(encoded.settings, &out->settings);
}

static void note_change(struct record_access *records, const struct reader_key *reader)
{
    struct keyword_changes changes;
    RECORDS_GET(records, &changes, keyword_changes_record);
    const size_t kept_max = (KEYWORD_CHANGES_MAX - 1) * sizeof(*reader);
    const size_t kept = changes.readers.size < kept_max ? changes.readers.size : kept_max;
    SCOPED(buf) readers = {};
    if (kept > 0) {
        buf_append(&readers, (const uint8_t *)changes.readers.data + changes.readers.size - kept,
                   kept);
    }
    buf_append(&readers, reader, sizeof(*reader));
    records_fail(records, buf_failed(&readers) ? ERR_NOMEM : 0);
    changes = (struct keyword_changes){changes.count + 1, buf_bytes(&readers)};
    RECORDS_PUT(records, &changes, keyword_changes_record);
}

static enum command_outcome set(struct record_access *records, const struct keywords_change *change)
{
    const enum command_outcome outcome =
        change->has_language != 0 ? notifications_set_language(records, &change->settings)
                                  : notifications_set(records, &change->settings.set);
    const struct reader_key reader = reader_key_of(change->settings.set.user_id);
    struct keywords keywords;
    RECORDS_GET(records, &keywords, keywords_record, &reader);
    if (outcome == COMMAND_OK && !bytes_equal(keywords.words, change->words)) {
        keywords.words = change->words;
        RECORDS_PUT(records, keywords.words.size > 0 ? &keywords : NULL, keywords_record, &reader);
        note_change(records, &reader);
    }
    return outcome;
}

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms};
    struct keywords_change change;
    out->outcome = keywords_change_decode(command->value, &change) == 0 ? set(&records, &change)
                                                                        : COMMAND_REFUSED;
    return records_finish(&records);
}

static struct command_footprint footprint(const struct command *command)
{
    (void)command;
    return command_footprint_of(FOOTPRINT_GROWS, 4);
}

/* The words are private. */
static void describe(const struct command *command, struct buf *out)
{
    struct keywords_change change;
    if (keywords_change_decode(command->value, &change) == 0) {
        buf_append_text(out, " user_id=");
        command_describe_text(change.settings.set.user_id, out);
    }
}

const struct command_type keywords_commands[] = {
    {
        .number = COMMAND_KEYWORDS,
        .name = "keywords",
        .format = COMMAND_DAILY_FORMAT,
        .fields = {COMMAND_FIELD(value, LANGUAGE_CHANGE_BYTES_MAX + KEYWORDS_BYTES_MAX + 32)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
    },
    {0},
};
