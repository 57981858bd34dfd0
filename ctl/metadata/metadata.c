/* Converts between KEY=VALUE and the map `metadata` of any message. */
#include "metadata/metadata.h"

#include "channels/conversations.h"
#include "chat/metadata/metadata_map.h"
#include "cli/complain.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <string.h>

/* Every entry of a map has its key and its value as its two fields. */
static void set_field(ProtobufCMessage *entry, size_t field, char *text)
{
    memcpy((char *)entry + entry->descriptor->fields[field].offset, (void *)&text, sizeof(text));
}

static void add_entry(struct arena *arena, ProtobufCMessage *request, const char *pair)
{
    const size_t key_size = strcspn(pair, "=");
    ProtobufCMessage *entry = proto_add_message(arena, request, "metadata");
    set_field(entry, 0, arena_text(arena, (struct bytes){pair, key_size}));
    set_field(entry, 1, arena_text(arena, bytes_of_text(pair + key_size + 1)));
    require_memory(!arena->has_failed);
}

void metadata_take_flags(struct arena *arena, ProtobufCMessage *request,
                         const struct arguments *arguments)
{
    for (size_t i = 0; i < arguments->metadata.count; i++) {
        add_entry(arena, request, arguments->metadata.values[i]);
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

int metadata_set_on_channel(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetChannelMetadataRequest request =
        RAFTOGRAM__V1__SET_CHANNEL_METADATA_REQUEST__INIT;
    SCOPED(arena) arena = {};
    request.channel_id = arguments->operands[1];
    for (size_t i = 2; i < arguments->operand_count; i++) {
        const char *pair = arguments->operands[i];
        if (pair[0] == '=' || strchr(pair, '=') == NULL) {
            complain("channel metadata wants KEY=VALUE, not \"%s\"", pair);
            return EXIT_USAGE;
        }
        add_entry(&arena, &request.base, pair);
    }
    return conversation_change(cluster, arguments, CALL_ONCE, "SetChannelMetadata",
                               request.channel_id, &request.base, "has the new metadata");
}
