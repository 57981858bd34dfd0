/* Emphasis, escapes, code, links, mentions and emoji, by the rules of web/markup/chat_inline.js and
 * links.js. Marks are first copied as text, and those that turn out to be pairs are then erased. */
#include "markup/plain_inline.h"

#include "base/text.h"
#include "base/text_file.h"
#include "base/utf8.h"
#include "markup/markup_internal.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <utf8proc.h>

/* Of one line with its labels; what follows them stays text. A text is read for each recipient. */
#define SIGNS_MAX 1000
#define LINK_SCAN_BYTES_MAX (2 * PLAIN_SOURCE_BYTES_MAX)

#define LINK_BYTES_MAX 8192
#define LABEL_BYTES_MAX 2000
#define EMOJI_CODE_BYTES_MAX 62
#define EMOJI_BEFORE_BYTES_MAX 200
#define ID_BYTES_MAX 100
#define LOWER_CASE "abcdefghijklmnopqrstuvwxyz"
#define WORD_SIGNS LOWER_CASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define EMOJI_SIGNS LOWER_CASE "0123456789_+-"
#define JOINER "\xe2\x81\xa0" /* keeps converted text apart from marks, and is not shown */
#define ERASED '\0'

/* A run of marks. Its first ones close emphasis, and its last ones open it. */
struct run {
    char sign;
    size_t size;
    size_t begin; /* in the output, of the marks that are not paired yet */
    size_t end;
    bool can_open;
    bool can_close;
};

struct budget {
    int signs_left;
    ptrdiff_t scan_bytes_left; /* in search of the ends of links */
};

struct line {
    const char *text;
    const char *end;
    const char *first;      /* its first character that is not blank */
    const char *number_end; /* after the digits there */
    struct budget *budget;
    const struct plain_options *options;
    struct buf *out;
    struct buf runs;
    const char *mention_end; /* of the last "@" and word, which a mention may follow */
    char openers[4];         /* the signs of the runs that can open */
    char escaped;            /* the last mark that was escaped */
    bool is_label;
    bool has_tokens; /* those of plain_append_tokens() */
    bool is_excerpt; /* has those of plain_append() */
};

static void append_text(struct bytes text, struct line line);

/* ---- characters ---- */

static bool is_in(uint32_t point, const char *signs)
{
    return point > 0 && point < 0x80 && strchr(signs, (int)point) != NULL;
}

/* The ends of the text count as spaces. */
static uint32_t point_at(const char *at)
{
    const size_t size = bytes_utf8_character((struct bytes){at, strnlen(at, 4)});
    return size > 0 ? text_code_point((struct bytes){at, size}) : ' ';
}

static uint32_t point_before(const struct line *line, const char *at)
{
    while (at > line->text) {
        if (!utf8_is_continuation(*--at)) {
            return point_at(at);
        }
    }
    return ' ';
}

static bool is_space(uint32_t point)
{
    return is_in(point, "\t\n") || utf8proc_category((int32_t)point) == UTF8PROC_CATEGORY_ZS;
}

static bool is_word(uint32_t point)
{
    const char category = utf8proc_category_string((int32_t)point)[0];
    return category == 'L' || category == 'N';
}

static bool is_spaced_word(uint32_t point)
{
    return is_word(point) && !markup_is_unspaced(point);
}

static size_t run_size(const char *at)
{
    return is_in((uint8_t)*at, "`*_~") ? strspn(at, (char[]){*at, '\0'}) : 0;
}

static const char *copy(struct line *line, const char *at, size_t size)
{
    buf_append(line->out, at, size);
    return at + size;
}

static void put_token(struct line *line, enum plain_token token)
{
    if (line->has_tokens) {
        buf_append_byte(line->out, (uint8_t)token);
    }
}

static void put_excerpt_token(struct line *line, enum plain_token token)
{
    if (line->is_excerpt) {
        buf_append_byte(line->out, (uint8_t)token);
    }
}

/* ---- emphasis ---- */

/* As in a.*b, [a-z]*, count(*) and "*". */
static bool is_star_of_code(const struct line *line, const char *at)
{
    const uint32_t before = point_before(line, at);
    return *at == '*' &&
           ((before == '.' && point_before(line, at - 1) != '.') || is_in(before, ")]") ||
            is_in((uint8_t)at[1], "),]") || (is_in(before, "\"'") && at[1] == at[-1]));
}

static bool has_opener(const struct line *line, char sign)
{
    return is_in((uint8_t)sign, line->openers);
}

