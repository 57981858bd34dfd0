/* Splits payloads into safe lines, and translates actions. */
#include "irc/text.h"

#include "base/ascii.h"
#include "base/check.h"

#include <ctype.h>
#include <string.h>

#define ACTION_STORED "/me "
#define ACTION_BEGIN "\001ACTION "
#define CTCP_MARK '\001'
#define HEX_COLOR '\004'
#define HEX_COLOR_DIGITS 6
#define REPLACEMENT "\xef\xbf\xbd"
#define WORD_BYTES_MAX 30 /* a longer word is split rather than moved to the next line */

/* Tab, then bold, color, hex color, reset, monospace, reverse, italics, strikethrough, underline.
 */
static const char kept_controls[] = "\t\x02\x03\x04\x0f\x11\x16\x1d\x1e\x1f";

static bool begins_with_break(struct bytes text)
{
    const char *first = text.data;
    return text.size > 0 && (*first == '\r' || *first == '\n');
}

static struct bytes skip_breaks(struct bytes text)
{
    while (begins_with_break(text)) {
        text = ascii_skip(text, 1);
    }
    return text;
}

/* Returns the size of the first character, and sets whether a line may have it. */
static size_t measure(struct bytes text, bool *is_safe)
{
    const uint8_t *at = text.data;
    if (*at < 0x80) {
        *is_safe = (*at >= ' ' && *at != 0x7f) || (*at != 0 && strchr(kept_controls, *at) != NULL);
        return 1;
    }
    size_t size = bytes_utf8_character(text);
    /* Neither C1, nor U+2028 and U+2029, at which a client may begin a new line. */
    *is_safe = size > 0 && (at[0] != 0xc2 || at[1] >= 0xa0) &&
               (at[0] != 0xe2 || at[1] != 0x80 || (at[2] != 0xa8 && at[2] != 0xa9));
    return size > 0 ? size : 1;
}

/* Appends characters up to a line break, or until the budget is spent. Returns what is left. */
static struct bytes append_line(struct buf *out, struct bytes text, size_t *budget)
{
    struct bytes run = {text.data, 0}; /* safe, and not appended yet */
    while (text.size > 0 && !begins_with_break(text)) {
        bool is_safe;
        size_t size = measure(text, &is_safe);
        size_t cost = is_safe ? size : strlen(REPLACEMENT);
        if (cost > *budget) {
            break;
        }
        *budget -= cost;
        text = ascii_skip(text, size);
        if (is_safe) {
            run.size += size;
        } else {
            buf_append(out, run.data, run.size);
            buf_append_text(out, REPLACEMENT);
            run = (struct bytes){text.data, 0};
        }
    }
    buf_append(out, run.data, run.size);
    return text;
}

/* Removes the CTCP ACTION around `text`, if it has one. The closing mark is optional. */
static bool unwrap_action(struct bytes *text)
{
    struct bytes inner = *text;
    inner.size -= inner.size > 1 && ((const char *)inner.data)[inner.size - 1] == CTCP_MARK;
    if (bytes_has_prefix(inner, bytes_of_text(ACTION_BEGIN))) {
        *text = ascii_skip(inner, strlen(ACTION_BEGIN));
        return true;
    }
    if (bytes_equal(inner, bytes_of_text("\001ACTION"))) {
        text->size = 0;
        return true;
    }
    return false;
}

void irc_text_init(struct irc_text *text, struct bytes payload)
{
    *text = (struct irc_text){.rest = payload, .is_binary = !bytes_is_utf8(payload)};
    if (text->is_binary) {
        return;
    }
    if (bytes_has_prefix(payload, bytes_of_text(ACTION_STORED))) {
        payload = ascii_skip(payload, strlen(ACTION_STORED));
        text->is_action = true;
    } else {
        text->is_action = unwrap_action(&payload);
    }
    text->rest = skip_breaks(payload);
}

/* Returns the beginning of `text`, up to the last space near the end of its first `size` bytes. */
static struct bytes cut_at_word(struct bytes text, size_t size)
{
    size_t near = size / 2 < WORD_BYTES_MAX ? size / 2 : WORD_BYTES_MAX;
    const char *begin = text.data;
    const char *space = memrchr(begin + size - near, ' ', near);
    return (struct bytes){begin, space != NULL ? (size_t)(space - begin) + 1 : size};
}

