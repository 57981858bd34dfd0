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

bool language_is_tag(struct bytes tag)
{
    const uint8_t *text = tag.data;
    const size_t primary_size = before(tag, '-').size;
    size_t size = 0; /* of the present subtag */
    for (size_t i = 0; i < tag.size; i++) {
        const bool is_allowed = isalpha(text[i]) || (i > primary_size && isdigit(text[i]));
        if (text[i] == '-' && size > 0) {
            size = 0;
        } else if (!is_allowed || ++size > SUBTAG_BYTES_MAX) {
            return false;
        }
    }
    return size > 0 && primary_size >= 2 && primary_size <= 3 && tag.size <= LANGUAGE_TAG_BYTES_MAX;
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
