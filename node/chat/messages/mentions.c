/* Finds names after the sign @. */
#include "chat/messages/mentions.h"

#include "base/table_hash.h"
#include "base/text.h"
#include "base/utf8.h"

#include <string.h>
#include <strings.h>

#define NAME_BYTES_MAX 256
#define TAGS_A_SIGN 12u /* for names of several words */
#define TAGS_A_SIGN_MIN (MENTION_TAGS_MAX / MENTION_NAMES_MAX)

/* Punctuation, symbols and signs outside ASCII, roughly as Unicode has them. */
static const struct {
    uint32_t first;
    uint32_t last;
} signs[] = {
    {0x80, 0xbf},     {0xd7, 0xd7},     {0xf7, 0xf7},     {0x2000, 0x206f},   {0x20a0, 0x2bff},
    {0x3000, 0x3004}, {0x3008, 0x3020}, {0xff01, 0xff0f}, {0xff1a, 0xff20},   {0xff3b, 0xff40},
    {0xff5b, 0xff65}, {0xfe10, 0xfe6f}, {0xfff0, 0xffff}, {0x1f000, 0x1faff},
};

static bool is_name_character(uint32_t point)
{
    if (point < 0x80) {
        uint32_t letter = point | 0x20;
        return (letter >= 'a' && letter <= 'z') || (point >= '0' && point <= '9') || point == '_';
    }
    for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++) {
        if (point >= signs[i].first && point <= signs[i].last) {
            return false;
        }
    }
    return true;
}

/* Returns the character's size, or 1 for a byte that is no text. */
static size_t read_character(struct bytes text, uint32_t *point)
{
    size_t size = bytes_utf8_character(text);
    *point = size == 0 ? 0 : text_code_point((struct bytes){text.data, size});
    return size == 0 ? 1 : size;
}

static bool ends_with_name_character(struct bytes text)
{
    const uint8_t *data = text.data;
    size_t begin = text.size;
    while (begin > 0 && text.size - begin < 4) {
        begin--;
        if (!utf8_is_continuation(data[begin])) {
            break;
        }
    }
    uint32_t point = 0;
    if (begin < text.size) {
        (void)read_character((struct bytes){data + begin, text.size - begin}, &point);
    }
    return is_name_character(point);
}

uint32_t mention_tag(struct bytes reader_id)
{
    uint8_t folded[NAME_BYTES_MAX];
    size_t size = reader_id.size < sizeof(folded) ? reader_id.size : sizeof(folded);
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = ((const uint8_t *)reader_id.data)[i];
        folded[i] = byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte | 0x20) : byte;
    }
    return table_hash(folded, size);
}

/* True if the text starts with a hyphen inside a word, as the one of "bob-smith". */
static bool starts_with_inner_hyphen(struct bytes text)
{
    const uint8_t *data = text.data;
    uint32_t point = 0;
    if (text.size > 1 && data[0] == '-') {
        (void)read_character((struct bytes){data + 1, text.size - 1}, &point);
    }
    return is_name_character(point);
}

/* Adds a tag for each place where a name may end: before what is no part of a word, and not after
 * a space. */
static size_t find_names(struct bytes text, uint32_t *tags, size_t tags_max)
{
    const uint8_t *data = text.data;
    size_t count = 0;
    bool is_after_space = true;
    for (size_t at = 0; at <= text.size && at <= NAME_BYTES_MAX && count < tags_max;) {
        uint32_t point = 0;
        size_t size =
            at < text.size ? read_character((struct bytes){data + at, text.size - at}, &point) : 1;
        if (!is_after_space && !is_name_character(point) &&
            !starts_with_inner_hyphen((struct bytes){data + at, text.size - at})) {
            tags[count++] = mention_tag((struct bytes){data, at});
        }
        if (point == '\n' || (at == 0 && point <= ' ')) {
            break;
        }
        is_after_space = point <= ' ';
        at += size;
    }
    return count;
}

/* Writes where each name begins, after its sign. Returns their number. */
static size_t find_starts(struct bytes text, size_t starts[MENTION_NAMES_MAX])
{
    const uint8_t *data = text.data;
    size_t count = 0;
    for (size_t at = 0; at < text.size && count < MENTION_NAMES_MAX;) {
        const uint8_t *sign = memchr(data + at, '@', text.size - at);
        if (sign == NULL) {
            break;
        }
        at = (size_t)(sign - data) + 1;
        if (at < text.size && data[at] > ' ' && (at == 1 || data[at - 2] != '/') &&
            !ends_with_name_character((struct bytes){data, at - 1})) {
            starts[count++] = at;
        }
    }
    return count;
}

static size_t find_tags(struct bytes text, uint32_t *tags, size_t per_name_max)
{
    size_t starts[MENTION_NAMES_MAX];
    size_t name_count = find_starts(text, starts);
    size_t count = 0;
    for (size_t i = 0; i < name_count; i++) {
        const struct bytes rest = {(const uint8_t *)text.data + starts[i], text.size - starts[i]};
        size_t share = (MENTION_TAGS_MAX - count) / (name_count - i);
        count += find_names(rest, tags + count, share < per_name_max ? share : per_name_max);
    }
    return count;
}

size_t mentions_find(struct bytes text, uint32_t tags[MENTION_TAGS_MAX])
{
    return find_tags(text, tags, TAGS_A_SIGN);
}

size_t mentions_find_first(struct bytes text, uint32_t tags[MENTION_NAMES_MAX])
{
    return find_tags(text, tags, 1);
}

struct mention_reader mention_reader_of(struct bytes reader_id)
{
    struct mention_reader reader = {.id = reader_id,
                                    .own = mention_tag(reader_id),
                                    .here = mention_tag(bytes_of_text("here")),
                                    .channel = mention_tag(bytes_of_text("channel"))};
    if (reader_id.size > 0) {
        (void)find_names(reader_id, &reader.first, 1);
    }
    return reader;
}

static bool has_tag(const uint32_t *tags, size_t count, uint32_t tag)
{
    for (size_t i = 0; i < count; i++) {
        if (tags[i] == tag) {
            return true;
        }
    }
    return false;
}

bool mentions_name(struct bytes text, const struct mention_reader *reader)
{
    size_t starts[MENTION_NAMES_MAX];
    uint32_t tags[MENTION_TAGS_MAX];
    size_t name_count = reader->id.size > 0 ? find_starts(text, starts) : 0;
    bool may_be_later = false;
    for (size_t i = 0; i < name_count; i++) {
        const struct bytes rest = {(const uint8_t *)text.data + starts[i], text.size - starts[i]};
        if (rest.size < reader->id.size ||
            strncasecmp(rest.data, reader->id.data, reader->id.size) != 0) {
            continue;
        }
        size_t count = find_names(rest, tags, reader->first == reader->own ? 1 : TAGS_A_SIGN_MIN);
        if (has_tag(tags, count, reader->own)) {
            return true;
        }
        may_be_later |= count == TAGS_A_SIGN_MIN;
    }
    /* Whether a name gets more tags depends on the other names. */
    return may_be_later && has_tag(tags, mentions_find(text, tags), reader->own);
}
