/* Transliterates character by character, with the table in romanized.h. */
#include "dispatch/login/readable_id.h"

#include "base/text.h"
#include "dispatch/login/romanized.h"

#include <stdio.h>
#include <string.h>
#include <utf8proc.h>

#define LETTERS_MIN 2
#define PARTS_MAX 4 /* a Hangul syllable has three */

struct spelling {
    char text[ACCOUNT_ID_BYTES_MAX + 1];
    size_t size;
    size_t letters;
};

static void add_character(struct spelling *spelling, char character)
{
    bool is_separator = character == '-' || character == '_';
    bool is_needless = spelling->size == 0
                           ? is_separator
                           : character == '-' && spelling->text[spelling->size - 1] == '-';
    if (!is_needless && spelling->size < ACCOUNT_ID_BYTES_MAX) {
        spelling->text[spelling->size++] = character;
        spelling->letters += character >= 'a' && character <= 'z';
    }
}

static void add_point(struct spelling *spelling, uint32_t point)
{
    size_t block = point / ROMANIZED_BLOCK;
    const char *at = block < sizeof(romanized) / sizeof(romanized[0]) ? romanized[block] : NULL;
    if (at == NULL) {
        add_character(spelling, '-');
        return;
    }
    for (size_t skipped = 0; skipped < point % ROMANIZED_BLOCK; at++) {
        skipped += *at == ',';
    }
    for (; *at != ','; at++) {
        add_character(spelling, *at);
    }
}

/* The table has neither Hangul syllables nor the styled letters beyond its end. Other letters are
 * not decomposed, because "й" is not spelled as "и" is. */
static void add_decomposed(struct spelling *spelling, uint32_t point)
{
    int32_t parts[PARTS_MAX];
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the options are bits */
    const utf8proc_option_t options = UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT;
    utf8proc_ssize_t count = 0;
    if (point >= 0xac00) {
        count = utf8proc_decompose_char((int32_t)point, parts, PARTS_MAX, options, NULL);
    }
    if (count <= 0 || count > PARTS_MAX) {
        add_point(spelling, point);
        return;
    }
    for (utf8proc_ssize_t i = 0; i < count; i++) {
        add_point(spelling, (uint32_t)parts[i]);
    }
}

bool readable_id_make(struct bytes name, char out[ACCOUNT_ID_BYTES_MAX + 1])
{
    struct spelling spelling = {0};
    size_t size;
    while ((size = bytes_utf8_character(name)) > 0 && *(const char *)name.data != '@' &&
           spelling.size < ACCOUNT_ID_BYTES_MAX) {
        add_decomposed(&spelling, text_code_point((struct bytes){name.data, size}));
        name = (struct bytes){(const char *)name.data + size, name.size - size};
    }
    out[0] = '\0';
    if (spelling.letters < LETTERS_MIN) {
        return false;
    }
    char *end = stpcpy(out, spelling.text[0] <= '9' ? "user-" : "");
    size_t room = ACCOUNT_ID_BYTES_MAX - (size_t)(end - out);
    size = spelling.size < room ? spelling.size : room;
    size -= spelling.text[size - 1] == '-';
    memcpy(end, spelling.text, size);
    end[size] = '\0';
    return true;
}
