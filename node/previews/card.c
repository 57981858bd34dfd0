/* Cleans the texts of a card. The child does so, and the node again, since it trusts no child. */
#include "previews/card.h"

#include "base/ascii.h"
#include "base/text.h"
#include "base/utf8.h"

#define REPLACEMENT_CHARACTER 0xfffd

static bool is_space(uint32_t point)
{
    return point == ' ' || (point >= '\t' && point <= '\r') || point == 0xa0 || point == 0x2028 ||
           point == 0x2029;
}

/* Joiners stay, because emoji and some scripts need them. */
static bool is_hidden(uint32_t point)
{
    const bool is_direction_mark = point == 0x200e || point == 0x200f || point == 0x61c;
    return text_is_control(point) || is_direction_mark || point == 0x200b || point == 0xfeff;
}

void card_set_text(char *out, size_t out_size, struct bytes text)
{
    static const char ellipsis[] = "…";
    size_t size = 0;
    bool needs_space = false;
    while (text.size > 0) {
        const struct bytes character = {text.data, bytes_utf8_character(text)};
        const uint32_t point =
            character.size > 0 ? text_code_point(character) : REPLACEMENT_CHARACTER;
        text = ascii_skip(text, character.size);
        if (point == REPLACEMENT_CHARACTER) {
            size = 0;
            break;
        }
        if (is_space(point) || is_hidden(point)) {
            needs_space |= is_space(point) && size > 0;
            continue;
        }
        if (size + needs_space + character.size >= out_size) {
            size = utf8_fit((struct bytes){out, size}, out_size - sizeof(ellipsis));
            memcpy(out + size, ellipsis, sizeof(ellipsis));
            return;
        }
        if (needs_space) {
            out[size++] = ' ';
        }
        memcpy(out + size, character.data, character.size);
        size += character.size;
        needs_space = false;
    }
    out[size] = '\0';
}
