/* Writes plain text into a draft, and turns a draft into the final text.
 *
 * Whether a sign is markup depends on its whole line, which is known only at the end. The web UI
 * shows a backslash that escapes nothing, and other clients show them all, so only what would be
 * markup gets one. Where a backslash cannot help, an invisible word joiner keeps two neighbors
 * apart. The rules are those of web/markup/, and slack_text.test.mjs compares the two. */
#include "markup/markup_internal.h"

#include "base/text.h"
#include "base/utf8.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define MARKS "*_~`"
#define MARK_COUNT 4
#define SIGNS "*_~\\(-+>.)/#" /* those of all plain text */
#define WIDE_AT "＠"
#define SHORT_CODE_BYTES_MAX 62
#define SHORT_CODE_SIGNS "abcdefghijklmnopqrstuvwxyz0123456789_+-"
#define CODES_BEFORE_BYTES_MAX 180 /* the web UI looks back by 200 */
#define NAME_BYTES_MAX 100
#define BARE_ADDRESS_BYTES_MAX 2000
#define HOST_PART_BYTES_MAX 63
#define FENCE_BYTES_MAX 8 /* so many backticks close any block, which keeps the time linear */

/* ---- characters ---- */

static bool is_one_of(char byte, const char *signs)
{
    return byte != '\0' && strchr(signs, byte) != NULL;
}

static bool is_blank(char byte)
{
    return byte == '\0' || byte == ' ' || byte == '\t' || byte == '\n';
}

/* A byte that is not UTF-8 belongs to an importer's reference, and reads as a letter. */
static uint32_t point_at(const char *at)
{
    if ((uint8_t)*at < 0x80) {
        return (uint8_t)*at;
    }
    const size_t size = bytes_utf8_character((struct bytes){at, strnlen(at, 4)});
    return size > 0 ? text_code_point((struct bytes){at, size}) : 0xe0;
}

static uint32_t point_before(const char *begin, const char *at)
{
    at -= at > begin;
    while (at > begin && utf8_is_continuation((uint8_t)*at)) {
        at--;
    }
    return point_at(at);
}

static bool is_alphanumeric(uint32_t point)
{
    return point < 0x80 && isalnum((int)point);
}

/* Only those of the common scripts. */
static bool is_letter(uint32_t point)
{
    return is_alphanumeric(point) ||
           (point >= 0xc0 && point <= 0x24f && point != 0xd7 && point != 0xf7) ||
           (point >= 0x3a3 && point <= 0x3f5) || (point >= 0x400 && point <= 0x481) ||
           (point >= 0x3041 && point <= 0x3096) || (point >= 0x30a1 && point <= 0x30fa) ||
           (point >= 0x4e00 && point <= 0x9fff) || (point >= 0xac00 && point <= 0xd7a3);
}

bool markup_is_letter_at(const char *at)
{
    return is_letter(point_at(at));
}

bool markup_is_letter_before(const char *begin, const char *at)
{
    return at > begin && is_letter(point_before(begin, at));
}

/* All but the common punctuation and emoji. */
static bool may_be_letter(uint32_t point)
{
    return is_alphanumeric(point) ||
           (point > 0xa0 && !(point >= 0x2000 && point <= 0x206f) &&
            !(point >= 0x3000 && point <= 0x3002) && !(point >= 0xff01 && point <= 0xff0f) &&
            !(point >= 0xff1a && point <= 0xff1f) && !(point >= 0x1f300 && point <= 0x1faff));
}

static bool is_space(uint32_t point)
{
    return point <= ' ' || point == 0xa0 || point == 0x1680 ||
           (point >= 0x2000 && point <= 0x200a) || point == 0x2028 || point == 0x2029 ||
           point == 0x202f || point == 0x205f || point == 0x3000 || point == 0xfeff;
}

static bool is_sign(uint32_t point, const char *signs)
{
    return point < 0x80 && is_one_of((char)point, signs);
}

bool markup_is_web_address(struct bytes url)
{
    return (url.size > 7 && strncasecmp(url.data, "http://", 7) == 0) ||
           (url.size > 8 && strncasecmp(url.data, "https://", 8) == 0);
}

