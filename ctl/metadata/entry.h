/* One entry of the map `metadata` of any request. */
#ifndef RAFTOGRAM_CTL_METADATA_ENTRY_H
#define RAFTOGRAM_CTL_METADATA_ENTRY_H

#include "base/arena.h"

#include <protobuf-c/protobuf-c.h>

/* `pair` is KEY=VALUE. The request then needs the arena. */
void metadata_add_entry(struct arena *arena, ProtobufCMessage *request, const char *pair);

#endif