static const char *take_run(struct line *line, const char *at)
{
    const size_t size = run_size(at);
    const char *next = at + size;
    const uint32_t before = point_before(line, at);
    const uint32_t after = point_at(next);
    const uint32_t second = *next != '\0' ? (uint8_t)next[1] : 0;
    const bool is_single = size == 1;
    const bool is_mark = (*at == '*' ? size <= 3 : size == (*at == '_' ? 1u : 2u)) &&
                         !(before == '/' && (after == '/' || is_single)) &&
                         !(after == '/' && second == '*');
    const bool begins_path =
        (after == '.' && is_in(second, WORD_SIGNS)) || (after == '/' && !is_in(second, LOWER_CASE));
    const struct run run = {
        .sign = *at,
        .size = size,
        .begin = line->out->size,
        .end = line->out->size + size,
        .can_open = is_mark && !is_space(after) &&
                    !(is_single && (is_word(before) || begins_path || is_star_of_code(line, at))),
        .can_close = is_mark && !is_space(before) && !(is_single && is_spaced_word(after)) &&
                     !(*at == '_' && is_in(after, "./") && is_in(second, WORD_SIGNS)),
    };
    if (run.can_open && !has_opener(line, *at)) {
        line->openers[strlen(line->openers)] = *at;
    }
    if (run.can_open || run.can_close) {
        buf_append(&line->runs, &run, sizeof(run));
    }
    return copy(line, at, size);
}

/* CommonMark's rule of three applies. "*" closes "**" only in a line that has "***". */
static bool are_pair(const struct run *opener, const struct run *closer, bool has_triple)
{
    const bool is_odd = (opener->can_close || closer->can_open) && opener->size + closer->size == 3;
    return opener->can_open && opener->begin < opener->end && opener->sign == closer->sign &&
           (opener->size == closer->size || (has_triple && !is_odd));
}

/* In place of `count` marks that were erased from `opener` on, and before `closer`. */
static void put_emphasis(char sign, size_t count, uint8_t *opener, uint8_t *closer)
{
    if (count >= 2) {
        const uint8_t kind = sign == '*' ? PLAIN_BOLD : PLAIN_STRUCK;
        *opener++ = PLAIN_OPENS + kind;
        *--closer = PLAIN_CLOSES + kind;
    }
    if (count % 2 == 1) {
        opener[0] = PLAIN_OPENS + PLAIN_ITALICS;
        closer[-1] = PLAIN_CLOSES + PLAIN_ITALICS;
    }
}

static void erase_pairs(struct run *runs, size_t count, const struct line *line)
{
    uint8_t *text = line->out->data;
    bool has_triple = false;
    for (size_t i = 0; i < count; i++) {
        has_triple |= runs[i].size == 3;
    }
    size_t open_count = 0; /* the runs that may still open are moved to the front */
    for (size_t i = 0; i < count; i++) {
        struct run closer = runs[i];
        for (size_t j = open_count; closer.can_close && closer.begin < closer.end && j-- > 0;) {
            const size_t begin = closer.begin;
            while (closer.begin < closer.end && are_pair(&runs[j], &closer, has_triple)) {
                text[--runs[j].end] = text[closer.begin++] = ERASED;
                open_count = j + 1;
            }
            if (line->has_tokens || (line->is_excerpt && closer.sign == '~')) {
                put_emphasis(closer.sign, closer.begin - begin, text + runs[j].end,
                             text + closer.begin);
            }
        }
        if (closer.can_open && closer.begin < closer.end) {
            runs[open_count++] = closer;
        }
    }
}

/* ---- code ---- */

const char *plain_find_code_end(const char *at, const char *end)
{
    const size_t size = run_size(at);
    for (at += size; (at = memchr(at, '`', (size_t)(end - at))) != NULL; at += run_size(at)) {
        if (size >= 3 ? run_size(at) >= 3 : run_size(at) == size) {
            break;
        }
    }
    return at;
}

static const char *take_code(struct line *line, const char *at)
{
    const size_t size = run_size(at);
    const char *begin = at + size;
    const char *end = plain_find_code_end(at, line->end);
    if (end == NULL) {
        return copy(line, at, size);
    }
    const char *next = end + run_size(end);
    if (line->has_tokens) {
        put_token(line, PLAIN_CODE);
        (void)copy(line, at, (size_t)(next - at));
        put_token(line, PLAIN_CODE);
        return next;
    }
    const char *first = begin + strspn(begin, " ");
    if (size >= 3) {
        begin = *first == '\n' ? first + 1 : begin;
        end -= end > begin && end[-1] == '\n';
    } else if (first > begin && first < end && end[-1] == ' ') {
        begin++;
        end--;
    }
    put_excerpt_token(line, PLAIN_CODE);
    (void)copy(line, begin, (size_t)(end - begin));
    put_excerpt_token(line, PLAIN_CODE);
    return next;
}

