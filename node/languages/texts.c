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

/* Hebrew, Arabic, Syriac, Thaana and N'Ko are U+05C0 to U+07FF, which these bytes begin. */
static bool begins_right_to_left(const char *text)
{
    return (uint8_t)text[0] >= 0xd7 && (uint8_t)text[0] <= 0xdf;
}

/* In a right-to-left text, "#general" must keep its sign in front, and a Latin name its quotes. */
static void append_value(struct buf *out, const struct language *language, const char *value)
{
    const bool is_quoted = strncmp(value, OPENING_QUOTE, strlen(OPENING_QUOTE)) == 0;
    const size_t sign_size = is_quoted ? strlen(OPENING_QUOTE) : value[0] == '#' || value[0] == '@';
    if (language->is_right_to_left && sign_size > 0 && isalnum((unsigned char)value[sign_size])) {
        const char *closing = is_quoted ? strstr(value, CLOSING_QUOTE) : NULL;
        buf_append_text(out, LEFT_TO_RIGHT_MARK);
        if (closing != NULL) {
            buf_append(out, value, (size_t)(closing - value));
            buf_append_text(out, CLOSING_QUOTE LEFT_TO_RIGHT_MARK);
            value = closing + strlen(CLOSING_QUOTE);
        }
    }
    buf_append_text(out, value);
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
            begins_right_to_left(value)) {
            buf_append_text(out, LEFT_TO_RIGHT_MARK);
        }
        append_value(out, language, value);
        pattern = end + 1;
    }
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
