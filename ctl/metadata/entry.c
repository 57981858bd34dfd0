/* Adds KEY=VALUE to the map `metadata` of a request. */
#include "metadata/entry.h"

#include "base/proto_builder.h"
#include "cli/complain.h"

#include <string.h>

/* Every entry of a map has its key and its value as its two fields. */
static void set_field(ProtobufCMessage *entry, size_t field, char *text)
{
    memcpy((char *)entry + entry->descriptor->fields[field].offset, (void *)&text, sizeof(text));
}

void metadata_add_entry(struct arena *arena, ProtobufCMessage *request, const char *pair)
{
    const size_t key_size = strcspn(pair, "=");
    ProtobufCMessage *entry = proto_add_message(arena, request, "metadata");
    set_field(entry, 0, arena_text(arena, (struct bytes){pair, key_size}));
    set_field(entry, 1, arena_text(arena, bytes_of_text(pair + key_size + 1)));
    require_memory(!arena->has_failed);
}
