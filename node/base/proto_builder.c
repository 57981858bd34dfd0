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

/* Reads a pointer of any type. */
static void *load_pointer(const void *address)
{
    void *pointer;
    memcpy((void *)&pointer, address, sizeof(pointer));
    return pointer;
}

/* A message has no room for the capacity of an array, so that is the next power of two. */
static bool is_full(size_t count)
{
    return count == 0 || (count >= CAPACITY_MIN && (count & (count - 1)) == 0);
}

/* Moves the `count` items of `*array` to where `wanted` fit. Returns the new array, or NULL. */
static uint8_t *grow(struct arena *arena, void *array, size_t count, size_t wanted, size_t size)
{
    size_t capacity = CAPACITY_MIN;
    while (capacity < wanted) {
        capacity *= 2;
    }
    uint8_t *grown = arena_array(arena, capacity, size);
    if (grown != NULL && count > 0) {
        memcpy(grown, load_pointer(array), count * size);
    }
    if (grown != NULL) {
        memcpy(array, (const void *)&grown, sizeof(grown));
    }
    return grown;
}

void proto_append(struct arena *arena, void *array, size_t *count, const void *item, size_t size)
{
    uint8_t *items =
        is_full(*count) ? grow(arena, array, *count, *count + 1, size) : load_pointer(array);
    if (items != NULL) {
        memcpy(items + (*count)++ * size, item, size);
    }
}

void proto_append_texts(struct arena *arena, char ***array, size_t *count, struct bytes list)
{
    list = arena_copy(arena, list);
    const char *const end = (const char *)list.data + list.size;
    size_t total = *count;
    for (const char *text = list.data; text < end; text += strlen(text) + 1) {
        total++;
    }
    if (total == *count || !grow(arena, (void *)array, *count, total, sizeof(char *))) {
        return;
    }
    for (const char *text = list.data; text < end; text += strlen(text) + 1) {
        (*array)[(*count)++] = unconst(text);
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
    protobuf_c_message_free_unpacked(load_pointer(pointer), NULL);
}