/* ---- links ---- */

static size_t scheme_size(const char *at)
{
    return strncasecmp(at, "https://", 8) == 0 ? 8 : strncasecmp(at, "http://", 7) == 0 ? 7 : 0;
}

static bool has_address(const char *at)
{
    return scheme_size(at) > 0 || strncasecmp(at, "www.", 4) == 0;
}

static bool ends_address(const char *at)
{
    const uint32_t point = point_at(at);
    return !utf8_is_continuation(*at) &&
           (is_space(point) || is_in(point, "<>\"`") ||
            utf8proc_category((int32_t)point) == UTF8PROC_CATEGORY_CF);
}

/* Returns the ">" of an address in angle brackets, or NULL. */
static const char *find_bracket(const char *at)
{
    const char *end = *at == '<' && has_address(at + 1) ? strpbrk(at + 1, " \t\n<>") : NULL;
    return end != NULL && *end == '>' ? end : NULL;
}

/* Returns the "]" after a label, or NULL. A label may have escaped brackets, or pairs of them. It
 * may also end with a backslash. That of an escaped link has no other escaped "[". */
static const char *find_label_end(const char *label, bool is_escaped, struct budget *budget)
{
    const char *at = label;
    const char *escaped_end = NULL;
    while (at - label <= LABEL_BYTES_MAX && *(at += strcspn(at, "\\[]\n")) != ']') {
        const char *inner_end = *at == '[' ? at + 1 + strcspn(at + 1, "\\[]\n") : at;
        if (*at == '\\' && !(is_escaped && at[1] == '[')) {
            escaped_end = at[1] == ']' && at[2] == '(' ? at + 1 : escaped_end;
            at += 1 + is_in((uint8_t)at[1], "[]");
        } else if (inner_end[0] == ']' && inner_end[1] != '(') {
            at = inner_end + 1;
        } else {
            break;
        }
    }
    budget->scan_bytes_left -= at - label;
    const bool is_end = at - label <= LABEL_BYTES_MAX && strncmp(at, "](", 2) == 0;
    return is_end ? at : escaped_end;
}

/* Returns where an address and its title end, which is at a ")" in a link. */
static const char *find_target_end(const char *target)
{
    const char *at = target;
    if (*at == '<') {
        at = find_bracket(at);
        if (at++ == NULL) {
            return target;
        }
    } else {
        for (int depth = 0;
             !ends_address(at) && (*at != ')' || depth > 0) && at - target < LINK_BYTES_MAX; at++) {
            depth += (*at == '(') - (*at == ')');
        }
    }
    const char *title = at + strspn(at, " ");
    const char *quote = title > at && *title == '"' ? title + 1 + strcspn(title + 1, "\"\n") : NULL;
    return quote != NULL ? quote + (*quote == '"') : at;
}

struct link {
    struct bytes label;
    struct bytes host;
    const char *end;
};

/* The "!" before such a link is not shown, and its label may be empty. */
static bool is_image(const struct line *line, const char *at)
{
    return point_before(line, at) == '!' && point_before(line, at - 1) != '\\';
}

static bool find_link(const struct line *line, const char *at, bool is_escaped, struct link *out)
{
    const char *close =
        line->budget->scan_bytes_left > 0 ? find_label_end(at + 1, is_escaped, line->budget) : NULL;
    if (close == NULL || (close == at + 1 && !is_image(line, at))) {
        return false;
    }
    const char *address = close + 2 + (close[2] == '<');
    const char *host = address + scheme_size(address);
    const char *end = host > address ? find_target_end(close + 2) : close;
    line->budget->scan_bytes_left -= end - close;
    if (*end != ')') {
        return false;
    }
    const char *port = scheme_size(address) == strlen("http://") ? ":80" : ":443";
    size_t size = strcspn(host, "/\\?#)> ");
    if (size > strlen(port) && strncmp(host + size - strlen(port), port, strlen(port)) == 0) {
        size -= strlen(port);
    }
    *out = (struct link){{at + 1, (size_t)(close - at - 1)}, {host, size}, end + 1};
    return size > 0 && memchr(host, '@', size) == NULL;
}

