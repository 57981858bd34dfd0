/* Reads, checks and merges the stored form of metadata. */
#include "chat/metadata/metadata.h"

#include <string.h>

bool metadata_next(struct bytes *metadata, struct metadata_entry *out)
{
    const char *key = metadata->data;
    const size_t key_size = metadata->size > 0 ? strnlen(key, metadata->size) + 1 : 0;
    if (key_size >= metadata->size) {
        return false;
    }
    const char *value = key + key_size;
    const size_t size = key_size + strnlen(value, metadata->size - key_size) + 1;
    if (size > metadata->size) {
        return false;
    }
    *out = (struct metadata_entry){key, value};
    *metadata = (struct bytes){key + size, metadata->size - size};
    return true;
}

size_t metadata_count(struct bytes metadata)
{
    size_t count = 0;
    for (struct metadata_entry entry; metadata_next(&metadata, &entry);) {
        count++;
    }
    return count;
}

void metadata_add(struct buf *metadata, struct metadata_entry entry)
{
    buf_append(metadata, entry.key, strlen(entry.key) + 1);
    buf_append(metadata, entry.value, strlen(entry.value) + 1);
}

static bool is_within_limits(struct bytes metadata)
{
    const size_t count = metadata_count(metadata);
    return count <= METADATA_ENTRIES_MAX && metadata.size - 2 * count <= METADATA_TEXT_BYTES_MAX;
}

const char *metadata_find_error(struct bytes metadata)
{
    if (!is_within_limits(metadata)) {
        return METADATA_LIMIT_ERROR;
    }
    if (!bytes_is_utf8(metadata)) {
        return "metadata: keys and values must be UTF-8";
    }
    const char *before = "";
    for (struct metadata_entry entry; metadata_next(&metadata, &entry); before = entry.key) {
        if (strcmp(before, entry.key) >= 0) {
            return "metadata: a key must not be empty, and may occur only once";
        }
    }
    return metadata.size == 0 ? NULL : "metadata is malformed";
}

bool metadata_merge(struct bytes current, struct bytes changes, struct buf *out)
{
    struct metadata_entry kept;
    bool has_kept = metadata_next(&current, &kept);
    for (struct metadata_entry change; metadata_next(&changes, &change);) {
        for (; has_kept && strcmp(kept.key, change.key) <= 0;
             has_kept = metadata_next(&current, &kept)) {
            if (strcmp(kept.key, change.key) != 0) {
                metadata_add(out, kept);
            }
        }
        if (change.value[0] != '\0') {
            metadata_add(out, change);
        }
    }
    for (; has_kept; has_kept = metadata_next(&current, &kept)) {
        metadata_add(out, kept);
    }
    return is_within_limits(buf_bytes(out));
}

bool metadata_has_all(struct bytes metadata, struct bytes wanted)
{
    for (struct metadata_entry entry; metadata_next(&wanted, &entry);) {
        struct metadata_entry found;
        do {
            if (!metadata_next(&metadata, &found)) {
                return false;
            }
        } while (strcmp(found.key, entry.key) != 0);
        if (strcmp(found.value, entry.value) != 0) {
            return false;
        }
    }
    return true;
}
