/* Strings and names: the text level of the JSON mapping. */
#include "json/json_internal.h"

#include <string.h>

#define REPLACEMENT "\xEF\xBF\xBD" /* U+FFFD */

#define EVERY_BYTE(x) (UINT64_C(0x0101010101010101) * (x))

/* Returns whether none of eight bytes is a control character, a quote, a backslash or beyond ASCII.
 * In each term, a byte's top bit is set if that byte is below 0x20, 0x22 or 0x5c. A borrow comes
 * only from a byte that is a hit itself, so that "any" is exact. */
static bool is_plain_word(uint64_t word)
{
    uint64_t control = word - EVERY_BYTE(0x20);
    uint64_t quote = (word ^ EVERY_BYTE('"')) - EVERY_BYTE(1);
    uint64_t backslash = (word ^ EVERY_BYTE('\\')) - EVERY_BYTE(1);
    return ((control | quote | backslash | word) & EVERY_BYTE(0x80)) == 0;
}

static bool is_plain_byte(uint8_t byte)
{
    return byte >= 0x20 && byte < 0x80 && byte != '"' && byte != '\\';
}

size_t json_plain_length(const uint8_t *text, size_t size)
{
    size_t at = 0;
    while (at < size) {
        uint64_t word;
        while (size - at >= sizeof(word)) {
            memcpy(&word, text + at, sizeof(word));
            if (!is_plain_word(word)) {
                break;
            }
            at += sizeof(word);
        }
        while (at < size && is_plain_byte(text[at])) {
            at++;
        }
        if (at == size || text[at] < 0x80) {
            break;
        }
        size_t length = bytes_utf8_character((struct bytes){text + at, size - at});
        if (length == 0) {
            break;
        }
        at += length;
    }
    return at;
}

/* Writes a byte that needs a change: escaped if ASCII, replaced if it is not UTF-8. */
static void append_escaped(struct buf *out, uint8_t byte)
{
    static const char hex[] = "0123456789abcdef";
    static const char letters[0x20] = {
        ['\b'] = 'b', ['\f'] = 'f', ['\n'] = 'n', ['\r'] = 'r', ['\t'] = 't'};
    if (byte >= 0x80) {
        buf_append(out, REPLACEMENT, strlen(REPLACEMENT));
    } else if (byte >= 0x20) {
        char escape[2] = {'\\', (char)byte};
        buf_append(out, escape, sizeof(escape));
    } else if (letters[byte] != 0) {
        char escape[2] = {'\\', letters[byte]};
        buf_append(out, escape, sizeof(escape));
    } else {
        char escape[6] = {'\\', 'u', '0', '0', hex[byte >> 4], hex[byte & 15]};
        buf_append(out, escape, sizeof(escape));
    }
}

void json_append_string(struct buf *out, struct bytes text)
{
    const uint8_t *data = text.data;
    size_t at = 0;
    buf_append_byte(out, '"');
    while (at < text.size && !buf_failed(out)) {
        size_t length = json_plain_length(data + at, text.size - at);
        if (length > 0) {
            buf_append(out, data + at, length);
            at += length;
        }
        if (at < text.size) {
            append_escaped(out, data[at]);
            at++;
        }
    }
    buf_append_byte(out, '"');
}

void json_camel_name(const char *name, char *out)
{
    bool is_upper = false;
    for (; *name != 0; name++) {
        if (*name == '_') {
            is_upper = true;
            continue;
        }
        bool is_letter = *name >= 'a' && *name <= 'z';
        *out++ = is_upper && is_letter ? (char)(*name - 'a' + 'A') : *name;
        is_upper = false;
    }
    *out = 0;
}
