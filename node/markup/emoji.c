/* Emoji by their short codes. */
#include "base/text.h"
#include "markup/markup_internal.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* Slack's suffixes, then Mattermost's. Of those that end alike, the longer one comes first. */
static const struct {
    const char *suffix;
    int tone;
} tones[] = {
    {"::skin-tone-2", 1},          {"::skin-tone-3", 2},    {"::skin-tone-4", 3},
    {"::skin-tone-5", 4},          {"::skin-tone-6", 5},    {"_medium_light_skin_tone", 2},
    {"_medium_dark_skin_tone", 4}, {"_light_skin_tone", 1}, {"_medium_skin_tone", 3},
    {"_dark_skin_tone", 5},
};

/* Removes a tone from the end of `name`. Returns 1 to 5, or 0 if there is none. */
static int take_tone(struct bytes *name)
{
    for (size_t i = 0; i < sizeof(tones) / sizeof(tones[0]); i++) {
        size_t size = strlen(tones[i].suffix);
        if (name->size > size &&
            memcmp((const char *)name->data + name->size - size, tones[i].suffix, size) == 0) {
            name->size -= size;
            return tones[i].tone;
        }
    }
    return 0;
}

static struct bytes first_word(const char *text)
{
    return (struct bytes){text, strcspn(text, " ")};
}

static int compare_with_row(const void *name, const void *row)
{
    return bytes_compare(*(const struct bytes *)name, first_word(*(const char *const *)row));
}

static struct bytes form_of(const char *row, int tone)
{
    const char *form = strchr(row, ' ') + 1;
    for (; tone > 0 && strchr(form, ' ') != NULL; tone--) {
        form = strchr(form, ' ') + 1;
    }
    return first_word(form);
}

struct bytes markup_find_emoji(struct bytes name)
{
    int tone = take_tone(&name);
    if (bytes_equal(name, bytes_of_text("simple_smile"))) { /* Slack's own ":)" */
        name = bytes_of_text("slightly_smiling_face");
    }
    const char *const *row = (const char *const *)bsearch(
        &name, (const void *)emoji_rows, emoji_row_count, sizeof(emoji_rows[0]), compare_with_row);
    return row != NULL ? form_of(*row, tone) : (struct bytes){0};
}

bool markup_is_standard_emoji(struct bytes name)
{
    for (size_t i = 0; tones[i].suffix[0] == ':'; i++) {
        if (bytes_equal(name, bytes_of_text(tones[i].suffix + 2))) {
            return true;
        }
    }
    return markup_find_emoji(name).size > 0;
}

static const char *find_name(struct bytes emoji)
{
    const char *const *row =
        (const char *const *)bsearch(&emoji, (const void *)emoji_names, emoji_name_count,
                                     sizeof(emoji_names[0]), compare_with_row);
    return row != NULL ? strchr(*row, ' ') + 1 : NULL;
}

/* Keyboards differ in whether they end an emoji with a variation selector. */
static const char *name_of(struct bytes emoji)
{
    static const uint8_t selector[] = {0xef, 0xb8, 0x8f};
    uint8_t other[64];
    const char *name = find_name(emoji);
    if (name == NULL && emoji.size > 0 && emoji.size <= sizeof(other) - sizeof(selector)) {
        memcpy(other, emoji.data, emoji.size);
        memcpy(other + emoji.size, selector, sizeof(selector));
        const bool has_selector =
            emoji.size > sizeof(selector) &&
            memcmp(other + emoji.size - sizeof(selector), selector, sizeof(selector)) == 0;
        name = find_name((struct bytes){other, has_selector ? emoji.size - sizeof(selector)
                                                            : emoji.size + sizeof(selector)});
    }
    return name;
}

bool markup_name_emoji(struct bytes emoji, struct buf *out)
{
    const char *name = name_of(emoji);
    buf_append_text(out, name != NULL ? name : "");
    return name != NULL;
}

/* Skips separators and variation selectors. The minus of "-1" is no separator. */
static size_t skip_filler(struct bytes text, size_t at)
{
    const char *data = text.data;
    while (at > 0 && at < text.size) {
        if (data[at] == '_' || data[at] == '-' || data[at] == ' ') {
            at++;
        } else if (text.size - at >= 3 && memcmp(data + at, "\xef\xb8\x8f", 3) == 0) {
            at += 3;
        } else {
            break;
        }
    }
    return at;
}

