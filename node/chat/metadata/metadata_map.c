/* Each map has an entry type of its own, so this code reaches the entries by their descriptors. */
#include "chat/metadata/metadata_map.h"

#include "base/check.h"
#include "base/unconst.h"

#include <stdlib.h>
#include <string.h>

enum { ENTRY_KEY, ENTRY_VALUE };

constexpr size_t ENTRY_BYTES = sizeof(ProtobufCMessage) + 2 * sizeof(char *);

static const ProtobufCFieldDescriptor *find_field(const ProtobufCMessage *message)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, "metadata");
    CHECK(field != NULL);
    CHECK(((const ProtobufCMessageDescriptor *)field->descriptor)->sizeof_message == ENTRY_BYTES);
    return field;
}

static void *member_at(const ProtobufCMessage *message, unsigned offset)
{
    return unconst((const char *)message + offset);
}

static const char **text_of(const ProtobufCMessage *entry, unsigned position)
{
    return (const char **)member_at(entry, entry->descriptor->fields[position].offset);
}

static int compare_keys(const void *a, const void *b)
{
    return strcmp(((const struct metadata_entry *)a)->key, ((const struct metadata_entry *)b)->key);
}

const char *metadata_map_read(const ProtobufCMessage *message, struct buf *out)
{
    const ProtobufCFieldDescriptor *field = find_field(message);
    const size_t count = *(const size_t *)member_at(message, field->quantifier_offset);
    ProtobufCMessage *const *list = *(ProtobufCMessage ***)member_at(message, field->offset);
    struct metadata_entry entries[METADATA_ENTRIES_MAX];
    size_t text_bytes = 0;
    buf_reset(out);
    if (count > METADATA_ENTRIES_MAX) {
        return METADATA_LIMIT_ERROR;
    }
    for (size_t i = 0; i < count; i++) {
        entries[i] =
            (struct metadata_entry){*text_of(list[i], ENTRY_KEY), *text_of(list[i], ENTRY_VALUE)};
        text_bytes += strlen(entries[i].key) + strlen(entries[i].value);
    }
    if (text_bytes > METADATA_TEXT_BYTES_MAX) {
        return METADATA_LIMIT_ERROR;
    }
    qsort(entries, count, sizeof(*entries), compare_keys);
    for (size_t i = 0; i < count; i++) {
        metadata_add(out, entries[i]);
    }
    return buf_failed(out) ? NULL : metadata_find_error(buf_bytes(out));
}

size_t metadata_map_size(struct bytes metadata)
{
    return metadata_count(metadata) * (sizeof(ProtobufCMessage *) + ENTRY_BYTES);
}

void metadata_map_fill(struct bytes metadata, void *space, ProtobufCMessage *message)
{
    if (metadata.size == 0) {
        return;
    }
    const ProtobufCFieldDescriptor *field = find_field(message);
    const size_t count = metadata_count(metadata);
    ProtobufCMessage **list = (ProtobufCMessage **)space;
    *(size_t *)member_at(message, field->quantifier_offset) = count;
    *(ProtobufCMessage ***)member_at(message, field->offset) = list;
    struct metadata_entry entry;
    for (size_t i = 0; metadata_next(&metadata, &entry); i++) {
        list[i] = (void *)((char *)&list[count] + i * ENTRY_BYTES);
        protobuf_c_message_init(field->descriptor, list[i]);
        *text_of(list[i], ENTRY_KEY) = entry.key;
        *text_of(list[i], ENTRY_VALUE) = entry.value;
    }
}

void metadata_map_set(struct arena *arena, ProtobufCMessage *message, struct bytes metadata)
{
    void *space = metadata.size > 0 ? arena_array(arena, 1, metadata_map_size(metadata)) : NULL;
    if (space != NULL) {
        metadata_map_fill(arena_copy(arena, metadata), space, message);
    }
}
