/* Ordered integers and numbered fields. */
#include "store/fields.h"

/* The number of leading ones in the first byte says how many bytes follow, so longer encodings sort
 * behind shorter ones, and big-endian does the rest. */
size_t fields_put_integer(uint8_t *out, uint64_t value)
{
    if (value < 0x80) {
        out[0] = (uint8_t)value;
        return 1;
    }
    const size_t extra = value >> 56 != 0 ? 8 : (63 - (size_t)__builtin_clzll(value)) / 7;
    uint8_t marks = (uint8_t)(0xff00u >> extra);
    for (size_t i = extra; i > 0; i--) {
        out[i] = (uint8_t)value;
        value >>= 8;
    }
    out[0] = (uint8_t)(marks | value);
    return extra + 1;
}

size_t fields_get_integer(const uint8_t *data, size_t size, uint64_t *out)
{
    if (size == 0) {
        return 0;
    }
    size_t extra = 0;
    while (extra < 8 && (data[0] & (0x80u >> extra)) != 0) {
        extra++;
    }
    if (size < extra + 1) {
        return 0;
    }
    uint64_t value = data[0] & (0x7fu >> extra);
    for (size_t i = 1; i <= extra; i++) {
        value = value << 8 | data[i];
    }
    if (extra > 0 && value >> (7 * extra) == 0) {
        return 0;
    }
    *out = value;
    return extra + 1;
}

uint64_t fields_take_integer(struct bytes_reader *reader)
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

size_t fields_put(uint8_t *out, uint64_t number, uint64_t value)
{
    if (value == 0) {
        return 0;
    }
    size_t size = fields_put_integer(out, number);
    return size + fields_put_integer(out + size, value);
}

bool fields_take(struct bytes_reader *reader, uint64_t *number, uint64_t *value)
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
