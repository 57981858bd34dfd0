/* Folds one character at a time. utf8proc_map() would also sort each run of marks, which takes
 * quadratic time. */
#include "dispatch/keywords/keyword_text.h"

#include <utf8proc.h>

#define DECOMPOSED_MAX 32 /* U+FDFA becomes 18 characters */

enum kind {
    KIND_SPACE,
    KIND_WORD,
    KIND_SINGLE, /* a token of its own */
    KIND_MARK,   /* a part of the character before it */
};

/* Korean has spaces, but its particles follow a word without one. */
static bool is_unspaced(int32_t point)
{
    static const int32_t ranges[][2] = {
        {0x0e00, 0x0eff},   /* Thai, Lao */
        {0x1000, 0x109f},   /* Myanmar */
        {0x1100, 0x115f},   /* the first letter of a Hangul syllable */
        {0x1780, 0x17ff},   /* Khmer */
        {0x3000, 0x9fff},   /* kana, Han */
        {0x20000, 0x3ffff}, /* Han */
    };
    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]) && point >= ranges[i][0]; i++) {
        if (point <= ranges[i][1]) {
            return true;
        }
    }
    return false;
}

static enum kind kind_of(int32_t point)
{
    if (point >= 0x1160 && point <= 0x11ff) {
        return KIND_MARK; /* the other letters of a Hangul syllable */
    }
    switch (utf8proc_category_string(point)[0]) {
    case 'M':
        return KIND_MARK;
    case 'L':
    case 'N':
        return is_unspaced(point) ? KIND_SINGLE : KIND_WORD;
    case 'Z':
        return KIND_SPACE;
    default:
        return point < ' ' ? KIND_SPACE : KIND_SINGLE;
    }
}

struct splitter {
    struct buf *out;
    enum kind last;
    bool has_token;        /* one is open */
    bool is_after_joining; /* the last two tokens are a word and "_" */
};

/* "snake_case" is one word, but the marks of "_italics_" are not part of it. */
static void separate(const struct splitter *splitter, enum kind next)
{
    struct buf *out = splitter->out;
    if (splitter->last == KIND_SPACE) {
        buf_append(out, "\0 ", 3);
    } else if (next == KIND_WORD && splitter->is_after_joining && !buf_failed(out)) {
        buf_cut(out, out->size - 2);
        buf_append_byte(out, '_');
    } else if (next == KIND_SINGLE || (next == KIND_WORD && splitter->last != KIND_WORD)) {
        buf_append_byte(out, 0);
    }
}

static void add_point(struct splitter *splitter, int32_t point)
{
    const enum kind kind = kind_of(point);
    const enum kind last = splitter->last;
    if (kind != KIND_SPACE) {
        if (splitter->has_token) {
            separate(splitter, kind);
        }
        uint8_t bytes[4];
        buf_append(splitter->out, bytes, (size_t)utf8proc_encode_char(point, bytes));
        splitter->has_token = true;
    }
    splitter->is_after_joining = point == '_' && last == KIND_WORD;
    if (kind != KIND_MARK) {
        splitter->last = kind;
    } else if (last == KIND_SPACE) {
        splitter->last = KIND_SINGLE;
    }
}

void keyword_text_split(struct bytes text, struct buf *out)
{
    const utf8proc_option_t options =
        /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the options are bits */
        UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE;
    struct splitter splitter = {.out = out};
    for (size_t at = 0; at < text.size;) {
        int32_t point;
        const utf8proc_ssize_t size = utf8proc_iterate((const uint8_t *)text.data + at,
                                                       (utf8proc_ssize_t)(text.size - at), &point);
        if (size < 0) {
            break;
        }
        at += (size_t)size;
        int32_t folded[DECOMPOSED_MAX];
        const utf8proc_ssize_t count =
            utf8proc_decompose_char(point, folded, DECOMPOSED_MAX, options, NULL);
        for (utf8proc_ssize_t i = 0; i < count && i < DECOMPOSED_MAX; i++) {
            add_point(&splitter, folded[i]);
        }
    }
    if (splitter.has_token) {
        buf_append_byte(out, 0);
    }
}
