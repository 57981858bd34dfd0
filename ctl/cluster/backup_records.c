/* Prints records of any type, by the meanings of their keys' parts and their fields. */
#include "cluster/backup_records.h"

#include "base/base64.h"
#include "base/bytes_reader.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/hex.h"
#include "chat/channels/conversation.h"
#include "chat/files/file.h"
#include "chat/hooks/hook.h"
#include "chat/metadata/metadata.h"
#include "chat/records/record_types.h"
#include "cli/output.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_BYTES_MAX 63 /* of a type or a member */
#define MEMBERS_MAX 64
#define HEX_BYTES_MAX 32 /* ids and checksums are hex, as in the API; longer fields are base64 */

/* A part of a record's key or value. */
struct member {
    const char *name;
    enum record_meaning meaning;
    size_t size_max; /* of `bytes`; 0: it is `number` */
    size_t unit;     /* not 0: `bytes` is a list of items of this size */
    uint64_t number;
    struct bytes bytes;
};

struct record {
    const struct record_type *type;
    struct member members[MEMBERS_MAX];
    size_t count;
};

typedef int record_visitor(const struct record *record, struct backup_names *names);

/* ---- reading ---- */

static void add_member(struct record *record, struct member member)
{
    CHECK(record->count < MEMBERS_MAX);
    record->members[record->count++] = member;
}

static void read_key(struct record *record, const struct key_parts *parts)
{
    for (const struct key_part *part = record->type->key; part->encoding != KEY_IS_END; part++) {
        struct member member = {.name = part->name, .meaning = part->meaning};
        if (part->encoding == KEY_IS_TAG) {
            continue;
        }
        if (key_part_is_number(part)) {
            member.number = key_part_number(part, parts);
        } else {
            member.size_max = part->size;
            member.bytes = key_part_bytes(part, parts);
        }
        add_member(record, member);
    }
}

static uint64_t read_little_endian(struct bytes bytes)
{
    uint64_t number = 0;
    for (size_t i = bytes.size; i > 0; i--) {
        number = number << 8 | ((const uint8_t *)bytes.data)[i - 1];
    }
    return number;
}

static int read_plain_value(struct record *record, struct bytes value)
{
    const struct record_value *row = &record->type->value;
    if (!record_value_is_valid(record->type, value)) {
        return ERR_CORRUPT;
    }
    const bool is_list = row->unit > 1 && row->unit < row->size_max;
    add_member(record,
               (struct member){.name = row->name,
                               .meaning = row->meaning,
                               .size_max = is_list ? row->unit : row->size_max,
                               .unit = is_list && row->meaning != MEANS_NUMBERS ? row->unit : 0,
                               .bytes = value});
    return 0;
}

/* A record that uses nothing of a later format has the line that it had before. */
static size_t count_fields(const struct record_value *row, const char *decoded)
{
    const size_t count = row->field_count - row->later_count;
    for (size_t i = count; i < row->field_count; i++) {
        const void *member = decoded + row->fields[i].offset;
        if (row->fields[i].size_max == 0 ? *(const uint64_t *)member != 0
                                         : ((const struct bytes *)member)->size > 0) {
            return row->field_count;
        }
    }
    return count;
}

static int read_fields(struct record *record, struct bytes value)
{
    const struct record_value *row = &record->type->value;
    char *decoded = malloc(row->struct_size);
    int rc = decoded != NULL ? record_value_decode(record->type, value, decoded) : ERR_NOMEM;
    const size_t count = rc == 0 ? count_fields(row, decoded) : 0;
    for (size_t i = 0; i < count; i++) {
        const struct record_field *field = &row->fields[i];
        struct member member = {
            .name = field->name, .meaning = field->meaning, .size_max = field->size_max};
        if (field->size_max == 0) {
            memcpy(&member.number, decoded + field->offset, sizeof(member.number));
        } else {
            memcpy(&member.bytes, decoded + field->offset, sizeof(member.bytes));
        }
        add_member(record, member);
    }
    free(decoded);
    return rc;
}

/* Only `export -deleted` shows what a hold has kept of a deleted message. */
static bool is_preserved(const struct record_type *type, struct bytes value)
{
    struct file file;
    return type == &file_record && RECORD_DECODE(file_record, value, &file) == 0 &&
           file.state == FILE_PRESERVED;
}

/* Other types may share the first tag of this type's keys. */
static int walk(struct store *store, struct store_read *read, const struct record_type *type,
                record_visitor *visit, struct backup_names *names)
{
    const struct record_key prefix = record_key_make(type, NULL, 0);
    struct record_key last = prefix;
    for (bool is_exclusive = false;; is_exclusive = true) {
        struct bytes key, value;
        struct key_parts parts;
        int rc = store->ops->seek_value(read, record_key_bytes(&last), is_exclusive, &key, &value);
        if (rc != 0 || !bytes_has_prefix(key, record_key_bytes(&prefix))) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        rc = record_key_copy(key, &last);
        if (rc == 0 && record_key_parse(type, key, &parts) && !is_preserved(type, value)) {
            struct record record = {.type = type};
            read_key(&record, &parts);
            rc = type->value.fields != NULL ? read_fields(&record, value)
                                            : read_plain_value(&record, value);
            rc = rc == 0 ? visit(&record, names) : rc;
        }
        if (rc != 0) {
            return rc;
        }
    }
}

