/* Makes text safe for a terminal, and measures its width. */
#include "cli/text.h"

#include "base/check.h"
#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <wchar.h>

static void append_escaped(struct buf *out, uint8_t byte)
{
    switch (byte) {
    case '\n':
        buf_append_text(out, "\\n");
        break;
    case '\t':
        buf_append_text(out, "\\t");
        break;
    case '\r':
        buf_append_text(out, "\\r");
        break;
    default:
        buf_printf(out, "\\x%02x", byte);
    }
}

static void append_character(struct buf *out, const uint8_t *data, size_t size)
{
    uint32_t point = text_code_point((struct bytes){data, size});
    if (!text_is_control(point)) {
        buf_append(out, data, size);
    } else if (size == 1) {
        append_escaped(out, data[0]);
    } else {
        buf_printf(out, "\\u%04x", point);
    }
}

void text_append_printable(struct buf *out, struct bytes text)
{
    bool is_text = bytes_is_utf8(text);
    const uint8_t *data = text.data;
    for (size_t i = 0; i < text.size;) {
        size_t size = 1;
        if (is_text) {
            size = bytes_utf8_character((struct bytes){data + i, text.size - i});
            append_character(out, data + i, size);
        } else if (data[i] >= 0x20 && data[i] < 0x7f) {
            buf_append_byte(out, data[i]);
        } else {
            append_escaped(out, data[i]);
        }
        i += size;
    }
}

size_t text_width(const char *text)
{
    const uint8_t *data = (const uint8_t *)text;
    size_t left = strlen(text);
    size_t width = 0;
    while (left > 0) {
        size_t size = bytes_utf8_character((struct bytes){data, left});
        CHECK(size > 0);
        int columns = wcwidth((wchar_t)text_code_point((struct bytes){data, size}));
        width += columns >= 0 ? (size_t)columns : 1;
        data += size;
        left -= size;
    }
    return width;
}

static char ascii_for(uint32_t point)
{
    static const struct {
        uint32_t first;
        uint32_t last;
        char ascii; /* of the first; a space stands for all */
    } ranges[] = {{1, 0x7f, 1},          {0xff01, 0xff5e, '!'}, {0x660, 0x669, '0'},
                  {0x6f0, 0x6f9, '0'},   {0x2212, 0x2212, '-'}, {0xa0, 0xa0, ' '},
                  {0x2000, 0x200a, ' '}, {0x202f, 0x202f, ' '}, {0x3000, 0x3000, ' '}};
    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]); i++) {
        if (point >= ranges[i].first && point <= ranges[i].last) {
            const uint32_t offset = ranges[i].ascii == ' ' ? 0 : point - ranges[i].first;
            return (char)((uint32_t)ranges[i].ascii + offset);
        }
    }
    return '?';
}

const char *text_simplify_time(const char *text, char out[TEXT_TIME_BYTES])
{
    size_t used = 0;
    for (const char *at = text; *at != '\0';) {
        const size_t size = bytes_utf8_character(bytes_of_text(at));
        if (size == 0 || used + 1 == TEXT_TIME_BYTES) {
            return text;
        }
        out[used++] = ascii_for(text_code_point((struct bytes){at, size}));
        at += size;
    }
    out[used] = '\0';
    return out;
}
