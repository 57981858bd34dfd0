/* Finds whose a record is, and describes it for the operator:
 *
 *     NAME "ID": TEXT (channel "general", user "ann", thread 4, message 7) */
#include "chat/channels/conversation.h"
#include "chat/files/file.h"
#include "chat/records/checker_internal.h"

#include "base/errors.h"
#include "base/hex.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define SECRET_SHOWN_BYTES                                                \
    4 /* of a hash: tells findings apart, and is too little to search for \
       */

/* ---- owners ---- */

static void note_life(struct checker *checker, uint64_t life, struct record_owners *owners)
{
    if (!owners->has_channel && life != 0) {
        owners->has_channel = true;
        owners->channel = checker_channel(checker, life);
    }
}

static void note_bytes(struct checker *checker, enum record_meaning meaning, struct bytes data,
                       struct record_owners *owners)
{
    if (meaning == MEANS_CHANNEL_ID && !owners->has_channel && data.size > 0) {
        owners->has_channel = true;
        owners->channel = checker_channel_by_id(checker, data);
    }
    if ((meaning == MEANS_USER_ID || meaning == MEANS_SUBJECT_KEY || meaning == MEANS_READER) &&
        owners->person.size == 0) {
        owners->person_meaning = meaning;
        owners->person = data;
    }
}

/* A life counts before an id, which a later channel may have too. */
static void note_fields(struct checker *checker, const struct record *record,
                        struct record_owners *owners)
{
    const struct record_value *row = &record->type->value;
    uint64_t memory[RECORD_STRUCT_BYTES_MAX / sizeof(uint64_t)];
    if (record_value_decode(record->type, record->value, memory) != 0) {
        return;
    }
    for (size_t i = 0; i < row->field_count; i++) {
        if (row->fields[i].meaning == MEANS_LIFE) {
            note_life(checker, memory[row->fields[i].offset / sizeof(*memory)], owners);
        }
    }
    for (size_t i = 0; i < row->field_count; i++) {
        if (row->fields[i].size_max != 0) {
            struct bytes data;
            memcpy(&data, (const char *)memory + row->fields[i].offset, sizeof(data));
            note_bytes(checker, row->fields[i].meaning, data, owners);
        }
    }
}

struct record_owners checker_find_owners(struct checker *checker, const struct record *record)
{
    struct record_owners owners = {0};
    note_life(checker, record->parts.life, &owners);
    for (const struct key_part *part = record->type->key; part->encoding != KEY_IS_END; part++) {
        if (part->encoding != KEY_IS_TAG && !key_part_is_number(part)) {
            note_bytes(checker, part->meaning, key_part_bytes(part, &record->parts), &owners);
        }
    }
    if (record->type->value.fields != NULL) {
        note_fields(checker, record, &owners);
    } else {
        note_bytes(checker, record->type->value.meaning, record->value, &owners);
    }
    return owners;
}

/* ---- descriptions ---- */

static void append_hex(struct buf *out, struct bytes data, size_t size_max)
{
    for (size_t i = 0; i < data.size && i < size_max; i++) {
        buf_printf(out, "%02x", ((const uint8_t *)data.data)[i]);
    }
}

/* Returns nothing for the digest of a subject without an account. */
static struct bytes name_of_person(struct checker *checker, const struct record_owners *owners)
{
    if (owners->person_meaning == MEANS_USER_ID) {
        return owners->person;
    }
    const struct known_person *known =
        checker_person(checker, owners->person_meaning, owners->person);
    return known != NULL ? bytes_of_text(known->id) : (struct bytes){0};
}

/* Appends what tells the record from others of its type. If that is the person or the channel, it
 * is taken. */