const char *markup_skip_code(const char *at)
{
    const size_t count = strspn(at, "`");
    const char *close = at + count;
    while (*(close += strcspn(close, count >= 3 ? "`" : "`\n")) == '`') {
        const size_t size = strspn(close, "`");
        close += size;
        if (size == count || (count >= 3 && (size > count || size >= FENCE_BYTES_MAX))) {
            return close;
        }
    }
    return at + count;
}

/* ---- into a draft ---- */

/* Returns the end of the address at `at`, without the punctuation of its sentence. */
static const char *skip_address(const char *at, char before)
{
    const char *end = at;
    size_t depth = 0;
    for (const char *next = at; !is_one_of(*next, "<>\"`") && !(*next == '\'' && before == '\'');) {
        const uint32_t point = point_at(next);
        if (is_space(point) || (point >= 0x80 && !may_be_letter(point)) || (uint8_t)*next > 0xf7 ||
            (is_sign(point, ")]}") && depth-- == 0)) {
            break;
        }
        depth += is_sign(point, "([{");
        while ((*++next & 0xc0) == 0x80) {
        }
        end = is_sign(point, ".,;:!?'|") ? end : next;
    }
    return end;
}

static bool begins_address(const char *at)
{
    if (strncasecmp(at, "www.", 4) != 0) {
        return markup_is_web_address((struct bytes){at, strnlen(at, sizeof("https://"))});
    }
    const char *end = at += 4;
    while (end - at < HOST_PART_BYTES_MAX &&
           (isalnum((uint8_t)*end) || *end == '-' || (uint8_t)*end >= 0x80)) {
        end++;
    }
    return end > at && *end == '.' && may_be_letter(point_at(end + 1));
}

/* Skips spaces, digits and letters, up to one that may begin an address. */
static const char *skip_words(const char *at)
{
    while (*at == ' ' || ((uint8_t)*at >= 0x80 && *at != WIDE_AT[0]) || isalnum((uint8_t)*at)) {
        if (markup_may_begin_address(at)) {
            break;
        }
        at++;
    }
    return at;
}

void markup_escape(size_t start, enum markup_plain kind, struct buf *out)
{
    if (out->size == start || buf_failed(out)) {
        return;
    }
    const char *text = buf_text(out);
    if (skip_words(text + start) == text + out->size) {
        return;
    }
    const char *others = kind == MARKUP_TITLE ? "" : kind == MARKUP_PLAIN ? "`" : "`@:";
    SCOPED(buf) copy = {};
    buf_append_byte(&copy, ' ');
    buf_append(&copy, out->data + start, out->size - start);
    buf_cut(out, start);
    for (const char *at = buf_text(&copy) + !buf_failed(&copy), *end; *at != '\0'; at = end) {
        end = *at == '`' && kind == MARKUP_TITLE ? markup_skip_code(at) : at + 1;
        if (is_one_of(*at, "hHwW") && !isalnum((uint8_t)at[-1]) && begins_address(at) &&
            (tolower((uint8_t)*at) == 'h' || !is_one_of(at[-1], "_@./\\-"))) {
            end = skip_address(at, at[-1]);
            buf_append_text(out, DRAFT_ADDRESS);
            buf_append(out, at, (size_t)(end - at));
            buf_append_text(out, DRAFT_ADDRESS);
            continue;
        }
        const bool is_reference = *at == '#' && !is_blank(at[1]) && at[1] != '#';
        if (is_reference ? kind == MARKUP_LITERAL
                         : is_one_of(*at, SIGNS) || is_one_of(*at, others) ||
                               (kind == MARKUP_LITERAL && strncmp(at, WIDE_AT, 3) == 0)) {
            buf_append_text(out, DRAFT_SIGN);
        }
        end = skip_words(end);
        buf_append(out, at, (size_t)(end - at));
    }
    out->failed |= buf_failed(&copy);
}

/* ---- a line of a draft ---- */

/* What the draft says about a byte. */
enum {
    IS_PLAIN = 1,
    IS_ADDRESS = 2,
    OPENS = 4,
    CLOSES = 8,
    IS_AFTER_SEAM = 16,
    BEGINS_ADDRESS = 32,
};