bool irc_text_next(struct irc_text *text, size_t budget, struct buf *out)
{
    CHECK(budget >= IRC_TEXT_BUDGET_MIN);
    bool is_note = text->is_binary || ++text->line_count == IRC_TEXT_LINES_MAX;
    if (text->is_action && !is_note) {
        buf_append_text(out, ACTION_BEGIN);
        budget -= strlen(ACTION_BEGIN) + 1;
    }
    buf_append(out, text->mark.data, text->mark.size);
    if (is_note) {
        buf_printf(out, text->is_binary ? "[%zu bytes of binary data]" : "[%zu more bytes]",
                   text->rest.size);
        return false;
    }
    if (!text->is_action && text->rest.size == 0) {
        buf_append_byte(out, ' '); /* a PRIVMSG needs a text */
    }
    size_t begin = out->size;
    size_t left = budget;
    struct bytes rest = append_line(out, text->rest, &left);
    if (rest.size > 0 && !begins_with_break(rest)) {
        struct bytes words = cut_at_word(text->rest, text->rest.size - rest.size);
        buf_cut(out, begin);
        (void)append_line(out, words, &budget);
        rest = ascii_skip(text->rest, words.size);
    }
    if (text->is_action) {
        buf_append_byte(out, CTCP_MARK);
    }
    text->is_split = rest.size > 0 && !begins_with_break(rest);
    size_t break_size = bytes_has_prefix(rest, bytes_of_text("\r\n")) ? 2 : begins_with_break(rest);
    text->rest = text->keeps_empty_lines ? ascii_skip(rest, break_size) : skip_breaks(rest);
    return text->rest.size > 0;
}

/* Only letters count, so formatting codes and invisible characters hide nothing. */
bool irc_text_imitates_mark(struct bytes payload)
{
    const char *text = payload.data;
    const char *first = payload.size > 0 ? memchr(text, '[', payload.size) : NULL;
    char word[sizeof("reactedwith")];
    size_t size = 0;
    for (size_t at = first != NULL ? (size_t)(first - text) : payload.size; at < payload.size;
         at++) {
        char letter = (char)(text[at] | 0x20);
        if (text[at] == '[') {
            size = 0;
        } else if (text[at] == HEX_COLOR) {
            for (size_t end = at + HEX_COLOR_DIGITS;
                 at < end && at + 1 < payload.size && isxdigit((uint8_t)text[at + 1]);) {
                at++;
            }
        } else if (letter >= 'a' && letter <= 'z' && size < sizeof(word) - 1) {
            word[size++] = letter;
            word[size] = '\0';
            if (strcmp(word, "sentby") == 0 || strcmp(word, "edited") == 0 ||
                strcmp(word, "replyto") == 0 || strcmp(word, "reactedwith") == 0 ||
                strcmp(word, "deleted") == 0 || strcmp(word, "commandin") == 0 ||
                strcmp(word, "pressedin") == 0) {
                return true;
            }
        }
    }
    return false;
}

void irc_text_append_short(struct buf *out, struct bytes text, size_t budget)
{
    text = append_line(out, skip_breaks(text), &budget);
    while (begins_with_break(text) && skip_breaks(text).size > 0 && budget > 0) {
        buf_append_byte(out, ' ');
        budget--;
        text = append_line(out, skip_breaks(text), &budget);
    }
}

void irc_text_append_quoted(struct buf *out, struct bytes text, size_t budget)
{
    static const char ending[] = "\"[]";
    size_t at = out->size;
    for (irc_text_append_short(out, text, budget); at < out->size; at++) {
        const char *special = strchr(ending, out->data[at]);
        out->data[at] = special != NULL       ? (uint8_t)"'()"[special - ending]
                        : out->data[at] < ' ' ? ' '
                                              : out->data[at];
    }
    buf_append_text(out, text.size > budget ? "..." : "");
}

bool irc_text_to_payload(struct bytes text, struct buf *out)
{
    if (unwrap_action(&text)) {
        buf_append_text(out, ACTION_STORED);
    } else if (text.size > 0 && *(const char *)text.data == CTCP_MARK) {
        return false;
    }
    buf_append(out, text.data, text.size);
    return true;
}
