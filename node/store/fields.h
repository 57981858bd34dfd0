/* Ordered integers, and numbered fields made of them: how rows and commands get new fields without
 * a new layout.
 *
 * An ordered integer has 1 to 9 bytes that sort like the number. A numbered field is two of them:
 * its number (from 1) and its value. A field whose value is 0 is left out, and fields come in the
 * order of their numbers, so that equal contents have equal bytes. What an unknown number means is
 * said where the fields are read. */
#ifndef RAFTOGRAM_STORE_FIELDS_H
#define RAFTOGRAM_STORE_FIELDS_H

#include "base/bytes_reader.h"

#define FIELDS_INTEGER_BYTES_MAX 9
#define FIELDS_FIELD_BYTES_MAX (2 * FIELDS_INTEGER_BYTES_MAX)

/* Most values are 0 or fit one byte, so those cases are inline. */

static inline size_t fields_integer_size(uint64_t value)
{
    return value >> 56 != 0 ? 9 : 1 + (63 - (size_t)__builtin_clzll(value | 1)) / 7;
}

size_t fields_put_long_integer(uint8_t *out, uint64_t value);

/* Writes 1 to 9 bytes; returns how many. */
static inline size_t fields_put_integer(uint8_t *out, uint64_t value)
{
    if (value >= 0x80) {
        return fields_put_long_integer(out, value);
    }
    out[0] = (uint8_t)value;
    return 1;
}

/* Returns how many bytes were read; 0 if they are not an ordered integer in its shortest form. */
size_t fields_get_integer(const uint8_t *data, size_t size, uint64_t *out);

/* Takes an integer; 0 on failure, which the reader keeps. */
static inline uint64_t fields_take_integer(struct bytes_reader *reader)
{
    if (!reader->failed && bytes_reader_left(reader) > 0 && *reader->at < 0x80) {
        return *reader->at++;
    }
    uint64_t value = 0;
    size_t size =
        reader->failed ? 0 : fields_get_integer(reader->at, bytes_reader_left(reader), &value);
    reader->failed = size == 0;
    reader->at += size;
    return value;
}

/* Small magnitudes of either sign become small numbers. */
static inline uint64_t fields_zigzag(int64_t value)
{
    return (uint64_t)value << 1 ^ (value < 0 ? UINT64_MAX : 0);
}

static inline int64_t fields_unzigzag(uint64_t value)
{
    return (int64_t)(value >> 1 ^ ((value & 1) != 0 ? UINT64_MAX : 0));
}

/* Writes a field, or nothing for the value 0. Returns the number of bytes. */
static inline size_t fields_put(uint8_t *out, uint64_t number, uint64_t value)
{
    if (value == 0) {
        return 0;
    }
    size_t size = fields_put_integer(out, number);
    return size + fields_put_integer(out + size, value);
}

/* Takes the next field. `number` is that of the field before, 0 at first. Returns false at the end,
 * and on failure: a number that does not rise, or a value of 0. */
static inline bool fields_take(struct bytes_reader *reader, uint64_t *number, uint64_t *value)
{
    if (reader->failed || bytes_reader_left(reader) == 0) {
        return false;
    }
    uint64_t taken = fields_take_integer(reader);
    *value = fields_take_integer(reader);
    reader->failed |= taken <= *number || *value == 0;
    *number = taken;
    return !reader->failed;
}

#endif