struct line {
    struct buf bytes; /* a space, the line without the draft's bytes, and a NUL */
    struct buf flags; /* one for each of these */
    const char *text;
    bool has_seam;
    bool has_opener[MARK_COUNT];
    bool has_pair[MARK_COUNT]; /* of plain signs that would open and close */
    bool has_mark[MARK_COUNT]; /* that is not plain */
    bool has_single_star;      /* that is not plain */
    const char *content;       /* after the markers of quotations and list items */
    char escaped;              /* the last mark that was */
    char reference;            /* the sign of the one that is being written */
    struct buf *out;
};

static uint8_t flags_at(const struct line *line, const char *at)
{
    return line->flags.data[at - line->text];
}

static bool is_plain(const struct line *line, const char *at)
{
    return (flags_at(line, at) & IS_PLAIN) != 0;
}

static size_t index_of(char mark)
{
    return (size_t)(strchr(MARKS, mark) - MARKS);
}

/* Returns the end of the line. */
static const char *read_line(const char *at, struct line *line)
{
    uint8_t flags = 0;
    buf_append_byte(&line->bytes, ' ');
    buf_append_byte(&line->flags, 0);
    for (; *at != '\0' && *at != '\n'; at++) {
        if (*at == DRAFT_ADDRESS[0]) {
            flags ^= (flags & IS_ADDRESS) != 0 ? IS_ADDRESS : IS_ADDRESS | BEGINS_ADDRESS;
        } else if (*at == DRAFT_SEAM[0]) {
            flags |= IS_AFTER_SEAM;
            line->has_seam = true;
        } else if (is_one_of(*at, DRAFT_SIGN DRAFT_OPEN DRAFT_CLOSE)) {
            flags |= *at == DRAFT_SIGN[0] ? IS_PLAIN : *at == DRAFT_OPEN[0] ? OPENS : CLOSES;
        } else {
            size_t size = 1;
            while ((uint8_t)at[size] > '\n' && (uint8_t)at[size] < (uint8_t)DRAFT_CLOSE[0]) {
                size++;
            }
            buf_append(&line->bytes, at, size);
            uint8_t *added = buf_extend(&line->flags, size);
            if (added != NULL) {
                memset(added, flags & IS_ADDRESS, size);
                added[0] = flags;
            }
            flags &= IS_ADDRESS;
            at += size - 1;
        }
    }
    buf_append_byte(&line->flags, 0);
    line->text = buf_text(&line->bytes);
    return at;
}

static bool is_in_words(const struct line *line, const char *at)
{
    return flags_at(line, at) == 0 && (*at == ' ' || (uint8_t)*at >= 0x80 || isalnum((uint8_t)*at));
}

/* Returns the end of an address, of a run of one mark, of words, or of a byte. */
static const char *skip_piece(const struct line *line, const char *at)
{
    const uint8_t kind = flags_at(line, at) & (IS_PLAIN | IS_ADDRESS);
    const char *end = at + 1;
    if (is_in_words(line, at)) {
        while (is_in_words(line, end)) {
            end++;
        }
        return end;
    }
    while (*end != '\0' && (flags_at(line, end) & ~IS_AFTER_SEAM) == kind &&
           (kind == IS_ADDRESS || (*end == *at && is_one_of(*at, MARKS)))) {
        end++;
    }
    return end;
}

/* True if nothing can come between the byte at `at` and the one before it. */
static bool is_joined(const struct line *line, const char *at)
{
    return (flags_at(line, at) & ~IS_PLAIN) == 0 && (flags_at(line, at - 1) & IS_ADDRESS) == 0;
}

