/* Converts between KEY=VALUE and the map `metadata` of any message. */
#include "metadata/metadata.h"

#include "chat/metadata/metadata_map.h"
#include "metadata/entry.h"

void metadata_take_flags(struct arena *arena, ProtobufCMessage *request,
                         const struct arguments *arguments)
{
    for (size_t i = 0; i < arguments->metadata.count; i++) {
        metadata_add_entry(arena, request, arguments->metadata.values[i]);
    }
}

void metadata_add_cell(struct table *table, const ProtobufCMessage *message)
{
    SCOPED(buf) stored = {}, text = {};
    (void)metadata_map_read(message, &stored);
    struct bytes rest = buf_bytes(&stored);
    for (struct metadata_entry entry; metadata_next(&rest, &entry);) {
        buf_printf(&text, "%s%s=%s", text.size == 0 ? "" : " ", entry.key, entry.value);
    }
    table_add_text(table, text.size > 0 ? buf_text(&text) : "-");
}
