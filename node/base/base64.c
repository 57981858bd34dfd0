/* Base64 by tables, three bytes at a time. */
#include "base/base64.h"

#include "base/errors.h"

#include <string.h>

#define LETTERS_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

void base64_append(struct buf *out, struct bytes data, enum base64_form form)
{
    const char *digits = form == BASE64_URL ? LETTERS_AND_DIGITS "-_" : LETTERS_AND_DIGITS "+/";
    if (data.size == 0) {
        return;
    }
    size_t size = form == BASE64_PADDED ? (data.size + 2) / 3 * 4 : (data.size * 4 + 2) / 3;
    /* The buffer refuses more than this; below it the size has not overflowed. */
    char *to = buf_extend(out, data.size > BUF_MAX_BYTES ? SIZE_MAX : size);
    if (to == NULL) {
        return;
    }
    const uint8_t *from = data.data;
    size_t left = data.size;
    for (; left >= 3; left -= 3, from += 3, to += 4) {
        uint32_t group = (uint32_t)from[0] << 16 | (uint32_t)from[1] << 8 | from[2];
        to[0] = digits[group >> 18];
        to[1] = digits[group >> 12 & 63];
        to[2] = digits[group >> 6 & 63];
        to[3] = digits[group & 63];
    }
    if (left > 0) {
        uint32_t group = (uint32_t)from[0] << 16 | (left == 2 ? (uint32_t)from[1] << 8 : 0);
        const char last[4] = {digits[group >> 18], digits[group >> 12 & 63],
                              (char)(left == 2 ? digits[group >> 6 & 63] : '='), '='};
        memcpy(to, last, form == BASE64_PADDED ? sizeof(last) : left + 1);
    }
}

/* Values of both alphabets plus one; 0: no digit. */
static const uint8_t values[256] = {
    ['A'] = 1,  ['B'] = 2,  ['C'] = 3,  ['D'] = 4,  ['E'] = 5,  ['F'] = 6,  ['G'] = 7,  ['H'] = 8,
    ['I'] = 9,  ['J'] = 10, ['K'] = 11, ['L'] = 12, ['M'] = 13, ['N'] = 14, ['O'] = 15, ['P'] = 16,
    ['Q'] = 17, ['R'] = 18, ['S'] = 19, ['T'] = 20, ['U'] = 21, ['V'] = 22, ['W'] = 23, ['X'] = 24,
    ['Y'] = 25, ['Z'] = 26, ['a'] = 27, ['b'] = 28, ['c'] = 29, ['d'] = 30, ['e'] = 31, ['f'] = 32,
    ['g'] = 33, ['h'] = 34, ['i'] = 35, ['j'] = 36, ['k'] = 37, ['l'] = 38, ['m'] = 39, ['n'] = 40,
    ['o'] = 41, ['p'] = 42, ['q'] = 43, ['r'] = 44, ['s'] = 45, ['t'] = 46, ['u'] = 47, ['v'] = 48,
    ['w'] = 49, ['x'] = 50, ['y'] = 51, ['z'] = 52, ['0'] = 53, ['1'] = 54, ['2'] = 55, ['3'] = 56,
    ['4'] = 57, ['5'] = 58, ['6'] = 59, ['7'] = 60, ['8'] = 61, ['9'] = 62, ['+'] = 63, ['-'] = 63,
    ['/'] = 64, ['_'] = 64};

/* Decodes the last two or three digits to one or two bytes. */
static bool decode_tail(const uint8_t *from, size_t digits, enum base64_form form, uint8_t *to)
{
    uint32_t group = 0;
    for (size_t i = 0; i < digits; i++) {
        if (values[from[i]] == 0) {
            return false;
        }
        group |= (uint32_t)(values[from[i]] - 1) << (18 - 6 * i);
    }
    to[0] = (uint8_t)(group >> 16);
    if (digits == 3) {
        to[1] = (uint8_t)(group >> 8);
    }
    return form == BASE64_ANY || (group & (digits == 3 ? 0xff : 0xffff)) == 0;
}

/* Returns the length without one or two "=" at the end. */
static size_t unpadded_size(struct bytes text)
{
    const uint8_t *from = text.data;
    size_t size = text.size;
    while (size > 0 && text.size - size < 2 && from[size - 1] == '=') {
        size--;
    }
    return size;
}

size_t base64_decoded_size(struct bytes text)
{
    size_t size = unpadded_size(text);
    return size / 4 * 3 + size % 4 * 3 / 4;
}

/* Checks what sets the forms apart: the padding and the last two digits of the alphabet. */
static bool has_form(struct bytes text, bool is_padded, enum base64_form form)
{
    if (form == BASE64_ANY || text.size == 0) {
        return !is_padded || text.size % 4 == 0;
    }
    const char *foreign = form == BASE64_URL ? "+/" : "-_";
    return (form == BASE64_PADDED ? text.size % 4 == 0 : !is_padded) &&
           memchr(text.data, foreign[0], text.size) == NULL &&
           memchr(text.data, foreign[1], text.size) == NULL;
}

bool base64_decode(struct bytes text, enum base64_form form, uint8_t *out)
{
    const uint8_t *from = text.data;
    size_t size = unpadded_size(text);
    if (size % 4 == 1 || !has_form(text, size < text.size, form)) {
        return false;
    }
    uint8_t *to = out;
    for (size_t groups = size / 4; groups > 0; groups--, from += 4, to += 3) {
        uint8_t a = values[from[0]];
        uint8_t b = values[from[1]];
        uint8_t c = values[from[2]];
        uint8_t d = values[from[3]];
        if (a == 0 || b == 0 || c == 0 || d == 0) {
            return false;
        }
        uint32_t group = (uint32_t)(a - 1) << 18 | (uint32_t)(b - 1) << 12 |
                         (uint32_t)(c - 1) << 6 | (uint32_t)(d - 1);
        to[0] = (uint8_t)(group >> 16);
        to[1] = (uint8_t)(group >> 8);
        to[2] = (uint8_t)group;
    }
    return size % 4 == 0 || decode_tail(from, size % 4, form, to);
}

int base64_parse(struct bytes text, enum base64_form form, struct buf *out)
{
    size_t before = out->size;
    uint8_t *to = buf_extend(out, base64_decoded_size(text));
    if (to == NULL) {
        return ERR_NOMEM;
    }
    if (!base64_decode(text, form, to)) {
        explicit_bzero(to, out->size - before); /* it may be most of a password */
        buf_cut(out, before);
        return ERR_INVALID;
    }
    return 0;
}
