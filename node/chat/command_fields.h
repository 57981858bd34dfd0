/* Reads, writes and checks the fields of commands. For node/chat/ only. The functions are inline
 * because they are the inner loop of a send. */
#ifndef RAFTOGRAM_CHAT_COMMAND_FIELDS_H
#define RAFTOGRAM_CHAT_COMMAND_FIELDS_H

#include "base/bytes_reader.h"
#include "base/check.h"
#include "base/errors.h"
#include "chat/command_type.h"

#include <string.h>

static inline size_t command_field_count(const struct command_type *type)
{
    size_t count = 0;
    while (count < COMMAND_FIELDS_MAX && type->fields[count].name != NULL) {
        count++;
    }
    return count;
}

static inline struct bytes command_field_get(const struct command *command,
                                             const struct command_field *field)
{
    const struct bytes *value = (const void *)((const char *)command + field->offset);
    return *value;
}

/* Refuses NUL although it is valid UTF-8: C strings and strings of protobuf-c cannot hold it. Such
 * an id would be truncated in responses and could collide with another. */
static inline bool command_is_text(struct bytes text, size_t size_max)
{
    if (text.size > size_max) {
        return false;
    }
    /* Most ids are a few ASCII characters, for which one pass is enough. */
    const uint8_t *bytes = text.data;
    size_t plain = 0;
    for (; plain + sizeof(uint64_t) <= text.size; plain += sizeof(uint64_t)) {
        const uint64_t word = load_u64(bytes + plain);
        if (((word | (word - 0x0101010101010101u)) & 0x8080808080808080u) != 0) {
            break; /* one of the eight is NUL or not ASCII */
        }
    }
    while (plain < text.size && bytes[plain] != 0 && bytes[plain] < 0x80) {
        plain++;
    }
    return plain == text.size || (memchr(bytes, 0, text.size) == NULL && bytes_is_utf8(text));
}

static inline bool command_is_required_text(struct bytes text, size_t size_max)
{
    return text.size > 0 && command_is_text(text, size_max);
}

static inline void command_append_sized(struct buf *out, struct bytes bytes)
{
    CHECK(bytes.size <= UINT32_MAX);
    buf_append_u32(out, (uint32_t)bytes.size);
    buf_append(out, bytes.data, bytes.size);
}

/* Reads a length, in which `flag` is set and is no part of it, and that many bytes. */
[[nodiscard]] static inline int command_take_flagged(struct bytes_reader *reader, size_t size_max,
                                                     uint32_t flag, struct bytes *out)
{
    const uint8_t *prefix = bytes_reader_take(reader, sizeof(uint32_t));
    size_t size = prefix != NULL ? load_u32(prefix) ^ flag : 0;
    const uint8_t *data = bytes_reader_take(reader, size);
    if (data == NULL || size > size_max) {
        return ERR_CORRUPT;
    }
    *out = (struct bytes){data, size};
    return 0;
}

[[nodiscard]] static inline int command_take_sized(struct bytes_reader *reader, size_t size_max,
                                                   struct bytes *out)
{
    return command_take_flagged(reader, size_max, 0, out);
}

#endif