/* These two may say yes where the web UI says no. */
static bool can_open(const struct line *line, const char *at, const char *end)
{
    const uint32_t before = is_joined(line, at) ? point_before(line->text, at) : '"';
    const uint32_t after = is_joined(line, end) ? point_at(end) : '"';
    if (is_blank(*end) || end - at > 1) {
        return !is_blank(*end) && (*at == '*' ? end - at <= 3 : *at == '~' && end - at == 2);
    }
    const bool is_code = *at == '*' && (is_sign(before, ")]") || is_sign(after, "),]"));
    const bool is_glob =
        before == '/' || (is_sign(after, "./") && is_joined(line, end + 1) &&
                          (after == '.' ? isalnum((uint8_t)end[1]) : !islower((uint8_t)end[1])));
    return *at != '~' && !is_code && !is_glob && !is_letter(before);
}

static bool can_close(const struct line *line, const char *at, const char *end)
{
    if (is_blank(at[-1]) || end - at > 1) {
        return !is_blank(at[-1]) && (*at == '*' ? end - at <= 3 : *at == '~' && end - at == 2);
    }
    return *at != '~' && !(is_joined(line, at) && at[-1] == '/') &&
           !(is_joined(line, end) && is_letter(point_at(end)) &&
             !markup_is_unspaced(point_at(end)));
}

/* As in C:\*.txt and ¯\_(ツ)_/¯, where the web UI shows both the backslash and the mark. */
static bool follows_path(const struct line *line, const char *at)
{
    if (at[-1] != '\\' || !is_one_of(*at, "*_~") || !is_plain(line, at) || !is_joined(line, at) ||
        !is_joined(line, at - 1)) {
        return false;
    }
    const uint32_t before = point_before(line->text, at - 1);
    return is_alphanumeric(before) || before == ':' || before == 0xaf;
}

/* It does so only while the line has nothing else of that mark. */
static bool keeps_path(const struct line *line, const char *at)
{
    return follows_path(line, at) && !line->has_opener[index_of(*at)] &&
           !line->has_mark[index_of(*at)] && line->escaped != *at;
}

static void find_marks(struct line *line)
{
    for (const char *at = line->text + 1, *end; *at != '\0'; at = end) {
        end = skip_piece(line, at);
        if (!is_one_of(*at, MARKS) || follows_path(line, at)) {
            continue;
        }
        const size_t i = index_of(*at);
        if (!is_plain(line, at)) {
            line->has_mark[i] = true;
            line->has_single_star |= *at == '*' && end - at != 2;
        } else if (*at == '`') {
            line->has_pair[i] |= line->has_opener[i] || end - at >= 3;
            line->has_opener[i] = true;
        } else {
            line->has_pair[i] |= line->has_opener[i] && can_close(line, at, end);
            line->has_opener[i] |= can_open(line, at, end);
        }
    }
}

static void find_content(struct line *line)
{
    const char *at = line->text + strspn(line->text, " \t");
    for (;;) {
        const char *sign = at + strspn(at, "0123456789");
        const bool is_marker = sign > at ? *sign == '.' && sign[1] == ' '
                                         : *sign == '>' || (*sign == '-' && sign[1] == ' ');
        if (!is_marker || is_plain(line, sign)) {
            break;
        }
        at = sign + 1 + strspn(sign + 1, " \t");
    }
    line->content = at;
}

/* ---- the final text ---- */

static uint32_t last_point(const struct line *line)
{
    const char *text = buf_text(line->out);
    return *text != '\0' ? point_before(text, text + line->out->size) : ' ';
}

static void separate_if(bool is_needed, const struct line *line)
{
    if (is_needed && last_point(line) != 0x2060) {
        buf_append_text(line->out, MARKUP_JOINER);
    }
}

/* After these, the web UI takes a backslash for that of a path. */
static bool is_in_path(const struct line *line)
{
    return may_be_letter(last_point(line)) || is_sign(last_point(line), "\\/:.%$");
}

static bool begins_block(const struct line *line, const char *at)
{
    if (*at == '.' || *at == ')') {
        const char *first = at;
        while (isdigit((uint8_t)first[-1])) {
            first--;
        }
        return first == line->content && first < at && at[1] == ' ';
    }
    if (at != line->content) {
        return false;
    }
    const bool is_rule_in_item = at - line->text > 2 && at[-2] == '-' && at[strspn(at, "-* ")] == 0;
    return *at == '>' || (is_one_of(*at, "-+*") && (at[1] == ' ' || is_rule_in_item)) ||
           (*at == '#' && at[strspn(at, "#")] == ' ') || strncmp(at, "~~~", 3) == 0;
}

