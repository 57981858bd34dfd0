/* Schemas of messages in protobuf's JSON mapping. */
#include "generate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Field numbers of google/protobuf/descriptor.proto, for the paths of comments. */
enum { FILE_MESSAGE = 4, MESSAGE_FIELD = 2 };

typedef Google__Protobuf__FieldDescriptorProto Field;

#define WITHOUT_NUL "^[^\\x00]*$"
#define ID_BYTES_MAX 256 /* of ids and keys, as the methods check */
#define MAP_ENTRIES_MAX 32

/* ---- fields ---- */

/* Returns NULL if it is no enum of the set. */
static json_t *make_enum(const Google__Protobuf__FileDescriptorSet *set, const char *name)
{
    for (size_t i = 0; i < set->n_file; i++) {
        const Google__Protobuf__FileDescriptorProto *file = set->file[i];
        for (size_t j = 0; j < file->n_enum_type; j++) {
            char full[256];
            snprintf(full, sizeof(full), ".%s.%s", file->package, file->enum_type[j]->name);
            if (strcmp(full, name) != 0) {
                continue;
            }
            json_t *values = json_array();
            for (size_t k = 0; k < file->enum_type[j]->n_value; k++) {
                json_array_append_new(values, json_string(file->enum_type[j]->value[k]->name));
            }
            return json_pack("{s:s,s:o}", "type", "string", "enum", values);
        }
    }
    return json_pack("{s:s}", "type", "string");
}

static json_t *make_integer(const Field *field, bool is_request)
{
    switch (field->type) {
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_UINT32:
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_FIXED32:
        return json_pack("{s:s,s:i,s:I}", "type", "integer", "minimum", 0, "maximum",
                         (json_int_t)UINT32_MAX);
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_INT32:
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_SINT32:
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_SFIXED32:
        return json_pack("{s:s,s:I,s:I}", "type", "integer", "minimum", (json_int_t)INT32_MIN,
                         "maximum", (json_int_t)INT32_MAX);
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_UINT64:
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_FIXED64:
        if (is_request) {
            return json_pack("{s:[s,s],s:s,s:i}", "type", "string", "integer", "pattern",
                             "^[0-9]{1,19}$", "minimum", 0);
        }
        return json_pack("{s:s,s:s}", "type", "string", "pattern", "^[0-9]{1,20}$");
    default:
        if (is_request) {
            return json_pack("{s:[s,s],s:s}", "type", "string", "integer", "pattern",
                             "^-?[0-9]{1,18}$");
        }
        return json_pack("{s:s,s:s}", "type", "string", "pattern", "^-?[0-9]{1,19}$");
    }
}

static json_t *make_value(json_t *schemas, const Google__Protobuf__FileDescriptorSet *set,
                          const Field *field, bool is_request)
{
    switch (field->type) {
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_STRING:
        return is_request ? json_pack("{s:s,s:s}", "type", "string", "pattern", WITHOUT_NUL)
                          : json_pack("{s:s}", "type", "string");
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_BYTES:
        return json_pack("{s:s,s:s,s:s}", "type", "string", "format", "byte", "contentEncoding",
                         "base64");
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_BOOL:
        return json_pack("{s:s}", "type", "boolean");
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_DOUBLE:
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_FLOAT:
        return json_pack("{s:s}", "type", "number");
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_ENUM:
        return make_enum(set, field->type_name);
    case GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_MESSAGE:
        return add_schema(schemas, set, field->type_name, is_request);
    default:
        return make_integer(field, is_request);
    }
}

static bool is_repeated(const Field *field)
{
    return field->label == GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__LABEL__LABEL_REPEATED;
}

/* Every map is a `metadata` of strings. */
static bool is_map(const Field *field)
{
    return is_repeated(field) && strcmp(field->name, "metadata") == 0;
}

static json_t *make_map(bool is_request)
{
    if (!is_request) {
        return json_pack("{s:s,s:{s:s}}", "type", "object", "additionalProperties", "type",
                         "string");
    }
    return json_pack("{s:[s,s],s:i,s:{s:i,s:s},s:{s:s,s:s}}", "type", "object", "null",
                     "maxProperties", MAP_ENTRIES_MAX, "propertyNames", "minLength", 1, "pattern",
                     WITHOUT_NUL, "additionalProperties", "type", "string", "pattern", WITHOUT_NUL);
}

/* The methods refuse an empty id or key, and a long one. */
static void limit_text(const Field *field, bool is_required, json_t *value)
{
    size_t size = strlen(field->name);
    bool is_id = size > 3 && strcmp(field->name + size - 3, "_id") == 0;
    if (is_id || strcmp(field->name, "key") == 0) {
        json_object_set_new(value, "maxLength", json_integer(ID_BYTES_MAX));
    }
    if (is_required) {
        json_object_set_new(value, "minLength", json_integer(1));
    }
}

/* Lets a property be null: in a request that is the default, in an answer an unset message. */
static json_t *allow_null(json_t *value)
{
    json_t *type = json_object_get(value, "type");
    if (type == NULL || json_object_get(value, "enum") != NULL) {
        return json_pack("{s:[o,{s:s}]}", "anyOf", value, "type", "null");
    }
    json_t *types = json_is_array(type) ? json_copy(type) : json_pack("[O]", type);
    json_array_append_new(types, json_string("null"));
    json_object_set_new(value, "type", types);
    return value;
}