static const char *take_link(struct line *line, const char *at)
{
    struct link link;
    if (line->is_label || !find_link(line, at, false, &link)) {
        return copy(line, at, 1);
    }
    if (is_image(line, at) && !buf_failed(line->out)) {
        buf_cut(line->out, line->out->size - 1);
    }
    SCOPED(buf) label = {};
    for (const char *sign = at + 1; sign <= at + link.label.size; sign++) {
        const bool is_last = sign == at + link.label.size;
        buf_append(&label, sign, is_last || *sign != '\\' || !is_in((uint8_t)sign[1], "[]"));
    }
    const struct bytes words = text_trim(buf_bytes(&label));
    if (line->has_tokens) {
        const char *target = at + link.label.size + strlen("[](");
        const char *address = target + (*target == '<');
        put_token(line, PLAIN_LINK);
        (void)copy(line, address, MIN(strcspn(address, " >"), (size_t)(link.end - 1 - address)));
        put_token(line, PLAIN_LABEL);
    }
    append_text(words.size > 0 ? words : link.host, (struct line){.budget = line->budget,
                                                                  .out = line->out,
                                                                  .is_label = true,
                                                                  .is_excerpt = line->is_excerpt});
    line->out->failed |= buf_failed(&label);
    if (line->has_tokens) {
        put_token(line, PLAIN_LINK);
        return link.end;
    }
    put_excerpt_token(line, PLAIN_WHOLE);
    buf_append_text(line->out, " (");
    for (size_t i = 0; i < link.host.size; i++) {
        buf_append_byte(line->out, (uint8_t)tolower(((const uint8_t *)link.host.data)[i]));
    }
    buf_append_byte(line->out, ')');
    put_excerpt_token(line, PLAIN_WHOLE);
    return link.end;
}

static const char *copy_address(struct line *line, const char *at, const char *end)
{
    put_token(line, PLAIN_LINK);
    (void)copy(line, at, (size_t)(end - at));
    put_token(line, PLAIN_LINK);
    return end;
}

static const char *take_bracketed(struct line *line, const char *at)
{
    const char *end = find_bracket(at);
    return end != NULL ? copy_address(line, at + 1, end) + 1 : NULL;
}

static bool begins_address(const struct line *line, const char *at)
{
    const uint32_t before = point_before(line, at);
    return has_address(at) && (before == '_' || !is_in(before, WORD_SIGNS)) &&
           (scheme_size(at) > 0 || (!is_in(before, "_@./\\-") && is_word(point_at(at + 4))));
}

/* Where the sentence goes on without a space: at its punctuation, at a bracket that the address has
 * not opened, or where emphasis closes. A single dash may be part of a path. */
static bool ends_sentence(const struct line *line, const char *at, int depth, bool has_path)
{
    if (has_path && utf8proc_category((int32_t)point_at(at)) == UTF8PROC_CATEGORY_PD) {
        return strncmp(at, "——", strlen("——")) == 0;
    }
    if ((*at & 0xc0) == 0xc0) {
        return utf8proc_category_string((int32_t)point_at(at))[0] == 'P';
    }
    return (depth < 0 && !isalnum((uint8_t)at[1]) && at[1] != '/') ||
           (is_in((uint8_t)*at, "*~") && at[1] == *at && has_opener(line, *at));
}

/* Marks in an address are part of it, unless they are at its end and may close emphasis. */
static const char *take_address(struct line *line, const char *at)
{
    const char *end = at;
    const char *host = at + scheme_size(at);
    bool has_path = false;
    for (int depth = 0; !ends_address(end) && (*end != '\'' || has_path); end++) {
        has_path |= end >= host && is_in((uint8_t)*end, "/?#");
        depth = (depth > 0 ? depth : 0) + is_in((uint8_t)*end, "([{") - is_in((uint8_t)*end, ")]}");
        if (ends_sentence(line, end, depth, has_path)) {
            break;
        }
    }
    while (is_in((uint8_t)end[-1], ".,;:!?|'") ||
           (is_in((uint8_t)end[-1], "*_~") && (!has_path || has_opener(line, end[-1])))) {
        end--;
    }
    return copy_address(line, at, end);
}

/* ---- escapes ---- */