/* Whether `at` begins a word, or only short codes are before it in its word. */
static bool may_begin_short_code(const char *begin, const char *at)
{
    const char *limit = at - begin > CODES_BEFORE_BYTES_MAX ? at - CODES_BEFORE_BYTES_MAX : begin;
    while (at > limit && at[-1] == ':') {
        const char *name = at - 1;
        while (name > limit && is_one_of(name[-1], SHORT_CODE_SIGNS)) {
            name--;
        }
        if (name == at - 1 || name == limit || name[-1] != ':') {
            return false;
        }
        at = name - 1;
    }
    return at == begin || is_blank(at[-1]) || is_one_of(at[-1], "(\"*~");
}

const char *markup_find_short_code_end(const char *begin, const char *at, const char *end)
{
    if (*at != ':') {
        return NULL;
    }
    const char *last = at + 1;
    while (last < end && last - at <= SHORT_CODE_BYTES_MAX && is_one_of(*last, SHORT_CODE_SIGNS)) {
        last++;
    }
    if (last == at + 1 || last == end || *last != ':') {
        return NULL;
    }
    const bool ends_word =
        last + 1 == end || is_blank(last[1]) || is_one_of(last[1], ".,;:!?)\"*~_");
    return ends_word && may_begin_short_code(begin, at) ? last : NULL;
}

static bool is_of_name(const struct line *line, const char *at)
{
    return *at == '_' ? is_plain(line, at) : is_one_of(*at, SHORT_CODE_SIGNS);
}

/* The web UI takes a custom emoji whole, and an escape would break its name. */
static bool is_in_short_code(const struct line *line, const char *at)
{
    const char *first = at;
    const char *end = at;
    while (end - first < SHORT_CODE_BYTES_MAX && is_of_name(line, first - 1)) {
        first--;
    }
    while (end - first < SHORT_CODE_BYTES_MAX && is_of_name(line, end)) {
        end++;
    }
    return markup_find_short_code_end(line->text, first - 1, line->text + line->bytes.size) == end;
}

static void write_plain_marks(struct line *line, const char *at, const char *end)
{
    if (*at == '_' && is_in_short_code(line, at)) {
        buf_append(line->out, at, (size_t)(end - at));
        return;
    }
    const size_t i = index_of(*at);
    const bool is_apart = *at == '*' && end - at == 1 && !line->has_single_star; /* from "**" */
    const bool may_pair = line->has_pair[i] || (line->has_mark[i] && !is_apart);
    const bool is_mark = *at == '`' || can_open(line, at, end) || can_close(line, at, end);
    const bool has_lost_path = follows_path(line, at) && !keeps_path(line, at);
    if (!(may_pair && is_mark) && !has_lost_path && at[-1] != *at && *end != *at &&
        !begins_block(line, at)) {
        buf_append(line->out, at, (size_t)(end - at));
        return;
    }
    const bool is_first = *at != '`' && line->escaped != *at;
    separate_if(is_first && is_in_path(line), line);
    for (const char *next = at; next < end; next++) {
        buf_append(line->out, (const char[]){'\\', *at}, 2);
    }
    separate_if(is_first && *at == '*' && end - at == 1 && *end == '.' && !is_blank(end[1]), line);
    line->escaped = (char)(*at != '`' ? *at : line->escaped);
}

static bool begins_emoji(const char *at)
{
    const char *end = at + 1;
    while (end - at <= SHORT_CODE_BYTES_MAX && (isalnum((uint8_t)*end) || is_one_of(*end, "_+-"))) {
        end++;
    }
    return *end == ':' &&
           markup_find_emoji((struct bytes){at + 1, (size_t)(end - at - 1)}).size > 0;
}

/* The second sign of "@ann@bob" and "@ann/@bob" begins a mention too. */
static bool follows_name(const struct line *line, const char *at)
{
    const char *first = at - (at[-1] == '/');
    while (at - first < NAME_BYTES_MAX &&
           (isalnum((uint8_t)first[-1]) || is_one_of(first[-1], "_-"))) {
        first--;
    }
    return *at != ':' && *at != '#' &&
           (first[-1] == '@' || point_before(line->text, first) == 0xff20);
}

