/* Fields of any request by their names, so that a new method needs no code of its own for rights
 * and for the audit file. */
#ifndef RAFTOGRAM_DISPATCH_FIELDS_H
#define RAFTOGRAM_DISPATCH_FIELDS_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>

/* Returns the text of that name; NULL: the message has none. */
char **fields_find_text(const ProtobufCMessage *message, const char *name);
/* The same for "channel_id" and "key", but faster. */
char **fields_find_channel(const ProtobufCMessage *message);
char **fields_find_key(const ProtobufCMessage *message);
/* Returns the text that says whose act the message is: author_id, reader_id or user_id; or NULL. */
char **fields_find_person(const ProtobufCMessage *message);

/* Returns the `message` that a request wraps, which has its channel and author; else the request.
 */
ProtobufCMessage *fields_unwrap(const ProtobufCMessage *request);

/* The `messages` of a batch. */
struct field_items {
    ProtobufCMessage *const *list; /* NULL: the request is no batch */
    size_t count;
};
struct field_items fields_items_of(const ProtobufCMessage *request);

#endif
