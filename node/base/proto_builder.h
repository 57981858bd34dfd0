/* Builds protobuf-c messages in an arena, with nothing to check for each field and nothing to free.
 *
 *     Raftogram__V1__Hold *hold = PROTO_ADD(arena, &response, holds);
 *     hold->name = arena_text(arena, name);
 *     PROTO_ADD_TEXT(arena, hold, user_ids, id);
 *
 * `message` is a pointer, and is evaluated more than once. A repeated field that these macros
 * append to must have started empty. If the arena has failed, the message is valid but incomplete,
 * and must not be sent. */
#ifndef RAFTOGRAM_BASE_PROTO_BUILDER_H
#define RAFTOGRAM_BASE_PROTO_BUILDER_H

#include "base/arena.h"

#include <protobuf-c/protobuf-c.h>

/* Sets a field to a new message, also as the case of its oneof, and returns that message. */
#define PROTO_SET(arena, message, field) \
    ((typeof((message)->field))proto_add_message((arena), &(message)->base, #field))
/* Appends a new message to a repeated field, and returns it. */
#define PROTO_ADD(arena, message, field) \
    ((typeof(*(message)->field))proto_add_message((arena), &(message)->base, #field))
/* Appends a number or a pointer to a repeated field. */
#define PROTO_ADD_VALUE(arena, message, field, value)                       \
    proto_append((arena), (void *)&(message)->field, &(message)->n_##field, \
                 (const void *)(typeof (*(message)->field)[]){(value)},     \
                 sizeof(typeof(*(message)->field)))
/* Appends a copy of a `struct bytes` to a repeated string. */
#define PROTO_ADD_TEXT(arena, message, field, text) \
    PROTO_ADD_VALUE(arena, message, field, arena_text((arena), (text)))
/* The same for each text of a `struct bytes` in which a NUL ends each text. */
#define PROTO_ADD_TEXTS(arena, message, field, list) \
    proto_append_texts((arena), &(message)->field, &(message)->n_##field, (list))

/* Returns a new message with default values. */
[[nodiscard, gnu::returns_nonnull]] void *proto_new(struct arena *arena,
                                                    const ProtobufCMessageDescriptor *descriptor);
/* Returns a copy for a field of type `bytes`. */
[[nodiscard]] ProtobufCBinaryData proto_bytes(struct arena *arena, struct bytes bytes);

/* Frees a message from protobuf_c_message_unpack() when the pointer to it, which may be null, goes
 * out of scope:  SCOPED_PROTO Raftogram__V1__Hold *hold = NULL; */
#define SCOPED_PROTO [[gnu::cleanup(proto_free_at)]]

/* ---- for the macros ---- */

[[gnu::returns_nonnull]] void *proto_add_message(struct arena *arena, ProtobufCMessage *parent,
                                                 const char *name);
void proto_append(struct arena *arena, void *array, size_t *count, const void *item, size_t size);
void proto_append_texts(struct arena *arena, char ***array, size_t *count, struct bytes list);
void proto_free_at(void *pointer);

#endif
