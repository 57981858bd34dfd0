/* Case folding, accent removal and word boundaries, on utf8proc. */
#include "search/words.h"

#include "base/checksum.h"
#include "base/text.h"

#include <string.h>
#include <utf8proc.h>

#define RULES_VERSION 4
#define EXPANSION_MAX 32 /* code points that one decomposes into; Unicode 15 needs 18 */
#define ZERO_WIDTH_SPACE 0x200b

enum character_class { SEPARATOR, LETTER, RUN, SYMBOL };

struct range {
    int32_t first;
    int32_t last;
};

/* Accents, optional vowel points and invisible characters. The marks of other scripts spell the
 * word, and are kept. */
static const struct range ignored[] = {
    {0xad, 0xad},     {0x300, 0x36f},     {0x591, 0x5bd},   {0x5bf, 0x5bf},   {0x5c1, 0x5c2},
    {0x5c4, 0x5c5},   {0x5c7, 0x5c7},     {0x610, 0x61a},   {0x640, 0x640},   {0x64b, 0x65f},
    {0x670, 0x670},   {0x6d6, 0x6dc},     {0x6df, 0x6e8},   {0x6ea, 0x6ed},   {0x1ab0, 0x1aff},
    {0x1dc0, 0x1dff}, {0x200c, 0x200d},   {0x2060, 0x2060}, {0x20d0, 0x20ff}, {0xfe00, 0xfe0f},
    {0xfe20, 0xfe2f}, {0xe0100, 0xe01ef},
};

/* Thai, Lao, Burmese, Hangul, Khmer, kana, bopomofo and Han. */
static const struct range unspaced[] = {
    {0xe00, 0xeff},   {0x1000, 0x109f},   {0x1100, 0x11ff},   {0x1780, 0x17ff}, {0x3005, 0x31ff},
    {0x3400, 0x9fff}, {0xa960, 0xa97f},   {0xa9e0, 0xa9ff},   {0xaa60, 0xaa7f}, {0xac00, 0xd7ff},
    {0xf900, 0xfaff}, {0x1aff0, 0x1b16f}, {0x20000, 0x3ffff},
};

/* `ranges` is sorted. */
static bool is_in(const struct range *ranges, size_t count, int32_t point)
{
    for (size_t i = 0; i < count && point >= ranges[i].first; i++) {
        if (point <= ranges[i].last) {
            return true;
        }
    }
    return false;
}
#define IS_IN(ranges, point) is_in(ranges, sizeof(ranges) / sizeof((ranges)[0]), point)

static enum character_class classify(int32_t point)
{
    utf8proc_category_t category = utf8proc_category(point);
    if (category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_NO) {
        return IS_IN(unspaced, point) ? RUN : LETTER; /* letters, marks and numbers */
    }
    return category == UTF8PROC_CATEGORY_SO ? SYMBOL : SEPARATOR;
}

/* Arabic, Persian and Urdu keyboards type the same letters and digits as different characters. */
static int32_t unify_arabic(int32_t point)
{
    switch (point) {
    case 0x671:
    case 0x672:
    case 0x673:
        return 0x627; /* alef */
    case 0x6a9:
    case 0x6aa:
        return 0x643; /* kaf */
    case 0x6be:
    case 0x6c1:
    case 0x6d5:
        return 0x647; /* heh */
    case 0x6c3:
        return 0x629; /* teh marbuta */
    case 0x6cc:
    case 0x6d2:
        return 0x64a; /* yeh */
    default:
        return (point >= 0x660 && point <= 0x669) || (point >= 0x6f0 && point <= 0x6f9)
                   ? '0' + (point & 0xf)
                   : point;
    }
}

/* Removes the strokes and dots for which Unicode has no decomposition. */
static int32_t without_stroke(int32_t point)
{
    switch (point) {
    case 0xf8:
        return 'o';
    case 0x111:
        return 'd';
    case 0x127:
        return 'h';
    case 0x131:
        return 'i';
    case 0x142:
        return 'l';
    case 0x629: /* teh marbuta, often typed as heh */
        return 0x647;
    case 0x649: /* alef maksura, often typed as yeh */
        return 0x64a;
    default:
        return point;
    }
}

struct folder {
    struct buf *out;
    struct buf *signed_words; /* may be NULL */
    bool keeps_accents;
    bool has_non_ascii; /* letters or their marks */
    enum character_class last_class;
    int32_t last_point;
    size_t last_offset; /* of that point in `out` */
    size_t word_offset; /* of its word */
};