static bool is_alike(struct bytes a, struct bytes b)
{
    size_t i = 0;
    size_t j = 0;
    while (i < a.size && j < b.size &&
           tolower(((const uint8_t *)a.data)[i]) == tolower(((const uint8_t *)b.data)[j])) {
        i = skip_filler(a, i + 1);
        j = skip_filler(b, j + 1);
    }
    return i == a.size && j == b.size;
}

struct bytes markup_guess_emoji(struct bytes text)
{
    static const char margin[] = {':', ' ', '\n'};
    const char *data = text.data;
    while (text.size > 0 && memchr(margin, data[0], sizeof(margin)) != NULL) {
        text = (struct bytes){++data, text.size - 1};
    }
    while (text.size > 0 && memchr(margin, data[text.size - 1], sizeof(margin)) != NULL) {
        text.size--;
    }
    struct bytes found = markup_find_emoji(text);
    int tone = take_tone(&text);
    for (size_t i = 0; i < emoji_row_count && found.size == 0; i++) {
        if (is_alike(text, first_word(emoji_rows[i])) ||
            is_alike(text, form_of(emoji_rows[i], 0))) {
            found = form_of(emoji_rows[i], tone);
        }
        for (int other = 1; other <= 5 && found.size == 0; other++) {
            struct bytes form = form_of(emoji_rows[i], other);
            found = is_alike(text, form) ? form : found;
        }
    }
    return found;
}

/* ---- emoji in a text ---- */

#define SELECTOR 0xfe0f
#define ZERO_WIDTH_JOINER 0x200d
#define SYMBOLS_FIRST 0x2300 /* without a selector, signs such as "™" and "↔" are text */

/* Returns 0 at the end, and for a malformed byte. */
static uint32_t take_point(const char **at, const char *end)
{
    if (*at == end) {
        return 0;
    }
    const struct bytes character = {*at,
                                    bytes_utf8_character((struct bytes){*at, (size_t)(end - *at)})};
    *at += character.size > 0 ? character.size : 1;
    return character.size > 0 ? text_code_point(character) : 0;
}

static bool is_flag_letter(uint32_t point)
{
    return point >= 0x1f1e6 && point <= 0x1f1ff;
}

/* UTS #51: a selector, a joiner, a keycap, a skin tone or a tag. */
static bool extends_emoji(uint32_t point)
{
    return point == SELECTOR || point == SELECTOR - 1 || point == ZERO_WIDTH_JOINER ||
           point == 0x20e3 || (point >= 0x1f3fb && point <= 0x1f3ff) ||
           (point >= 0xe0020 && point <= 0xe007f);
}

/* Takes a character with all that belongs to it. Returns true if that may be an emoji. */
static bool take_sequence(const char **at, const char *end)
{
    uint32_t last = take_point(at, end);
    const bool is_symbol = (last >= SYMBOLS_FIRST && last < 0x3300) || last >= 0x1f000;
    size_t count = 1;
    for (const char *next = *at; next < end && (uint8_t)*next >= 0x80; count++) {
        const uint32_t point = take_point(&next, end);
        const bool is_flag = count == 1 && is_flag_letter(last) && is_flag_letter(point);
        if (!is_flag && !extends_emoji(point) && last != ZERO_WIDTH_JOINER) {
            break;
        }
        last = point;
        *at = next;
    }
    return is_symbol || count > 1;
}

void markup_append_with_codes(struct bytes text, struct buf *out)
{
    const char *copied = text.size > 0 ? text.data : "";
    const char *end = copied + text.size;
    for (const char *at = copied; at < end;) {
        const char *begin = at;
        if (at + 1 < end && (uint8_t)(at[0] | at[1]) < 0x80) {
            at++;
        } else if (take_sequence(&at, end)) {
            const char *name = name_of((struct bytes){begin, (size_t)(at - begin)});
            if (name != NULL) {
                buf_append(out, copied, (size_t)(begin - copied));
                buf_printf(out, ":%s:", name);
                copied = at;
            }
        }
    }
    buf_append(out, copied, (size_t)(end - copied));
}
