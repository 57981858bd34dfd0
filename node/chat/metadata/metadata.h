/* Metadata: an application's own map of strings, on a message, a private channel or an end user.
 *
 * Commands and records hold it as a key, a 0 byte, a value and a 0 byte for each entry, in the
 * order of the keys. Empty bytes are the empty map. A channel's is in its struct conversation. */
#ifndef RAFTOGRAM_CHAT_METADATA_H
#define RAFTOGRAM_CHAT_METADATA_H

#include "base/buf.h"

#define METADATA_ENTRIES_MAX 32
#define METADATA_TEXT_BYTES_MAX 4096 /* of all keys and values together */
#define METADATA_BYTES_MAX (METADATA_TEXT_BYTES_MAX + 2 * METADATA_ENTRIES_MAX) /* as stored */
#define METADATA_LIMIT_ERROR "metadata may have at most 32 entries, with 4 KiB of keys and values"

struct metadata_entry {
    const char *key;
    const char *value;
};

/* Takes the first entry off `metadata`, as views. False at the end, or if the rest is malformed. */
bool metadata_next(struct bytes *metadata, struct metadata_entry *out);
size_t metadata_count(struct bytes metadata);
/* Appends an entry, whose key must come after all earlier ones. */
void metadata_add(struct buf *metadata, struct metadata_entry entry);

/* Returns NULL, or one line that says why it is invalid. */
const char *metadata_find_error(struct bytes metadata);

static inline bool metadata_is_valid(struct bytes metadata)
{
    return metadata_find_error(metadata) == NULL;
}

/* Appends `current` with the `changes` to the empty buffer `out`. An empty value removes its key.
 * Both must be valid. False: the result is over the limits (COMMAND_METADATA_TOO_LARGE). The caller
 * checks buf_failed(). */
[[nodiscard]] bool metadata_merge(struct bytes current, struct bytes changes, struct buf *out);
/* True if `metadata` has every entry of `wanted`. */
bool metadata_has_all(struct bytes metadata, struct bytes wanted);

#endif