/* A backslash goes only where it keeps a sign from being markup, so paths stay whole. */
static bool is_escape(const struct line *line, const char *at)
{
    const uint32_t before = point_before(line, at);
    const uint32_t sign = point_at(at + 1);
    const bool is_in_path = is_word(before) || is_in(before, "\\/:.%$") || before == 0xaf;
    struct link link;
    if (at == line->first ? is_in(sign, "-+>#|~") : at == line->number_end && is_in(sign, ".)")) {
        return true;
    }
    if (sign == '(') {
        return before == ']' && has_address(at + 2 + (at[2] == '<'));
    }
    if (is_in(sign, "@#:") || sign == 0xff20) {
        return !is_in_path;
    }
    if (!is_in(sign, "*_~")) {
        return sign == '`' || (sign == '[' && find_link(line, at + 1, true, &link));
    }
    return line->escaped == at[1] || has_opener(line, at[1]) ||
           (!is_in_path && !(sign == '*' && at[2] == '.' && is_in((uint8_t)at[3], WORD_SIGNS)));
}

static const char *take_backslash(struct line *line, const char *at)
{
    if (!is_escape(line, at)) {
        return copy(line, at, 1 + (is_in((uint8_t)at[1], "\\@#[") ? 1 : run_size(at + 1)));
    }
    if (is_in((uint8_t)at[1], "*_~")) {
        line->escaped = at[1];
    }
    put_token(line, PLAIN_ESCAPE);
    return copy(line, at + 1, 1);
}

/* ---- mentions and emoji ---- */

/* The end of the word may be emphasis or a dash. */
static const char *take_mention(struct line *line, const char *at, size_t sign_size)
{
    const uint32_t before = point_before(line, at);
    const char *id = at + sign_size;
    size_t size = strspn(id, WORD_SIGNS "-");
    const bool is_address = id[size] == '.' && isalnum((uint8_t)id[size + 1]);
    const bool may_begin = before == '/' ? at - 1 == line->mention_end
                                         : (at == line->mention_end && !is_address) ||
                                               before == '_' || !is_in(before, WORD_SIGNS);
    line->mention_end = size > 0 ? id + size : NULL;
    if (line->options == NULL || line->options->append_mention == NULL || size > ID_BYTES_MAX ||
        !may_begin) {
        size = 0;
    }
    const size_t begin = line->out->size;
    put_excerpt_token(line, PLAIN_WHOLE);
    for (; size > 0; size--) {
        const bool may_end =
            !isalnum((uint8_t)id[size]) && (id[size] != '-' || !isalnum((uint8_t)id[size + 1])) &&
            (id[size] != '_' || !isalnum((uint8_t)id[size + strspn(id + size, "_")]));
        if (may_end && line->options->append_mention(line->options->context,
                                                     (struct bytes){id, size}, line->out)) {
            put_excerpt_token(line, PLAIN_WHOLE);
            return id + size;
        }
    }
    buf_cut(line->out, begin);
    return copy(line, at, sign_size);
}

static bool is_of_channel(uint32_t point)
{
    return point == '_' || is_word(point);
}

/* As CHANNEL in web/references.js. In "_see #general_", the underscore ends the emphasis. */
static const char *take_channel(struct line *line, const char *at)
{
    const char *id = at + 1;
    const char *end = id;
    while (end - id <= ID_BYTES_MAX &&
           (utf8_is_continuation(*end) || is_of_channel(point_at(end)) ||
            (end > id && is_in((uint8_t)*end, "-.:/") && is_of_channel(point_at(end + 1))))) {
        end++;
    }
    end -= end[-1] == '_' && has_opener(line, '_');
    const bool is_found =
        end > id && end - id < ID_BYTES_MAX && !is_of_channel(point_before(line, at)) &&
        line->options->append_channel(line->options->context,
                                      (struct bytes){id, (size_t)(end - id)}, line->out);
    return is_found ? end : NULL;
}

/* Whether only short codes, known or not, are between the start of a word and `at`. */
static bool follows_codes(const struct line *line, const char *at)
{
    const char *limit = at - MIN(at - line->text, EMOJI_BEFORE_BYTES_MAX);
    while (at > limit && at[-1] == ':') {
        const char *code = at - 1;
        while (code > limit && is_in((uint8_t)code[-1], EMOJI_SIGNS)) {
            code--;
        }
        if (code == at - 1 || code == limit || code[-1] != ':') {
            return false;
        }
        at = code - 1;
    }
    return at == limit || !is_in((uint8_t)at[-1], WORD_SIGNS);
}

