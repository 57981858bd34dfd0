/* Encodes messages as JSON, directly into the buffer. */
#include "json/json_internal.h"

#include "base/base64.h"
#include "base/check.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <string.h>

#define NAME_MAX_BYTES 128    /* of a field in our .proto files */
#define FIELDS_BEFORE_FILES 8 /* of a StoredMessage */

#define APPEND_LITERAL(out, text) buf_append(out, text, sizeof(text) - 1)

struct encoder {
    struct buf *out;
    enum json_names names;
    bool is_text_form;
    bool is_sparse; /* see json_encode_sparse() */
};

static void encode_message(const struct encoder *encoder, const ProtobufCMessage *message);

bool json_is_map(const ProtobufCFieldDescriptor *field)
{
    if (field->label != PROTOBUF_C_LABEL_REPEATED || field->type != PROTOBUF_C_TYPE_MESSAGE) {
        return false;
    }
    const ProtobufCMessageDescriptor *entry = field->descriptor;
    size_t length = strlen(entry->short_name);
    size_t suffix = strlen("Entry");
    return length > suffix && strcmp(entry->short_name + length - suffix, "Entry") == 0 &&
           entry->n_fields == 2 && entry->fields[0].id == 1 && entry->fields[1].id == 2 &&
           strcmp(entry->fields[0].name, "key") == 0 && strcmp(entry->fields[1].name, "value") == 0;
}

size_t json_value_size(const ProtobufCFieldDescriptor *field)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_SFIXED32:
        return sizeof(int32_t);
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_FIXED32:
        return sizeof(uint32_t);
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
        return sizeof(int64_t);
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        return sizeof(uint64_t);
    case PROTOBUF_C_TYPE_FLOAT:
        return sizeof(float);
    case PROTOBUF_C_TYPE_DOUBLE:
        return sizeof(double);
    case PROTOBUF_C_TYPE_BOOL:
        return sizeof(protobuf_c_boolean);
    case PROTOBUF_C_TYPE_ENUM:
        return sizeof(int);
    case PROTOBUF_C_TYPE_STRING:
        return sizeof(char *);
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(ProtobufCMessage *);
    }
    CHECK(field->type <= PROTOBUF_C_TYPE_MESSAGE);
    return 0;
}

static void append_u64(const struct encoder *encoder, uint64_t value)
{
    bool is_quoted = encoder->names != JSON_NAMES_GO;
    buf_append_text(encoder->out, is_quoted ? "\"" : "");
    json_append_u64(encoder->out, value);
    buf_append_text(encoder->out, is_quoted ? "\"" : "");
}

static void append_i64(const struct encoder *encoder, int64_t value)
{
    bool is_quoted = encoder->names != JSON_NAMES_GO;
    buf_append_text(encoder->out, is_quoted ? "\"" : "");
    json_append_i64(encoder->out, value);
    buf_append_text(encoder->out, is_quoted ? "\"" : "");
}

/* An unknown value is written as a number. */
static void append_enum(struct buf *out, const ProtobufCEnumDescriptor *descriptor, int value)
{
    const ProtobufCEnumValue *known = protobuf_c_enum_descriptor_get_value(descriptor, value);
    if (known != NULL) {
        json_append_string(out, bytes_of_text(known->name));
    } else {
        json_append_i64(out, value);
    }
}

static void append_text(struct buf *out, const char *text)
{
    json_append_string(out, bytes_of_text(text != NULL ? text : ""));
}

static void append_bytes(struct buf *out, const ProtobufCBinaryData *value)
{
    buf_append_byte(out, '"');
    base64_append(out, (struct bytes){value->data, value->data != NULL ? value->len : 0},
                  BASE64_PADDED);
    buf_append_byte(out, '"');
}