static uint64_t number_of(const struct member *member)
{
    return member->size_max == 0 ? member->number : read_little_endian(member->bytes);
}

/* A list of names may be one of people. Adding other names is harmless: no digest is theirs. */
static int learn_users(const struct record *record, struct backup_names *names)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < record->count; i++) {
        const struct member *member = &record->members[i];
        struct bytes list = member->bytes;
        struct bytes name;
        if (member->meaning == MEANS_USER_ID) {
            rc = backup_names_add_user(names, member->bytes);
        }
        while (rc == 0 && member->meaning == MEANS_NAMES && account_list_next(&list, &name)) {
            rc = backup_names_add_user(names, name);
        }
    }
    return rc;
}

/* ---- values as JSON. Each returns NULL without memory ---- */

static json_t *show_text(struct bytes text)
{
    return json_stringn_nocheck(text.size > 0 ? text.data : "", text.size);
}

/* As a string, like every 64-bit number in protobuf's JSON. */
static json_t *show_number(uint64_t number)
{
    return json_sprintf("%" PRIu64, number);
}

static json_t *show_bytes(const struct member *member)
{
    if (member->size_max <= HEX_BYTES_MAX) {
        char hex[2 * HEX_BYTES_MAX + 1];
        (void)hex_write(member->bytes.data, member->bytes.size, hex);
        return json_string(hex);
    }
    SCOPED(buf) text = {};
    base64_append(&text, member->bytes, BASE64_PADDED);
    return buf_failed(&text) ? NULL : show_text(buf_bytes(&text));
}

static json_t *show_id(json_t *found)
{
    return found != NULL ? json_incref(found) : json_null();
}

/* Takes ownership of both. */
static json_t *append(json_t *list, json_t *item)
{
    if (json_array_append_new(list, item) != 0) {
        json_decref(list);
        return NULL;
    }
    return list;
}

/* Each item is a number of 8 bytes, a terminated name, or the one and then the other. */
static json_t *show_list(struct bytes bytes, bool has_numbers, bool has_names)
{
    json_t *list = json_array();
    struct bytes_reader reader = bytes_reader_of(bytes);
    while (bytes_reader_left(&reader) > (has_numbers ? sizeof(uint64_t) - 1 : 0)) {
        json_t *number = NULL;
        json_t *name = NULL;
        if (has_numbers) {
            number = show_number(load_u64(bytes_reader_take(&reader, sizeof(uint64_t))));
        }
        if (has_names) {
            const size_t left = bytes_reader_left(&reader);
            const size_t size = strnlen((const char *)reader.at, left);
            name = show_text((struct bytes){reader.at, size});
            (void)bytes_reader_take(&reader, size < left ? size + 1 : size);
        }
        if (has_numbers && has_names) {
            list = append(list, json_pack("{so,so}", "number", number, "name", name));
        } else {
            list = append(list, has_numbers ? number : name);
        }
    }
    return list;
}

static json_t *show_metadata(struct bytes metadata)
{
    json_t *object = json_object();
    for (struct metadata_entry entry; metadata_next(&metadata, &entry);) {
        if (json_object_set_new_nocheck(object, entry.key, json_string_nocheck(entry.value)) != 0) {
            json_decref(object);
            return NULL;
        }
    }
    return object;
}

static bool is_flag(const char *name)
{
    return strncmp(name, "is_", 3) == 0 || strncmp(name, "has_", 4) == 0;
}

static json_t *show_value(const struct member *member, const struct backup_names *names)
{
    switch (member->meaning) {
    case MEANS_NUMBER:
        return is_flag(member->name) ? json_boolean(number_of(member) != 0)
                                     : show_number(number_of(member));
    case MEANS_BYTES:
        return show_bytes(member);
    case MEANS_TEXT:
    case MEANS_USER_ID:
        return show_text(member->bytes);
    case MEANS_CHANNEL_ID:
        return show_text(conversation_plain_id(member->bytes));
    case MEANS_SUBJECT_KEY:
    case MEANS_READER:
        return show_id(backup_names_find_user(names, member->bytes));
    case MEANS_LIFE:
        return show_id(backup_names_find_channel(names, number_of(member)));
    case MEANS_NAMES:
        return show_list(member->bytes, false, true);
    case MEANS_NUMBERS:
        return show_list(member->bytes, true, false);
    case MEANS_NUMBERED_NAMES:
        return show_list(member->bytes, true, true);
    case MEANS_METADATA:
        return show_metadata(member->bytes);
    case MEANS_SECRET:
    case MEANS_INTERNAL:
    case MEANS_MARK:
        break;
    }
    CHECK(false); /* not is_shown() */
    return NULL;
}