static void append_id(const struct record *record, struct bytes *person, struct bytes *channel,
                      struct buf *out)
{
    const struct key_parts *parts = &record->parts;
    if (parts->id.size > 0) {
        const bool is_secret = record_find_part(record->type, MEANS_SECRET) != NULL;
        append_hex(out, parts->id, is_secret ? SECRET_SHOWN_BYTES : SIZE_MAX);
    } else if (parts->text.size > 0) {
        buf_append(out, parts->text.data, parts->text.size);
    } else if (parts->person.size > 0 && person->size == 0) {
        append_hex(out, parts->person, SIZE_MAX);
    } else {
        struct bytes *name = parts->person.size > 0 ? person : channel;
        buf_append(out, name->data, name->size);
        *name = (struct bytes){0};
    }
}

static void describe(struct checker *checker, const struct record *record, const char *text,
                     struct buf *out)
{
    const struct record_owners owners = checker_find_owners(checker, record);
    struct bytes person = name_of_person(checker, &owners);
    struct bytes channel =
        owners.channel != NULL ? conversation_plain_id(owners.channel->id) : (struct bytes){0};
    buf_printf(out, "%s \"", record->type->name);
    append_id(record, &person, &channel, out);
    buf_printf(out, "\": %s", text);
    const size_t start = out->size;
    if (channel.size > 0) {
        buf_printf(out, ", channel \"%.*s\"", (int)channel.size, (const char *)channel.data);
    } else if (owners.has_channel && owners.channel == NULL) {
        buf_append_text(out, ", a deleted channel");
    }
    if (person.size > 0) {
        buf_printf(out, ", user \"%.*s\"", (int)person.size, (const char *)person.data);
    }
    if (record->parts.root != 0) {
        buf_printf(out, ", thread %" PRIu64, record->parts.root);
    }
    if (record->parts.sequence != 0) {
        buf_printf(out, ", message %" PRIu64, record->parts.sequence);
    }
    if (out->size > start) {
        memcpy(out->data + start, " (", 2);
        buf_append_byte(out, ')');
    }
}

void checker_report(struct checker *checker, enum finding_kind kind, struct bytes key,
                    struct bytes value, const char *text)
{
    struct record record = {.value = value};
    SCOPED(buf) line = {};
    record.type = checker->type_of(key, &record.parts);
    if (record.type != NULL) {
        describe(checker, &record, text, &line);
    } else {
        buf_append_text(&line, "record \"");
        append_hex(&line, key, 3 + SECRET_SHOWN_BYTES);
        buf_printf(&line, "\": %s", text);
    }
    if (checker_ok(checker, buf_failed(&line) ? ERR_NOMEM : 0)) {
        const struct finding finding = {
            .kind = kind, .type = record.type, .key = key, .text = buf_bytes(&line)};
        checker->options->report(checker->options->context, &finding);
    }
}

void checker_report_loss(struct checker *checker, const char *format, ...)
{
    char line[CHECKER_LOSS_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    if (checker->mode != CHECKER_CHECKS && checker->rc == 0) {
        const struct finding finding = {
            .kind = FINDING_LOSS, .type = checker->type, .text = bytes_of_text(line)};
        checker->options->report(checker->options->context, &finding);
    }
}

void checker_describe_file(const uint8_t *id, const struct file *file, const char *effect,
                           char out[CHECKER_LOSS_BYTES])
{
    char digits[FILE_ID_HEX_BYTES + 1];
    const struct bytes channel = conversation_plain_id(file->channel_id);
    (void)hex_write(id, FILE_ID_BYTES, digits);
    (void)snprintf(out, CHECKER_LOSS_BYTES, "file \"%s\" (%.*s) of channel \"%.*s\": %s", digits,
                   (int)file->name.size, (const char *)file->name.data, (int)channel.size,
                   (const char *)channel.data, effect);
}

void checker_report_file(struct checker *checker, const uint8_t *id, const struct file *file,
                         struct bytes missing_key, const char *effect)
{
    char line[CHECKER_LOSS_BYTES];
    checker_describe_file(id, file, effect, line);
    if (checker->mode != CHECKER_CHECKS && checker->rc == 0) {
        const struct finding finding = {.kind = FINDING_LOSS,
                                        .type = checker->type,
                                        .text = bytes_of_text(line),
                                        .key = missing_key,
                                        .file = file,
                                        .file_id = id};
        checker->options->report(checker->options->context, &finding);
    }
}
