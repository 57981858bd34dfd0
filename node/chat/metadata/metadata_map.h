/* Converts between stored metadata and the field `map<string, string> metadata` of any protobuf-c
 * message. */
#ifndef RAFTOGRAM_CHAT_METADATA_MAP_H
#define RAFTOGRAM_CHAT_METADATA_MAP_H

#include "base/proto_builder.h"
#include "chat/metadata/metadata.h"

/* Replaces `out` with the message's map. Returns NULL, or one line that says why it is invalid. The
 * caller checks buf_failed(). */
const char *metadata_map_read(const ProtobufCMessage *message, struct buf *out);
/* Sets the message's map to a copy in the arena. */
void metadata_map_set(struct arena *arena, ProtobufCMessage *message, struct bytes metadata);

/* Without an arena: `space` has metadata_map_size() bytes, and the texts stay views. */
size_t metadata_map_size(struct bytes metadata);
void metadata_map_fill(struct bytes metadata, void *space, ProtobufCMessage *message);

#endif