/* Writes one value: a field or an element of a list. */
static void encode_value(const struct encoder *encoder, const ProtobufCFieldDescriptor *field,
                         const void *value)
{
    struct buf *out = encoder->out;
    switch (field->type) {
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_SFIXED32:
        json_append_i64(out, *(const int32_t *)value);
        return;
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_FIXED32:
        json_append_u64(out, *(const uint32_t *)value);
        return;
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
        append_i64(encoder, *(const int64_t *)value);
        return;
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        append_u64(encoder, *(const uint64_t *)value);
        return;
    case PROTOBUF_C_TYPE_FLOAT:
        json_append_float(out, *(const float *)value);
        return;
    case PROTOBUF_C_TYPE_DOUBLE:
        json_append_double(out, *(const double *)value);
        return;
    case PROTOBUF_C_TYPE_BOOL:
        buf_append_text(out, *(const protobuf_c_boolean *)value ? "true" : "false");
        return;
    case PROTOBUF_C_TYPE_ENUM:
        append_enum(out, field->descriptor, *(const int *)value);
        return;
    case PROTOBUF_C_TYPE_STRING:
        append_text(out, *(char *const *)value);
        return;
    case PROTOBUF_C_TYPE_BYTES:
        append_bytes(out, value);
        return;
    case PROTOBUF_C_TYPE_MESSAGE: {
        const ProtobufCMessage *message = *(ProtobufCMessage *const *)value;
        if (message != NULL) {
            encode_message(encoder, message);
        } else {
            buf_append_text(out, "null");
        }
        return;
    }
    }
}

static void encode_list(const struct encoder *encoder, const ProtobufCFieldDescriptor *field,
                        const char *values, size_t count)
{
    size_t size = json_value_size(field);
    buf_append_byte(encoder->out, '[');
    for (size_t i = 0; i < count && !buf_failed(encoder->out); i++) {
        if (i > 0) {
            buf_append_byte(encoder->out, ',');
        }
        encode_value(encoder, field, values + i * size);
    }
    buf_append_byte(encoder->out, ']');
}

/* Keys are strings in JSON, independent of their type in the message. */
static void encode_map_key(const struct encoder *encoder, const ProtobufCFieldDescriptor *field,
                           const void *key)
{
    size_t before = encoder->out->size;
    encode_value(encoder, field, key);
    bool is_string = before < encoder->out->size && encoder->out->data[before] == '"';
    if (!is_string) {
        encoder->out->size = before;
        buf_append_byte(encoder->out, '"');
        encode_value(encoder, field, key);
        buf_append_byte(encoder->out, '"');
    }
}

static void encode_map(const struct encoder *encoder, ProtobufCMessage *const *entries,
                       size_t count)
{
    buf_append_byte(encoder->out, '{');
    for (size_t i = 0; i < count && !buf_failed(encoder->out); i++) {
        const ProtobufCFieldDescriptor *fields = entries[i]->descriptor->fields;
        if (i > 0) {
            buf_append_byte(encoder->out, ',');
        }
        encode_map_key(encoder, &fields[0], json_member(entries[i], fields[0].offset));
        buf_append_byte(encoder->out, ':');
        encode_value(encoder, &fields[1], json_member(entries[i], fields[1].offset));
    }
    buf_append_byte(encoder->out, '}');
}

/* proto2 only: returns whether an optional field is not set. */
static bool is_absent_optional(const ProtobufCFieldDescriptor *field,
                               const ProtobufCMessage *message)
{
    if (field->label != PROTOBUF_C_LABEL_OPTIONAL || json_is_oneof(field) ||
        field->type == PROTOBUF_C_TYPE_MESSAGE) {
        return false;
    }
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        return *(char *const *)json_member(message, field->offset) == NULL;
    }
    return !*(const protobuf_c_boolean *)json_member(message, field->quantifier_offset);
}

static void encode_field(const struct encoder *encoder, const ProtobufCFieldDescriptor *field,
                         const ProtobufCMessage *message)
{
    const void *member = json_member(message, field->offset);
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        size_t count = *(const size_t *)json_member(message, field->quantifier_offset);
        const void *values = *(void *const *)member;
        if (json_is_map(field)) {
            encode_map(encoder, values, count);
        } else {
            encode_list(encoder, field, values, count);
        }
    } else if (is_absent_optional(field, message)) {
        buf_append_text(encoder->out, "null");
    } else {
        encode_value(encoder, field, member);
    }
}

