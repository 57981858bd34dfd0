/* Ordered integers and numbered fields. */
#include "store/fields.h"

/* The number of leading ones in the first byte says how many bytes follow, so longer encodings sort
 * behind shorter ones, and big-endian does the rest. */
size_t fields_put_long_integer(uint8_t *out, uint64_t value)
{
    const size_t extra = fields_integer_size(value) - 1;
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
    const size_t extra = (size_t)__builtin_clz(~((uint32_t)data[0] << 24));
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
