/* Fields of requests, found through their descriptors. */
#include "dispatch/fields.h"

#include "base/unconst.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <stdint.h>

static const char *const person_fields[] = {"author_id", "reader_id", "user_id"};

char **fields_find_text(const ProtobufCMessage *message, const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
    if (field == NULL || field->type != PROTOBUF_C_TYPE_STRING ||
        field->label == PROTOBUF_C_LABEL_REPEATED) {
        return NULL;
    }
    return (char **)(void *)((uint8_t *)(uintptr_t)message + field->offset);
}

char **fields_find_person(const ProtobufCMessage *message)
{
    for (size_t i = 0; i < sizeof(person_fields) / sizeof(person_fields[0]); i++) {
        char **person = fields_find_text(message, person_fields[i]);
        if (person != NULL) {
            return person;
        }
    }
    return NULL;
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
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(request->descriptor, "messages");
    if (field == NULL || field->type != PROTOBUF_C_TYPE_MESSAGE ||
        field->label != PROTOBUF_C_LABEL_REPEATED) {
        return (struct field_items){0};
    }
    const uint8_t *start = (const uint8_t *)request;
    return (struct field_items){
        .list = *(ProtobufCMessage *const *const *)(const void *)(start + field->offset),
        .count = *(const size_t *)(const void *)(start + field->quantifier_offset),
    };
}