/* Not within 10:30:00, a::b::c or "[::1]:443: refused". */
static const char *take_emoji(struct line *line, const char *at)
{
    const uint32_t before = point_before(line, at);
    const size_t size = strspn(at + 1, EMOJI_SIGNS);
    if (size == 0 || size > EMOJI_CODE_BYTES_MAX || at[1 + size] != ':') {
        return copy(line, at, 1);
    }
    const bool is_number = strspn(at + 1, "0123456789") == size;
    bool (*continues)(uint32_t) = is_number ? is_word : is_spaced_word;
    const bool is_code =
        !(is_number && before == ']') && strncmp(at + size + 2, "//", 2) != 0 &&
        !continues(point_at(at + size + 2)) &&
        (before == ':' ? follows_codes(line, at) : !continues(before) && !is_in(before, "/\\"));
    if (!is_code) {
        return copy(line, at, 1);
    }
    const struct bytes emoji = markup_find_emoji((struct bytes){at + 1, size});
    put_excerpt_token(line, PLAIN_WHOLE);
    buf_append(line->out, emoji.size > 0 ? emoji.data : at, emoji.size > 0 ? emoji.size : size + 2);
    put_excerpt_token(line, PLAIN_WHOLE);
    return at + size + 2;
}

/* ---- a line ---- */

/* Returns NULL if no markup can begin here. */
static const char *take_sign(struct line *line, const char *at)
{
    switch (*at) {
    case '*':
    case '_':
    case '~':
        return take_run(line, at);
    case '`':
        return take_code(line, at);
    case '[':
        return take_link(line, at);
    case '<':
        return take_bracketed(line, at);
    case '\\':
        return take_backslash(line, at);
    case ':':
        return line->has_tokens ? NULL : take_emoji(line, at);
    case '#':
        return line->has_tokens ? take_channel(line, at) : NULL;
    case '@':
        return take_mention(line, at, 1);
    case 'h':
    case 'H':
    case 'w':
    case 'W':
        return begins_address(line, at) ? take_address(line, at) : NULL;
    default:
        if (*at == JOINER[0] && strncmp(at, JOINER, 3) == 0) {
            return at + 3;
        }
        return *at == "＠"[0] && strncmp(at, "＠", 3) == 0 ? take_mention(line, at, 3) : NULL;
    }
}

/* Returns how many bytes are text, given that the first is: up to a case of take_sign(). */
static size_t text_size(const struct line *line, const char *at)
{
    static const bool is_sign[256] = {['*'] = true, ['_'] = true, ['~'] = true,  ['`'] = true,
                                      ['['] = true, ['<'] = true, ['\\'] = true, [':'] = true,
                                      ['#'] = true, ['@'] = true, [0xe2] = true, [0xef] = true};
    const char *end = line->budget->signs_left > 0 ? at + 1 : line->end;
    while (end < line->end && !is_sign[(uint8_t)*end] && !markup_may_begin_address(end)) {
        end++;
    }
    return (size_t)(end - at);
}

/* `line` has all but the text. */
static void append_text(struct bytes text, struct line line)
{
    struct buf *out = line.out;
    SCOPED(buf) source = {};
    buf_append(&source, text.data, text.size);
    line.text = buf_text(&source);
    line.end = line.text + strlen(line.text);
    line.first = line.text + strspn(line.text, " \t");
    line.number_end = line.first + strspn(line.first, "0123456789");
    size_t size = out->size;
    for (const char *at = line.text; *at != '\0';) {
        const char *next = line.budget->signs_left > 0 ? take_sign(&line, at) : NULL;
        line.budget->signs_left -= next != NULL;
        at = next != NULL ? next : copy(&line, at, text_size(&line, at));
    }
    out->failed |= buf_failed(&source) || buf_failed(&line.runs);
    if (!buf_failed(out) && line.runs.size > 0) {
        erase_pairs((void *)line.runs.data, line.runs.size / sizeof(struct run), &line);
        for (size_t i = size; i < out->size; i++) {
            out->data[size] = out->data[i];
            size += out->data[i] != ERASED;
        }
        buf_cut(out, size);
    }
    buf_finish(&line.runs);
}

void plain_append_inline(struct bytes text, const struct plain_options *options, struct buf *out)
{
    struct budget budget = {SIGNS_MAX, LINK_SCAN_BYTES_MAX};
    append_text(
        text, (struct line){.budget = &budget, .options = options, .out = out, .is_excerpt = true});
}

void plain_append_inline_tokens(struct bytes text, const struct plain_options *options,
                                struct buf *out)
{
    struct budget budget = {SIGNS_MAX, LINK_SCAN_BYTES_MAX};
    append_text(
        text, (struct line){.budget = &budget, .options = options, .out = out, .has_tokens = true});
}