static void begin_character(struct folder *folder, enum character_class class)
{
    if (class != folder->last_class || class == SYMBOL) {
        if (folder->last_class != SEPARATOR) {
            buf_append_byte(folder->out, ' ');
        }
        folder->word_offset = folder->out->size;
    }
    folder->last_class = class;
}

static void append_point(struct folder *folder, int32_t point)
{
    uint8_t encoded[4];
    folder->last_point = point;
    folder->last_offset = folder->out->size;
    buf_append(folder->out, encoded, (size_t)utf8proc_encode_char(point, encoded));
}

/* Returns true if the point has become part of the last character. Hangul syllables and voiced kana
 * are always composed again: a part of one must not match. */
static bool compose(struct folder *folder, int32_t point, enum character_class class)
{
    int32_t pair[2] = {folder->last_point, point};
    if (class != folder->last_class || buf_failed(folder->out) ||
        !(class == RUN || (class == LETTER && folder->keeps_accents)) ||
        /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the options are bits */
        utf8proc_normalize_utf32(pair, 2, UTF8PROC_COMPOSE | UTF8PROC_STABLE) != 1) {
        return false;
    }
    buf_cut(folder->out, folder->last_offset);
    append_point(folder, pair[0]);
    return true;
}

/* The "v" of a version is a word of its own, so that 1.2.3 finds v1.2.3. */
static void split_version(struct folder *folder, int32_t next)
{
    if (next >= '0' && next <= '9' && folder->last_class == LETTER && folder->last_point == 'v' &&
        folder->last_offset == folder->word_offset) {
        begin_character(folder, SEPARATOR);
    }
}

static void add_point(struct folder *folder, int32_t point, enum character_class class)
{
    split_version(folder, point);
    if (!compose(folder, point, class)) {
        begin_character(folder, class);
        if (class != SEPARATOR) {
            append_point(folder, point);
        }
    }
}

/* Adds a part of a decomposed letter. */
static void add_part(struct folder *folder, int32_t point)
{
    point = unify_arabic(point);
    if (IS_IN(ignored, point)) {
        (void)compose(folder, point, LETTER);
    } else if (folder->keeps_accents) {
        add_point(folder, point, classify(point));
    } else if (point == 0xe6 || point == 0x153) { /* æ and œ, which Unicode leaves whole */
        add_point(folder, point == 0xe6 ? 'a' : 'o', LETTER);
        add_point(folder, 'e', LETTER);
    } else {
        add_point(folder, without_stroke(point), classify(point));
    }
}

static void fold_point(struct folder *folder, int32_t point)
{
    /* Some writers of Khmer or Thai mark the ends of words invisibly. No reader types that. */
    if (IS_IN(ignored, point) || (point == ZERO_WIDTH_SPACE && folder->last_class == RUN)) {
        folder->has_non_ascii |= folder->last_class == LETTER;
        (void)compose(folder, point, LETTER);
        return;
    }
    /* Before it is decomposed: "™" must not become part of the word before it. */
    enum character_class class = classify(point);
    int32_t parts[EXPANSION_MAX];
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the options are bits */
    const utf8proc_option_t options = UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD;
    utf8proc_ssize_t count = 0;
    if (class == LETTER || class == RUN) {
        folder->has_non_ascii = true;
        count = utf8proc_decompose_char(point, parts, EXPANSION_MAX, options, NULL);
    }
    if (count <= 0 || count > EXPANSION_MAX) {
        add_point(folder, point, class);
        return;
    }
    for (utf8proc_ssize_t i = 0; i < count; i++) {
        add_part(folder, parts[i]);
    }
}

static bool is_ascii_letter(uint8_t byte)
{
    return (byte >= '0' && byte <= '9') || ((byte | 0x20) >= 'a' && (byte | 0x20) <= 'z');
}

/* Returns the number of bytes taken. A leading "v" is taken alone. */
static size_t fold_ascii_word(struct folder *folder, const uint8_t *text, size_t size)
{
    size_t count = 1;
    while (count < size && is_ascii_letter(text[count]) && (text[0] | 0x20) != 'v') {
        count++;
    }
    split_version(folder, text[0]);
    begin_character(folder, LETTER);
    uint8_t *folded = buf_extend(folder->out, count);
    for (size_t i = 0; folded != NULL && i < count; i++) {
        folded[i] = text[i] | 0x20; /* digits have this bit already */
    }
    folder->last_point = text[count - 1] | 0x20;
    folder->last_offset = folder->out->size - 1;
    return count;
}

/* Returns the size of the ASCII character, or of its wide form, at the start of `text`; or 0. */
static size_t size_of_sign(struct bytes text, uint8_t sign)
{
    const uint8_t wide[] = {0xef, 0xbc, (uint8_t)(sign + 0x60)};
    if (text.size > 0 && *(const uint8_t *)text.data == sign) {
        return 1;
    }
    return bytes_has_prefix(text, (struct bytes){wide, sizeof(wide)}) ? sizeof(wide) : 0;
}

