/* Looks texts up, and fills their placeholders. */
#include "languages/languages.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define LEFT_TO_RIGHT_MARK "\xe2\x80\x8e"
#define RIGHT_TO_LEFT_MARK "\xe2\x80\x8f"
#define OPENING_QUOTE "\xe2\x80\x9c"
#define CLOSING_QUOTE "\xe2\x80\x9d"

static const char *find(const struct language *language, const char *key, char form,
                        const char *english)
{
    for (const struct language_entry *entry = language->entries; entry->key != NULL; entry++) {
        if ((entry->form == form || entry->form == 'o') && strcmp(entry->key, key) == 0) {
            return entry->text; /* 'o' is a key's last form */
        }
    }
    return english;
}

const char *language_text(const struct language *language, const char *text)
{
    return find(language, text, 'o', text);
}

static const char *value_of(struct bytes name, const char *const *values, const char *count)
{
    for (; values[0] != NULL; values += 2) {
        if (bytes_equal(name, bytes_of_text(values[0]))) {
            return values[1];
        }
    }
    return count;
}

/* Roughly: 0xe2 begins punctuation and symbols, 0xef selectors, and 0xf0 emoji. */
static bool begins_letter(uint8_t byte)
{
    return byte < 0x80 ? isalpha(byte) != 0 : byte >= 0xc3 && byte != 0xe2 && byte < 0xef;
}

/* Decides by the first letter. U+05C0 to U+07FF have Hebrew, Arabic, Syriac, Thaana and N'Ko. */
static bool is_right_to_left(const char *text)
{
    while (*text != '\0' && !begins_letter((uint8_t)*text)) {
        text++;
    }
    return (uint8_t)*text >= 0xd7 && (uint8_t)*text <= 0xdf;
}

/* In a right-to-left text, "#general" must keep its sign in front, and a Latin name its quotes. */
static void append_value(struct buf *out, const struct language *language, const char *value)
{
    const char *opening = strstr(value, OPENING_QUOTE);
    const bool has_quotes =
        language->is_right_to_left && opening != NULL && !is_right_to_left(opening);
    const bool has_sign = (value[0] == '#' || value[0] == '@') && isalnum((unsigned char)value[1]);
    if ((language->is_right_to_left && has_sign) || (has_quotes && opening == value)) {
        buf_append_text(out, LEFT_TO_RIGHT_MARK);
    }
    const char *rest = value; /* after the last closing quote */
    for (const char *at; has_quotes && (at = strstr(rest, CLOSING_QUOTE)) != NULL;) {
        rest = at + strlen(CLOSING_QUOTE);
    }
    buf_printf(out, "%.*s%s%s", (int)(rest - value), value, rest != value ? LEFT_TO_RIGHT_MARK : "",
               rest);
}

/* People copy ids and addresses out of mails, so a direction mark stands only where it is needed,
 * such as where a name would decide the sentence's direction. */
static void fill(struct buf *out, const struct language *language, const char *pattern,
                 const char *const *values, const char *count)
{
    const char *first = pattern;
    if (language->is_right_to_left && pattern[0] == '{') {
        buf_append_text(out, RIGHT_TO_LEFT_MARK);
    }
    for (;;) {
        const size_t size = strcspn(pattern, "{|");
        const char *end = pattern[size] == '{' ? strchr(pattern + size, '}') : NULL;
        buf_append(out, pattern, size);
        if (end == NULL) {
            return;
        }
        const char *name = pattern + size + 1;
        const char *value = value_of((struct bytes){name, (size_t)(end - name)}, values, count);
        if (!language->is_right_to_left && pattern == first && size == 0 &&
            is_right_to_left(value)) {
            buf_append_text(out, LEFT_TO_RIGHT_MARK);
        }
        append_value(out, language, value);
        pattern = end + 1;
    }
}

const char *language_space_after(const char *sentence)
{
    static const char PERIOD[] = "。";
    const size_t size = strlen(sentence);
    return size >= strlen(PERIOD) && strcmp(sentence + size - strlen(PERIOD), PERIOD) == 0 ? ""
                                                                                           : " ";
}

void language_append(struct buf *out, const struct language *language, const char *const *arguments)
{
    fill(out, language, language_text(language, arguments[0]), arguments + 1, "");
}

void language_append_plural(struct buf *out, const struct language *language, size_t count,
                            const char *const *arguments)
{
    const char form = language->forms[count < LANGUAGE_COUNTS ? count : 100 + count % 100];
    char digits[24];
    (void)snprintf(digits, sizeof(digits), "%zu", count);
    fill(out, language, find(language, arguments[1], form, arguments[count != 1]), arguments + 2,
         digits);
}