/* Writes the field's name with what comes before and after it. Names are identifiers and need no
 * escapes. */
static void append_name(struct buf *out, const char *name, bool is_camel, bool is_first)
{
    char text[NAME_MAX_BYTES];
    size_t length = strlen(name);
    CHECK(length + sizeof("{\"\":") <= sizeof(text));
    text[0] = is_first ? '{' : ',';
    text[1] = '"';
    if (is_camel) {
        json_camel_name(name, text + 2);
        length = strlen(text + 2);
    } else {
        memcpy(text + 2, name, length);
    }
    text[length + 2] = '"';
    text[length + 3] = ':';
    buf_append(out, text, length + 4);
}

static bool is_other_oneof_member(const ProtobufCFieldDescriptor *field,
                                  const ProtobufCMessage *message)
{
    return json_is_oneof(field) &&
           *(const uint32_t *)json_member(message, field->quantifier_offset) != field->id;
}

/* A list or a map cannot be in a oneof, so these are left out while they are empty, and messages
 * keep their released shapes. */
static bool is_omitted_list(const ProtobufCFieldDescriptor *field, const ProtobufCMessage *message)
{
    if (field->label != PROTOBUF_C_LABEL_REPEATED ||
        *(const size_t *)json_member(message, field->quantifier_offset) > 0) {
        return false;
    }
    return field->descriptor == &raftogram__v1__button__descriptor ||
           field->descriptor == &raftogram__v1__stored_message__metadata_entry__descriptor ||
           field->descriptor == &raftogram__v1__link_preview__descriptor ||
           field->descriptor == &raftogram__v1__signal__descriptor ||
           field->descriptor == &raftogram__v1__read_mark__descriptor ||
           (strcmp(field->name, "metadata") == 0 &&
            strcmp(message->descriptor->package_name, "raftogram.v1") == 0);
}

static bool is_absent_presence(const ProtobufCFieldDescriptor *field,
                               const ProtobufCMessage *message)
{
    return field->descriptor == &raftogram__v1__presence_change__descriptor &&
           *(void *const *)json_member(message, field->offset) == NULL;
}

/* The same for a channel, unless its permissions were asked for: then even an empty list has
 * memory. */
static bool is_absent_permissions(const ProtobufCFieldDescriptor *field,
                                  const ProtobufCMessage *message)
{
    return message->descriptor == &raftogram__v1__channel__descriptor &&
           field->offset == offsetof(Raftogram__V1__Channel, permissions) &&
           *(void *const *)json_member(message, field->offset) == NULL;
}

/* A Mentioned has only lists and flags. A field of another type would always be written. */
static bool is_default_mention(const ProtobufCFieldDescriptor *field,
                               const ProtobufCMessage *message)
{
    if (message->descriptor != &raftogram__v1__mentioned__descriptor) {
        return false;
    }
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        return *(const size_t *)json_member(message, field->quantifier_offset) == 0;
    }
    return field->type == PROTOBUF_C_TYPE_BOOL &&
           !*(const protobuf_c_boolean *)json_member(message, field->offset);
}

/* Opens the object of a message, or in the sparse form its array and the object at the end. */
static void open_stored_message(const struct encoder *encoder,
                                const Raftogram__V1__StoredMessage *message)
{
    struct buf *out = encoder->out;
    if (encoder->is_sparse) {
        APPEND_LITERAL(out, "[\"");
        json_append_u64(out, message->sequence);
        APPEND_LITERAL(out, "\",");
        append_text(out, message->author_id);
        APPEND_LITERAL(out, ",\"");
        json_append_i64(out, message->timestamp_unix_ms);
        APPEND_LITERAL(out, "\",{");
    } else {
        APPEND_LITERAL(out, "{\"sequence\":\"");
        json_append_u64(out, message->sequence);
        APPEND_LITERAL(out, "\",\"authorId\":");
        append_text(out, message->author_id);
        buf_append_byte(out, ',');
    }
}