static json_t *show_member(const struct member *member, const struct backup_names *names)
{
    if (member->unit == 0) {
        return show_value(member, names);
    }
    json_t *list = json_array();
    struct member item = *member;
    for (size_t at = 0; at < member->bytes.size; at += member->unit) {
        item.bytes = (struct bytes){(const char *)member->bytes.data + at, member->unit};
        list = append(list, show_value(&item, names));
    }
    return list;
}

/* ---- lines ---- */

static bool is_shown(const struct member *member)
{
    return member->meaning != MEANS_SECRET && member->meaning != MEANS_INTERNAL &&
           member->meaning != MEANS_MARK &&
           (member->meaning != MEANS_METADATA || member->bytes.size > 0);
}

/* "read mark" and "read_mark" -> "readMark". */
static void spell(const char *name, char out[static NAME_BYTES_MAX + 1])
{
    char words[NAME_BYTES_MAX + 1];
    CHECK(strlen(name) <= NAME_BYTES_MAX);
    (void)snprintf(words, sizeof(words), "%s", name);
    for (char *at = words; (at = strpbrk(at, " -")) != NULL;) {
        *at = '_';
    }
    json_camel_name(words, out);
}

/* A record may hold its person or its channel in several forms, which become one member. Returns
 * that member's name, or NULL for any other. */
static const char *common_name(const char *name)
{
    static const struct {
        const char *stored;
        const char *shown;
    } names[] = {
        {"user_id", "userId"}, {"subject", "userId"},       {"reader", "userId"},
        {"life", "channelId"}, {"channel_id", "channelId"}, {"stored_id", "channelId"},
    };
    for (size_t i = 0; i < RECORD_COUNT(names); i++) {
        if (strcmp(name, names[i].stored) == 0) {
            return names[i].shown;
        }
    }
    return NULL;
}

/* The leader removes such records a few at a time, so a backup may still have some. */
static bool is_of_deleted_channel(const struct record *record, const struct backup_names *names)
{
    for (size_t i = 0; i < record->count; i++) {
        const struct member *member = &record->members[i];
        if (member->meaning == MEANS_LIFE && member->unit == 0 && number_of(member) != 0 &&
            backup_names_find_channel(names, number_of(member)) == NULL) {
            return true;
        }
    }
    return false;
}

static json_t *describe(const struct record *record, const struct backup_names *names)
{
    char spelled[NAME_BYTES_MAX + 1];
    spell(record->type->name, spelled);
    json_t *line = json_pack("{ss}", "type", spelled);
    for (size_t i = 0; line != NULL && i < record->count; i++) {
        const struct member *member = &record->members[i];
        const char *name = common_name(member->name);
        /* A stored id may be the former one of a channel that was made private. */
        const bool is_life = name != NULL && member->meaning == MEANS_LIFE && member->unit == 0 &&
                             number_of(member) != 0;
        if (!is_shown(member) ||
            (name != NULL && !is_life && json_object_get(line, name) != NULL)) {
            continue;
        }
        if (name == NULL) {
            spell(member->name, spelled);
            name = spelled;
        }
        /* The row uses no name twice, nor "type". */
        CHECK(is_life || json_object_get(line, name) == NULL);
        if (json_object_set_new(line, name, show_member(member, names)) != 0) {
            json_decref(line);
            line = NULL;
        }
    }
    return line;
}

static int print_record(const struct record *record, struct backup_names *names)
{
    if (is_of_deleted_channel(record, names)) {
        return 0;
    }
    SCOPED(buf) text = {};
    json_auto_t *line = describe(record, names);
    json_append_value(&text, line);
    buf_append_byte(&text, '\n');
    if (buf_failed(&text)) {
        return ERR_NOMEM;
    }
    output_json_text(buf_text(&text));
    return ferror(stdout) != 0 ? ERR_CLOSED : 0;
}

int backup_records_export(struct store *store, struct store_read *read, struct backup_names *names)
{
    const struct record_type *type;
    int rc = 0;
    for (size_t i = 0; rc == 0 && (type = record_type_at(i)) != NULL; i++) {
        if (type->on_export == EXPORTED) {
            rc = walk(store, read, type, learn_users, names);
        }
    }
    for (size_t i = 0; rc == 0 && (type = record_type_at(i)) != NULL; i++) {
        /* Hooks have their lines in every export (backup_hooks.h). */
        if (type->on_export == EXPORTED && type != &hook_record) {
            rc = walk(store, read, type, print_record, names);
        }
    }
    return rc;
}
