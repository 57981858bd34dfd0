/* Checks language tags, and matches them with the shipped languages. */
#include "base/text_file.h"
#include "languages/languages.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define SUBTAG_BYTES_MAX 8

const struct language shipped_languages[] = {
#include "languages/shipped.inc"
    {0},
};

static struct bytes before(struct bytes text, char separator)
{
    const char *end = text.size > 0 ? memchr(text.data, separator, text.size) : NULL;
    return end != NULL ? (struct bytes){text.data, (size_t)(end - (const char *)text.data)} : text;
}

static bool is_same(struct bytes a, struct bytes b)
{
    return a.size == b.size && a.size > 0 && strncasecmp(a.data, b.data, a.size) == 0;
}

/* The subtags of RFC 5646, in the order of a tag. */
enum subtag {
    SUBTAG_LANGUAGE,
    SUBTAG_EXTENDED_LANGUAGE,
    SUBTAG_SCRIPT,
    SUBTAG_REGION,
    SUBTAG_VARIANT,
    SUBTAG_EXTENSION_SINGLETON,
    SUBTAG_EXTENSION,
    SUBTAG_PRIVATE_SINGLETON,
    SUBTAG_PRIVATE,
    SUBTAG_INVALID,
};

static enum subtag subtag_after(enum subtag last, const uint8_t *text, size_t size)
{
    size_t letters = 0;
    size_t digits = 0;
    for (size_t i = 0; i < size; i++) {
        letters += isalpha(text[i]) != 0;
        digits += isdigit(text[i]) != 0;
    }
    if (size == 0 || size > SUBTAG_BYTES_MAX || letters + digits < size) {
        return SUBTAG_INVALID;
    }
    if (last >= SUBTAG_PRIVATE_SINGLETON) {
        return SUBTAG_PRIVATE;
    }
    if (size == 1) {
        return last == SUBTAG_EXTENSION_SINGLETON ? SUBTAG_INVALID
               : tolower(text[0]) == 'x'          ? SUBTAG_PRIVATE_SINGLETON
                                                  : SUBTAG_EXTENSION_SINGLETON;
    }
    if (last >= SUBTAG_EXTENSION_SINGLETON) {
        return SUBTAG_EXTENSION;
    }
    if (size > 4 || (size == 4 && isdigit(text[0]))) {
        return SUBTAG_VARIANT;
    }
    const enum subtag kind = letters == size            ? (size == 4   ? SUBTAG_SCRIPT
                                                           : size == 3 ? SUBTAG_EXTENDED_LANGUAGE
                                                                       : SUBTAG_REGION)
                             : size == 3 && digits == 3 ? SUBTAG_REGION
                                                        : SUBTAG_INVALID;
    return kind > last ? kind : SUBTAG_INVALID;
}

bool language_is_tag(struct bytes tag)
{
    const uint8_t *text = tag.data;
    size_t at = before(tag, '-').size;
    if (at < 2 || at > 3 || tag.size > LANGUAGE_TAG_BYTES_MAX || !isalpha(text[0]) ||
        !isalpha(text[1]) || !isalpha(text[at - 1])) {
        return false;
    }
    enum subtag last = SUBTAG_LANGUAGE;
    while (at < tag.size && last != SUBTAG_INVALID) {
        const size_t size = before((struct bytes){text + at + 1, tag.size - at - 1}, '-').size;
        last = subtag_after(last, text + at + 1, size);
        at += size + 1;
    }
    return last != SUBTAG_INVALID && last != SUBTAG_EXTENSION_SINGLETON &&
           last != SUBTAG_PRIVATE_SINGLETON;
}

const struct language *language_find(struct bytes tag)
{
    const struct language *found = NULL;
    for (const struct language *each = shipped_languages; each->tag != NULL; each++) {
        const struct bytes own = bytes_of_text(each->tag);
        if (is_same(own, tag) || (found == NULL && is_same(before(own, '-'), before(tag, '-')))) {
            found = each;
        }
    }
    return found;
}

/* Browsers list their languages in order, so the weights add nothing. */
const struct language *language_negotiate(struct bytes header)
{
    const struct language *found = NULL;
    for (size_t at = 0; found == NULL && at < header.size;) {
        const struct bytes item =
            before((struct bytes){(const char *)header.data + at, header.size - at}, ',');
        found = language_find(text_trim(before(item, ';')));
        at += item.size + 1;
    }
    return found != NULL ? found : LANGUAGE_ENGLISH;
}

void language_append_tags(struct buf *out)
{
    for (const struct language *each = shipped_languages; each->tag != NULL; each++) {
        buf_printf(out, "%s%s", each != shipped_languages ? ", " : "", each->tag);
    }
}
