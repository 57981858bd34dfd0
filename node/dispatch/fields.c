/* Fields of requests, found through their descriptors. */
#include "dispatch/fields.h"

#include "base/unconst.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <stdint.h>

#define KNOWN_TYPES 16

static const char *const person_fields[] = {"author_id", "reader_id", "user_id"};

/* The fields that every call asks for; NULL: the type has none. */
struct known_fields {
    const ProtobufCMessageDescriptor *type;
    const ProtobufCFieldDescriptor *channel_id;
    const ProtobufCFieldDescriptor *key;
    const ProtobufCFieldDescriptor *person;
    const ProtobufCFieldDescriptor *items;
};

static const ProtobufCFieldDescriptor *find_text(const ProtobufCMessageDescriptor *type,
                                                 const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(type, name);
    return field != NULL && field->type == PROTOBUF_C_TYPE_STRING &&
                   field->label != PROTOBUF_C_LABEL_REPEATED
               ? field
               : NULL;
}

static struct known_fields resolve(const ProtobufCMessageDescriptor *type)
{
    struct known_fields known = {
        .type = type, .channel_id = find_text(type, "channel_id"), .key = find_text(type, "key")};
    for (size_t i = 0; i < sizeof(person_fields) / sizeof(*person_fields) && !known.person; i++) {
        known.person = find_text(type, person_fields[i]);
    }
    const ProtobufCFieldDescriptor *items =
        protobuf_c_message_descriptor_get_field_by_name(type, "messages");
    if (items != NULL && items->type == PROTOBUF_C_TYPE_MESSAGE &&
        items->label == PROTOBUF_C_LABEL_REPEATED) {
        known.items = items;
    }
    return known;
}

/* Each thread remembers the types of its latest calls, which saves the searches by name. */
static const struct known_fields *fields_of(const ProtobufCMessage *message)
{
    static _Thread_local struct known_fields cache[KNOWN_TYPES];
    const ProtobufCMessageDescriptor *type = message->descriptor;
    struct known_fields *known = &cache[(uintptr_t)type / sizeof(*type) % KNOWN_TYPES];
    if (known->type != type) {
        *known = resolve(type);
    }
    return known;
}

static char **text_of(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
    return field != NULL ? (char **)(void *)((uint8_t *)unconst(message) + field->offset) : NULL;
}

char **fields_find_text(const ProtobufCMessage *message, const char *name)
{
    return text_of(message, find_text(message->descriptor, name));
}

char **fields_find_channel(const ProtobufCMessage *message)
{
    return text_of(message, fields_of(message)->channel_id);
}

char **fields_find_key(const ProtobufCMessage *message)
{
    return text_of(message, fields_of(message)->key);
}

char **fields_find_person(const ProtobufCMessage *message)
{
    return text_of(message, fields_of(message)->person);
}

ProtobufCMessage *fields_unwrap(const ProtobufCMessage *request)
{
    /* Every call passes here, so this spares them a search by name. */
    if (request->descriptor != &raftogram__v1__schedule_message_request__descriptor) {
        return unconst(request);
    }
    const Raftogram__V1__ScheduleMessageRequest *wrapper = (const void *)request;
    return wrapper->message != NULL ? &wrapper->message->base : unconst(request);
}

struct field_items fields_items_of(const ProtobufCMessage *request)
{
    const ProtobufCFieldDescriptor *field = fields_of(request)->items;
    if (field == NULL) {
        return (struct field_items){0};
    }
    const uint8_t *start = (const uint8_t *)request;
    return (struct field_items){
        .list = *(ProtobufCMessage *const *const *)(const void *)(start + field->offset),
        .count = *(const size_t *)(const void *)(start + field->quantifier_offset),
    };
}