static bool begins_reference(const struct line *line, const char *at)
{
    const uint32_t before = last_point(line);
    if ((is_alphanumeric(before) || (before == '/' && *at != '#')) && !follows_name(line, at)) {
        return false;
    }
    return *at == ':'   ? begins_emoji(at)
           : *at == '#' ? may_be_letter(point_at(at + 1)) && !isdigit((uint8_t)at[1])
           : *at == '@' ? isalpha((uint8_t)at[1])
                        : *at == WIDE_AT[0] && isalpha((uint8_t)at[3]);
}

static void write_plain_sign(struct line *line, const char *at)
{
    const bool is_reference = begins_reference(line, at);
    const bool ends_label = *at == '(' && at[-1] == ']' && begins_address(at + 1);
    separate_if(is_reference && is_in_path(line), line);
    buf_append_text(line->out, is_reference || ends_label || begins_block(line, at) ? "\\" : "");
    buf_append_byte(line->out, (uint8_t)*at);
    separate_if(*at == '!' && at[1] == '[' && !is_plain(line, at + 1), line); /* no image */
    if (*at != '\\') {
        return;
    }
    const bool is_path = keeps_path(line, at + 1);
    const bool is_first = at == line->content || isdigit((uint8_t)at[-1]) || at[-1] == '[' ||
                          (at[-1] == ' ' && at > line->text + 1 && at[-2] == '|');
    separate_if(!is_path && (is_one_of(at[1], MARKS "[]@#:(") || point_at(at + 1) == 0xff20 ||
                             (at[1] == '\\' && !is_plain(line, at + 1)) ||
                             (is_first && is_one_of(at[1], "-+>|.)"))),
                line);
}

static void write_emphasis(const struct line *line, const char *at, const char *end)
{
    const bool opens = (flags_at(line, at) & OPENS) != 0;
    const bool is_single = *at == '_';
    const uint32_t before = last_point(line);
    const uint32_t after = point_at(end);
    separate_if(before == (uint8_t)*at || (before == '/' && (is_single || after == '/')) ||
                    (opens ? is_single && (may_be_letter(before) || is_sign(before, "#@"))
                           : is_space(before)),
                line);
    buf_append(line->out, at, (size_t)(end - at));
    separate_if((after == '/' && (is_single || end[1] == '*')) ||
                    (is_single && after == '.' && (isalnum((uint8_t)end[1]) || end[1] == '_')) ||
                    (opens
                         ? is_space(after)
                         : is_single && (may_be_letter(after) || (after == '-' && line->has_seam))),
                line);
}

/* In angle brackets, unless its ends are beyond doubt without them. */
static void write_address(const struct line *line, const char *at, const char *end)
{
    bool is_clear = end - at <= BARE_ADDRESS_BYTES_MAX &&
                    (last_point(line) <= ' ' || is_sign(last_point(line), "([*~\":=")) &&
                    (isalnum((uint8_t)end[-1]) || is_one_of(end[-1], "/=-#&%+"));
    for (const char *next = at; next < end; next++) {
        is_clear &= (uint8_t)*next < 0x7f && !is_one_of(*next, "()[]{}'|") &&
                    !(is_one_of(*next, "*~") && next[1] == *next) &&
                    !(is_one_of(*next, ",;") && tolower((uint8_t)next[1]) == 'h');
    }
    const char *next = end;
    while (is_one_of(*next, ".,;:!?)") ||
           (is_one_of(*next, "*~") && (flags_at(line, next) & CLOSES) != 0)) {
        next += is_one_of(*next, "*~") && next[1] == *next ? 2 : 1;
    }
    is_clear &= is_blank(*next) || *next == '"' ||
                (*next == ']' && next[1] == '(' && !is_plain(line, next + 1));
    buf_append_text(line->out, is_clear ? "" : "<");
    buf_append(line->out, at, (size_t)(end - at));
    buf_append_text(line->out, is_clear ? "" : ">");
}