/* Writes the first fields, and returns their number. Every delivery has them, and the
 * descriptors would double its cost. Later fields, and so all new ones, take the general path. */
static unsigned begin_stored_message(const struct encoder *encoder, const ProtobufCMessage *base)
{
    const Raftogram__V1__StoredMessage *message = (const void *)base;
    const struct bytes payload = {message->payload.data, message->payload.len};
    struct buf *out = encoder->out;
    open_stored_message(encoder, message);
    if (encoder->is_text_form && bytes_is_utf8(payload)) {
        APPEND_LITERAL(out, "\"text\":");
        json_append_string(out, payload);
    } else {
        APPEND_LITERAL(out, "\"payload\":");
        append_bytes(out, &message->payload);
    }
    const bool is_full = !encoder->is_sparse;
    if (is_full || (message->client_message_id != NULL && message->client_message_id[0] != '\0')) {
        APPEND_LITERAL(out, ",\"clientMessageId\":");
        append_text(out, message->client_message_id);
    }
    if (is_full) {
        APPEND_LITERAL(out, ",\"timestampUnixMs\":\"");
        json_append_i64(out, message->timestamp_unix_ms);
        buf_append_byte(out, '"');
    }
    if (is_full || message->kind != RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE) {
        APPEND_LITERAL(out, ",\"kind\":");
        append_enum(out, &raftogram__v1__message_kind__descriptor, (int)message->kind);
    }
    if (is_full || message->target_sequence != 0) {
        APPEND_LITERAL(out, ",\"targetSequence\":\"");
        json_append_u64(out, message->target_sequence);
        buf_append_byte(out, '"');
    }
    if (is_full || message->is_deleted) {
        buf_append_text(out, message->is_deleted ? ",\"isDeleted\":true" : ",\"isDeleted\":false");
    }
    if (message->n_files > 0) {
        return FIELDS_BEFORE_FILES;
    }
    if (is_full) {
        APPEND_LITERAL(out, ",\"files\":[]");
    }
    return FIELDS_BEFORE_FILES + 1;
}

static void encode_message(const struct encoder *encoder, const ProtobufCMessage *message)
{
    const ProtobufCMessageDescriptor *descriptor = message->descriptor;
    const bool has_fast_path = descriptor == &raftogram__v1__stored_message__descriptor &&
                               encoder->names == JSON_NAMES_CAMEL;
    const unsigned written = has_fast_path ? begin_stored_message(encoder, message) : 0;
    bool is_first = written == 0;
    for (unsigned i = written; i < descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &descriptor->fields[i];
        if (is_other_oneof_member(field, message) || is_omitted_list(field, message) ||
            is_absent_presence(field, message) || is_absent_permissions(field, message) ||
            (encoder->is_sparse && is_default_mention(field, message))) {
            continue;
        }
        append_name(encoder->out, field->name, encoder->names == JSON_NAMES_CAMEL, is_first);
        encode_field(encoder, field, message);
        is_first = false;
        if (encoder->names == JSON_NAMES_GO && strchr(field->name, '_') != NULL) {
            append_name(encoder->out, field->name, true, false);
            encode_field(encoder, field, message);
        }
    }
    buf_append_text(encoder->out, is_first ? "{}" : "}");
}

void json_encode(const ProtobufCMessage *message, enum json_names names, struct buf *out)
{
    struct encoder encoder = {.out = out, .names = names};
    encode_message(&encoder, message);
}

void json_encode_text_form(const ProtobufCMessage *message, struct buf *out)
{
    struct encoder encoder = {.out = out, .names = JSON_NAMES_CAMEL, .is_text_form = true};
    encode_message(&encoder, message);
}

void json_encode_sparse(const ProtobufCMessage *message, bool is_text_form, struct buf *out)
{
    struct encoder encoder = {
        .out = out, .names = JSON_NAMES_CAMEL, .is_text_form = is_text_form, .is_sparse = true};
    encode_message(&encoder, message);
    buf_append_byte(out, ']');
}
