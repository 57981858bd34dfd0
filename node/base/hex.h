/* Bytes as hexadecimal digits. */
#ifndef RAFTOGRAM_BASE_HEX_H
#define RAFTOGRAM_BASE_HEX_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define HEX_DIGITS "0123456789abcdef"

/* Writes 2 * `size` lower-case digits and a NUL. Returns the address of the NUL. */
static inline char *hex_write(const void *data, size_t size, char *out)
{
    const uint8_t *bytes = data;
    for (size_t i = 0; i < size; i++) {
        *out++ = HEX_DIGITS[bytes[i] >> 4];
        *out++ = HEX_DIGITS[bytes[i] & 15];
    }
    *out = '\0';
    return out;
}

/* The value of a digit in either case, or -1. */
[[nodiscard]] static inline int hex_digit(uint8_t byte)
{
    int letter = byte | ('a' - 'A');
    if (letter >= 'a' && letter <= 'f') {
        return letter - 'a' + 10;
    }
    return byte >= '0' && byte <= '9' ? byte - '0' : -1;
}

/* The value of two digits in either case, or -1. It does not read past a NUL. */
[[nodiscard]] static inline int hex_byte(const void *text)
{
    const uint8_t *digits = text;
    int high = hex_digit(digits[0]);
    int low = high >= 0 ? hex_digit(digits[1]) : -1;
    return low >= 0 ? high << 4 | low : -1;
}

/* Accepts only what hex_write() makes of `size` bytes, so that an id has one spelling. */
static inline bool hex_read(const char *text, size_t size, uint8_t *out)
{
    if (strspn(text, HEX_DIGITS) != 2 * size || text[2 * size] != '\0') {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        out[i] = (uint8_t)hex_byte(text + 2 * i);
    }
    return true;
}

#endif
