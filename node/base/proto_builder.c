/* Fills in the fields of protobuf-c messages by their descriptors. */
#include "base/proto_builder.h"

#include "base/check.h"
#include "base/unconst.h"

static constexpr size_t CAPACITY_MIN = 4;

void *proto_new(struct arena *arena, const ProtobufCMessageDescriptor *descriptor)
{
    void *message = arena_new(arena, descriptor->sizeof_message);
    protobuf_c_message_init(descriptor, message);
    return message;
}

ProtobufCBinaryData proto_bytes(struct arena *arena, struct bytes bytes)
{
    const struct bytes copy = arena_copy(arena, bytes);
    return (ProtobufCBinaryData){copy.size, unconst(copy.data)};
}

/* A message has no room for the capacity of an array, so that is the next power of two. */
static bool is_full(size_t count)
{
    return count == 0 || (count >= CAPACITY_MIN && (count & (count - 1)) == 0);
}

void proto_append(struct arena *arena, void *array, size_t *count, const void *item, size_t size)
{
    uint8_t *items;
    memcpy((void *)&items, array, sizeof(items)); /* a pointer of any type */
    if (is_full(*count)) {
        uint8_t *grown = arena_array(arena, *count > 0 ? *count * 2 : CAPACITY_MIN, size);
        if (grown == NULL) {
            return;
        }
        items = *count > 0 ? memcpy(grown, items, *count * size) : grown;
        memcpy(array, (const void *)&items, sizeof(items));
    }
    memcpy(items + (*count)++ * size, item, size);
}

void proto_append_texts(struct arena *arena, char ***array, size_t *count, struct bytes list)
{
    list = arena_copy(arena, list);
    for (size_t at = 0; at < list.size;) {
        const char *text = (const char *)list.data + at;
        proto_append(arena, (void *)array, count, (const void *)&text, sizeof(text));
        at += strlen(text) + 1;
    }
}

void *proto_add_message(struct arena *arena, ProtobufCMessage *parent, const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(parent->descriptor, name);
    CHECK(field != NULL);
    CHECK(field->type == PROTOBUF_C_TYPE_MESSAGE);
    void *message = proto_new(arena, field->descriptor);
    void *member = (uint8_t *)parent + field->offset;
    void *quantifier = (uint8_t *)parent + field->quantifier_offset;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        proto_append(arena, member, quantifier, (const void *)&message, sizeof(message));
        return message;
    }
    memcpy(member, (const void *)&message, sizeof(message));
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        memcpy(quantifier, &field->id, sizeof(field->id));
    }
    return message;
}

void proto_free_at(void *pointer)
{
    void *message;
    memcpy((void *)&message, pointer, sizeof(message));
    protobuf_c_message_free_unpacked(message, NULL);
}