/* A reference that touches a word would be a part of it. Other scripts may touch a mention. */
static void write_seam(struct line *line, const char *at)
{
    /* An importer's reference begins with this byte. */
    const char sign = (char)((uint8_t)*at != 0xff ? *at : at[1] == '#' ? '#' : '@');
    const uint32_t before = last_point(line);
    const uint32_t after = point_at(at);
    if (line->reference != '\0') {
        separate_if((may_be_letter(after) && (after < 0x2000 || line->reference == '#')) ||
                        is_sign(after, "-@/") || (after == '_' && is_plain(line, at)) ||
                        (is_sign(after, ".:_") && may_be_letter(point_at(at + 1))),
                    line);
    }
    line->reference = (char)(is_one_of(sign, "@#") && !is_plain(line, at) ? sign : '\0');
    if (line->reference != '\0') {
        separate_if((may_be_letter(before) && (before < 0x2000 || sign == '#')) ||
                        is_sign(before, "/@\\") ||
                        (before == '_' && (sign == '#' || (flags_at(line, at - 1) & OPENS) == 0)),
                    line);
    }
}

/* A table's row of dashes, an action of IRC, or an indentation in which nobody is mentioned. */
static bool has_misleading_start(const struct line *line)
{
    const char *at = line->content;
    const char *dash = strchr(at, '-');
    return (dash != NULL && is_plain(line, dash) && strchr(at, '|') != NULL &&
            at[strspn(at, "|-: \t")] == '\0') ||
           (line->out->size == 0 && strncmp(line->text, " /me ", 5) == 0 && is_plain(line, at)) ||
           (line->has_seam && at == line->text + strspn(line->text, " \t") &&
            (at - line->text > 4 || memchr(line->text, '\t', (size_t)(at - line->text)) != NULL));
}

static void write_line(struct line *line)
{
    find_marks(line);
    find_content(line);
    const char *at = line->text + 1;
    if (has_misleading_start(line)) {
        const size_t size =
            strspn(at, " \t") == (size_t)(line->content - at) ? 0 : (size_t)(line->content - at);
        buf_append(line->out, at, size);
        buf_append_text(line->out, MARKUP_JOINER);
        at += size;
        line->content = line->text; /* no block can begin now */
    }
    for (const char *end; *at != '\0'; at = end) {
        const uint8_t flags = flags_at(line, at);
        end = skip_piece(line, at);
        if ((flags & IS_AFTER_SEAM) != 0) {
            write_seam(line, at);
        }
        if ((flags & IS_ADDRESS) != 0) {
            write_address(line, at, end);
        } else if ((flags & (OPENS | CLOSES)) != 0) {
            write_emphasis(line, at, end);
        } else if ((flags & IS_PLAIN) == 0) {
            buf_append(line->out, at, (size_t)(end - at));
            /* A label and a cell are read on their own. */
            line->escaped = (char)(is_one_of(*at, "[]|") ? '\0' : line->escaped);
        } else if (is_one_of(*at, MARKS)) {
            write_plain_marks(line, at, end);
        } else {
            write_plain_sign(line, at);
        }
    }
}

void markup_finish(size_t start, struct buf *out)
{
    if (buf_failed(out) || strpbrk(buf_text(out) + start, DRAFT_BYTES) == NULL) {
        return;
    }
    SCOPED(buf) draft = {};
    struct line line = {0};
    buf_append(&draft, out->data + start, out->size - start);
    buf_cut(out, start);
    for (const char *at = buf_text(&draft); *at != '\0' && !buf_failed(out);) {
        line = (struct line){.bytes = line.bytes, .flags = line.flags, .out = out};
        buf_reset(&line.bytes);
        buf_reset(&line.flags);
        at = read_line(at, &line);
        out->failed |= buf_failed(&line.bytes) || buf_failed(&line.flags);
        if (!buf_failed(out)) {
            write_line(&line);
        }
        if (*at == '\n') {
            buf_append_byte(out, (uint8_t)*at++);
        }
    }
    out->failed |= buf_failed(&draft);
    buf_finish(&line.bytes);
    buf_finish(&line.flags);
}