/* Takes the sign of the word that has just ended. Returns its size, or 0 if none is taken. */
static size_t fold_sign(struct folder *folder, const uint8_t *text, size_t size)
{
    if (folder->last_class != LETTER || (text[0] != '+' && text[0] != '#' && text[0] != 0xef) ||
        buf_failed(folder->out)) {
        return 0;
    }
    const uint8_t *word = folder->out->data + folder->word_offset;
    size_t word_size = folder->out->size - folder->word_offset;
    size_t sharp = size_of_sign((struct bytes){text, size}, '#');
    size_t plus = size_of_sign((struct bytes){text, size}, '+');
    bool is_plus = plus > 0 && size_of_sign((struct bytes){text + plus, size - plus}, '+') == plus;
    /* "C#10" is a version, but "a#top" is part of a link. */
    bool is_sharp =
        sharp > 0 && (sharp == size || !is_ascii_letter(text[sharp]) || text[sharp] <= '9');
    if (word_size == 1 && word[0] >= 'a' && (is_plus || is_sharp)) {
        buf_append_text(folder->out, is_plus ? "++" : "#");
        folder->last_class = SYMBOL; /* nothing continues it */
        return is_plus ? 2 * plus : sharp;
    }
    if (is_plus && folder->signed_words != NULL) {
        buf_printf(folder->signed_words, " %.*s++ ", (int)word_size, (const char *)word);
    }
    return 0;
}

/* What a byte is to fold_plain_text(). IS_DIGIT is the bit above IS_V. */
enum { IS_LETTER = 1, IS_V = 2, IS_DIGIT = 4, IS_SPECIAL = 8 };

#define KIND(byte)                                                             \
    ((byte) >= '0' && (byte) <= '9'                     ? IS_LETTER | IS_DIGIT \
     : ((byte) | 0x20) == 'v'                           ? IS_LETTER | IS_V     \
     : ((byte) | 0x20) >= 'a' && ((byte) | 0x20) <= 'z' ? IS_LETTER            \
     : (byte) >= 0x80 || (byte) == '+' || (byte) == '#' ? IS_SPECIAL           \
                                                        : 0)
#define KINDS_4(at) KIND(at), KIND((at) + 1), KIND((at) + 2), KIND((at) + 3)
#define KINDS_16(at) KINDS_4(at), KINDS_4((at) + 4), KINDS_4((at) + 8), KINDS_4((at) + 12)
#define KINDS_64(at) KINDS_16(at), KINDS_16((at) + 16), KINDS_16((at) + 32), KINDS_16((at) + 48)

static const uint8_t kinds[] = {KINDS_64(0), KINDS_64(64), KINDS_64(128), KINDS_64(192)};

typedef int8_t lanes __attribute__((vector_size(16)));

/* Folds the bytes at `data` at once, if each of them becomes one byte: they are plain, and no
 * separator follows another. It also reads the byte before them. */
static bool fold_lanes(uint8_t *out, const uint8_t *data)
{
    lanes bytes;
    lanes before;
    memcpy(&bytes, data, sizeof(bytes));
    memcpy(&before, data - 1, sizeof(before));
    const lanes is_digit = (bytes >= '0') & (bytes <= '9');
    const lanes is_letter = is_digit | (((bytes | 0x20) >= 'a') & ((bytes | 0x20) <= 'z'));
    const lanes was_letter =
        ((before >= '0') & (before <= '9')) | (((before | 0x20) >= 'a') & ((before | 0x20) <= 'z'));
    const lanes is_hard = ~(is_letter | was_letter) | (is_digit & ((before | 0x20) == 'v')) |
                          (bytes < 0) | (bytes == '+') | (bytes == '#');
    const lanes folded = (bytes & is_letter) | 0x20;
    memcpy(out, &folded, sizeof(folded));
    uint64_t halves[2];
    memcpy(halves, &is_hard, sizeof(halves));
    return (halves[0] | halves[1]) == 0;
}

/* Folds a whole text without a branch for each word, which is several times faster. Returns false,
 * and has appended nothing, if it may have a sign or a version, or has a character beyond ASCII. */