static json_t *make_property(json_t *schemas, const Google__Protobuf__FileDescriptorSet *set,
                             const Field *field, bool is_request, bool is_required)
{
    if (is_map(field)) {
        return make_map(is_request);
    }
    bool is_message = field->type == GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_MESSAGE;
    bool is_string = field->type == GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__TYPE__TYPE_STRING;
    json_t *value = make_value(schemas, set, field, is_request);
    if (is_repeated(field)) {
        value = json_pack("{s:s,s:o}", "type", "array", "items", value);
        if (is_required) {
            json_object_set_new(value, "minItems", json_integer(1));
        }
    } else if (is_request && is_string) {
        limit_text(field, is_required, value);
    }
    bool may_be_null = is_request ? !is_required : is_message && !is_repeated(field);
    return may_be_null ? allow_null(value) : value;
}

/* ---- messages ---- */

/* A field of a request is required if its comment begins so. All channels have an id, but a new one
 * may be given its id by the server, only guests name one to get users, and a reminder has none. */
static bool is_required_field(const Google__Protobuf__DescriptorProto *message, const Field *field,
                              const char *comment)
{
    return strncmp(comment, "required", strlen("required")) == 0 ||
           (strcmp(field->name, "channel_id") == 0 &&
            strcmp(message->name, "CreateChannelRequest") != 0 &&
            strcmp(message->name, "GetUsersRequest") != 0 &&
            strcmp(message->name, "SendMessageRequest") != 0);
}

/* JSON may have `text` in place of `payload`, in both directions. */
static bool is_payload(const Field *field)
{
    return strcmp(field->name, "payload") == 0;
}

/* Fields that the encoder leaves out while they are empty, to keep a released shape. */
static bool is_optional(const Google__Protobuf__DescriptorProto *message, const Field *field)
{
    return strcmp(field->name, "buttons") == 0 || strcmp(field->name, "link_previews") == 0 ||
           is_map(field) ||
           (strcmp(message->name, "SubscribeChunk") == 0 && strcmp(field->name, "messages") != 0) ||
           (strcmp(field->name, "permissions") == 0 && strcmp(message->name, "Channel") == 0);
}

static void add_fields(json_t *schemas, const Google__Protobuf__FileDescriptorSet *set,
                       const Google__Protobuf__FileDescriptorProto *file, int32_t number,
                       bool is_request, json_t *schema)
{
    const Google__Protobuf__DescriptorProto *message = file->message_type[number];
    json_t *properties = json_object();
    json_auto_t *required = json_array();
    for (size_t i = 0; i < message->n_field; i++) {
        const Field *field = message->field[i];
        const int32_t path[] = {FILE_MESSAGE, number, MESSAGE_FIELD, (int32_t)i};
        const char *comment = comment_of(file, path, 4);
        bool is_wanted = is_request && is_required_field(message, field, comment);
        json_t *property = make_property(schemas, set, field, is_request, is_wanted);
        if (comment[0] != '\0') {
            json_object_set_new(property, "description", json_string(comment));
        }
        json_object_set_new(properties, field->json_name, property);
        if (is_payload(field)) {
            json_object_set_new(properties, "text",
                                json_pack("{s:[s,s],s:s}", "type", "string", "null", "description",
                                          "in place of payload, where that is UTF-8"));
            /* Not both. */
            json_object_set_new(schema, "not",
                                json_pack("{s:[s,s],s:{s:{s:s},s:{s:s}}}", "required", "text",
                                          "payload", "properties", "text", "type", "string",
                                          "payload", "type", "string"));
        }
        bool is_always_written =
            !is_payload(field) && !field->has_oneof_index && !is_optional(message, field);
        if (is_request ? is_wanted : is_always_written) {
            json_array_append_new(required, json_string(field->json_name));
        }
    }
    json_object_set_new(schema, "properties", properties);
    if (is_request) { /* others are ignored, but the parser knows no names with NUL */
        json_object_set_new(schema, "propertyNames", json_pack("{s:s}", "pattern", WITHOUT_NUL));
    }
    if (json_array_size(required) > 0) {
        json_object_set(schema, "required", required);
    }
}

json_t *add_schema(json_t *schemas, const Google__Protobuf__FileDescriptorSet *set,
                   const char *name, bool is_request)
{
    const bool is_in_requests =
        json_object_get(json_object_get(schemas, name + 1), "propertyNames") != NULL;
    char key[256];
    (void)snprintf(key, sizeof(key), "%s%s", name + 1,
                   is_in_requests && !is_request ? "Output" : "");
    json_t *ref = json_pack("{s:s+}", "$ref", "#/components/schemas/", key);
    if (json_object_get(schemas, key) != NULL) {
        return ref;
    }
    json_t *schema = json_pack("{s:s}", "type", "object");
    json_object_set_new(schemas, key, schema); /* first: messages may hold each other */
    for (size_t i = 0; i < set->n_file; i++) {
        const Google__Protobuf__FileDescriptorProto *file = set->file[i];
        for (size_t j = 0; j < file->n_message_type; j++) {
            char full[256];
            snprintf(full, sizeof(full), ".%s.%s", file->package, file->message_type[j]->name);
            if (strcmp(full, name) == 0) {
                const int32_t path[] = {FILE_MESSAGE, (int32_t)j};
                const char *comment = comment_of(file, path, 2);
                if (comment[0] != '\0') {
                    json_object_set_new(schema, "description", json_string(comment));
                }
                add_fields(schemas, set, file, (int32_t)j, is_request, schema);
            }
        }
    }
    return ref;
}