static bool fold_plain_text(struct buf *out, struct bytes text)
{
    const uint8_t *data = text.data;
    const size_t start = out->size;
    uint8_t *at = buf_extend(out, text.size + 1);
    if (at == NULL) {
        return false;
    }
    unsigned special = 0;
    unsigned before = 0;
    for (size_t i = 0; i < text.size;) {
        const size_t end = i == 0 ? 1 : i + sizeof(lanes);
        if (i > 0 && end <= text.size && fold_lanes(at, data + i)) {
            at += sizeof(lanes);
            before = kinds[data[end - 1]];
            i = end;
        }
        for (; i < end && i < text.size; i++) {
            const unsigned kind = kinds[data[i]];
            special |= kind & (before << 1 | IS_SPECIAL);
            *at = (uint8_t)((data[i] & -(kind & IS_LETTER)) | 0x20);
            at += (kind | before) & IS_LETTER;
            before = kind;
        }
    }
    *at = ' ';
    const bool is_plain = (special & (IS_SPECIAL | IS_DIGIT)) == 0;
    buf_cut(out, is_plain ? (size_t)(at - out->data) + (before & IS_LETTER) : start);
    return is_plain;
}

static bool fold_text(struct folder *folder, struct bytes text)
{
    const uint8_t *data = text.data;
    buf_append_byte(folder->out, ' ');
    if (fold_plain_text(folder->out, text)) {
        return text.size > 0 && is_ascii_letter(data[text.size - 1]);
    }
    for (size_t at = 0; at < text.size;) {
        size_t size = is_ascii_letter(data[at]) ? fold_ascii_word(folder, data + at, text.size - at)
                                                : fold_sign(folder, data + at, text.size - at);
        if (size > 0) {
            at += size;
            continue;
        }
        size =
            data[at] < 0x80 ? 0 : bytes_utf8_character((struct bytes){data + at, text.size - at});
        if (size == 0) {
            begin_character(folder, SEPARATOR);
            at++;
        } else {
            fold_point(folder, (int32_t)text_code_point((struct bytes){data + at, size}));
            at += size;
        }
    }
    bool ends_in_word = folder->last_class != SEPARATOR;
    begin_character(folder, SEPARATOR);
    return ends_in_word;
}

bool words_fold(struct bytes text, struct buf *out)
{
    return fold_text(&(struct folder){.out = out}, text);
}

bool words_fold_signed(struct bytes text, struct buf *out, struct buf *signed_words)
{
    return fold_text(&(struct folder){.out = out, .signed_words = signed_words}, text);
}

void words_spell(struct bytes text, struct buf *out)
{
    (void)fold_text(&(struct folder){.out = out, .keeps_accents = true}, text);
}

bool words_begins_with_blank(struct bytes text)
{
    size_t size = bytes_utf8_character(text);
    if (size == 0) {
        return false;
    }
    int32_t point = (int32_t)text_code_point((struct bytes){text.data, size});
    utf8proc_category_t category = utf8proc_category(point);
    return category >= UTF8PROC_CATEGORY_ZS && category <= UTF8PROC_CATEGORY_CC;
}

bool words_is_run(struct bytes word)
{
    if (*(const uint8_t *)word.data < 0x80) {
        return false;
    }
    int32_t point = (int32_t)text_code_point((struct bytes){word.data, bytes_utf8_character(word)});
    return classify(point) == RUN;
}

void words_take_pair(struct bytes *word, struct bytes *term)
{
    size_t first = bytes_utf8_character(*word);
    const struct bytes rest = {(const uint8_t *)word->data + first, word->size - first};
    *term = (struct bytes){word->data, first + (rest.size > 0 ? bytes_utf8_character(rest) : 0)};
    *word = rest;
}

uint64_t words_version(void)
{
    const char *unicode = utf8proc_unicode_version();
    return checksum64_seed(RULES_VERSION, unicode, strlen(unicode));
}

static void fold_content(struct folder *folder, const struct content *content)
{
    buf_reset(folder->out);
    (void)fold_text(folder, content_text(content));
    struct bytes files = message_files(content->original);
    struct message_file file;
    while (message_files_next(&files, &file)) {
        (void)fold_text(folder, file.name); /* two spaces in a row match no phrase */
    }
}

bool words_fold_content(const struct content *content, struct buf *out)
{
    SCOPED(buf) signed_words = {};
    struct folder folder = {.out = out, .signed_words = &signed_words};
    fold_content(&folder, content);
    if (signed_words.size > 0) {
        buf_append(out, signed_words.data, signed_words.size);
    }
    out->failed |= buf_failed(&signed_words);
    return !folder.has_non_ascii;
}

void words_spell_content(const struct content *content, struct buf *out)
{
    fold_content(&(struct folder){.out = out, .keeps_accents = true}, content);
}

bool words_is_searchable(const struct content *content)
{
    struct bytes files = message_files(content->original);
    struct message_file file;
    return message_files_next(&files, &file) || content_text(content).size > 0;
}
