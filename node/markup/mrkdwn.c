/* Slack's markup ("mrkdwn") as the web UI's. A search for the end of a mark stops at the next mark
 * of its kind, so the time is linear in the length of the text. */
#include "markup/markup_internal.h"

#include "base/text.h"
#include "base/text_file.h"

#include <ctype.h>
#include <string.h>

#define FENCE "```"
#define FENCE_BYTES 3
#define LANGUAGE_BYTES_MAX 30
#define TONE_PREFIX "::skin-tone-"
#define JOINER_BYTES (sizeof(MARKUP_JOINER) - 1)

/* The part of a text that is being read. */
struct span {
    const char *begin;
    const char *end;
    const struct markup_dialect *dialect;
    bool is_code;
    bool is_verbatim;  /* what Slack takes for text is not escaped */
    bool is_inner;     /* in emphasis, or in a quotation of several lines */
    bool keeps_blocks; /* the signs that begin a line of a list, a heading or a table stay markup */
};

static struct bytes bytes_of(const char *begin, const char *end)
{
    return (struct bytes){begin, (size_t)(end - begin)};
}

static bool begins_with(const char *at, const char *end, const char *prefix)
{
    return at < end && *at == *prefix && bytes_has_prefix(bytes_of(at, end), bytes_of_text(prefix));
}

/* Returns the first of `signs`, or `end`. */
static const char *find(const char *at, const char *end, const char *signs)
{
    uint64_t set[4] = {0};
    for (; *signs != '\0'; signs++) {
        set[(uint8_t)*signs / 64] |= UINT64_C(1) << ((uint8_t)*signs % 64);
    }
    while (at < end && ((set[(uint8_t)*at / 64] >> ((uint8_t)*at % 64)) & 1) == 0) {
        at++;
    }
    return at;
}

void mrkdwn_unescape(struct bytes text, struct buf *out)
{
    static const struct {
        const char *escape;
        char sign;
    } escapes[] = {{"&amp;", '&'}, {"&lt;", '<'}, {"&gt;", '>'}, {"&", '&'}};
    const char *at = text.data;
    const char *end = at + text.size;
    while (at < end) {
        const char *next = find(at, end, "&");
        buf_append(out, at, (size_t)(next - at));
        at = next;
        for (size_t i = 0; at < end && i < sizeof(escapes) / sizeof(escapes[0]); i++) {
            if (begins_with(at, end, escapes[i].escape)) {
                buf_append_byte(out, (uint8_t)escapes[i].sign);
                at += strlen(escapes[i].escape);
                break;
            }
        }
    }
}

static void append_plain(struct span span, struct bytes text, struct buf *out)
{
    const size_t start = out->size;
    mrkdwn_unescape(text, out);
    if (!span.is_code && !span.is_verbatim) {
        markup_escape(start, MARKUP_PLAIN, out);
    }
}

static struct span part_of(struct span span, const char *begin, const char *end)
{
    span.begin = begin;
    span.end = end;
    span.is_inner = true;
    return span;
}

static bool is_from_hook(const struct markup_dialect *dialect)
{
    return dialect == NULL || dialect->is_from_hook;
}

static bool is_from_app(const struct markup_dialect *dialect)
{
    return dialect != NULL && dialect->is_from_app;
}

static bool is_one_of(const char *at, const char *end, const char *signs)
{
    return at < end && *at != '\0' && strchr(signs, *at) != NULL;
}

static const char *skip(const char *at, const char *end, const char *signs)
{
    while (is_one_of(at, end, signs)) {
        at++;
    }
    return at;
}

/* ---- the word joiners of mrkdwn_from_markup() ---- */

static bool is_joiner(struct span span, const char *at)
{
    return is_from_app(span.dialect) && begins_with(at, span.end, MARKUP_JOINER);
}

/* Returns the sign that the joiner at `at` keeps from being markup, and the end of both. */
static struct bytes find_guarded(struct span span, const char *at, const char **end)
{
    const char *sign = at + JOINER_BYTES;
    const bool is_mark = is_one_of(sign, span.end, "*_~") && is_joiner(span, sign + 1);
    const size_t size = is_mark || is_one_of(sign, span.end, "`:#@-+.)|") ? 1
                        : begins_with(sign, span.end, "&gt;")             ? strlen("&gt;")
                        : begins_with(sign, span.end, "＠")               ? strlen("＠")
                                                                          : 0;
    *end = sign + size + (is_mark ? JOINER_BYTES : 0);
    return (struct bytes){sign, size};
}

/* One that guards nothing may keep emphasis apart from a word. */
static const char *take_joiner(struct span span, const char *at, struct buf *out)
{
    const char *end = NULL;
    const struct bytes sign = find_guarded(span, at, &end);
    const size_t start = out->size;
    mrkdwn_unescape(sign, out);
    markup_escape(start, MARKUP_LITERAL, out);
    if (sign.size == 0 && !is_one_of(end, span.end, "*_~") &&
        !(at > span.begin && is_one_of(at - 1, at, "*_~"))) {
        buf_append_text(out, MARKUP_JOINER);
    }
    return end;
}

/* ---- <target|label> ---- */

/* Code has no links, and shows what was typed there: the label. */
static void append_link(struct span span, const char *scheme, struct bytes target,
                        struct bytes label, struct buf *out)
{
    if (span.is_code) {
        mrkdwn_unescape(label.size > 0 ? label : target, out);
        return;
    }
    SCOPED(buf) url = {};
    size_t start = out->size;
    buf_append_text(&url, scheme);
    mrkdwn_unescape(target, &url);
    if (!bytes_equal(target, label)) {
        append_plain(span, label, out);
    }
    markup_link(start, buf_bytes(&url), "", out);
    out->failed |= buf_failed(&url);
}

/* As in <www.example.org> and <example.org/menu|the menu>, but not <notes.txt> or <1.5|2>.
 * SCHEMELESS in web/blocks/texts.js is the same rule. */
static bool is_schemeless_link(const char *at, const char *end, bool has_label)
{
    const char *host_end = at;
    while (host_end < end &&
           (isalnum((unsigned char)*host_end) || is_one_of(host_end, end, ".-"))) {
        host_end++;
    }
    const char *suffix = host_end;
    while (suffix > at && isalpha((unsigned char)suffix[-1])) {
        suffix--;
    }
    const bool is_host = suffix - at >= 2 && suffix[-1] == '.' && host_end - suffix >= 2;
    const bool is_whole = host_end == end || is_one_of(host_end, end, ":/?#");
    return is_host && is_whole && find(at, end, " ") == end &&
           (has_label || begins_with(at, end, "www."));
}

void mrkdwn_append_reference(const struct markup_dialect *dialect, char sign, struct bytes id,
                             struct bytes label, struct buf *out)
{
    SCOPED(buf) name = {};
    if (label.size == 0 || *(const char *)label.data != sign) {
        buf_append_byte(&name, (uint8_t)sign);
    }
    mrkdwn_unescape(label.size > 0 ? label : id, &name);
    if (dialect != NULL && dialect->append_reference != NULL) {
        dialect->append_reference(dialect->context, sign, id, buf_bytes(&name), out);
    } else {
        buf_append(out, name.data, name.size);
    }
    out->failed |= buf_failed(&name);
}

const struct markup_dialect *mrkdwn_dialect_of_group(const struct markup_dialect *dialect)
{
    return is_from_app(dialect) ? dialect : NULL;
}

void mrkdwn_append_broadcast(const struct markup_dialect *dialect, bool is_here, struct buf *out)
{
    if (dialect != NULL && dialect->has_broadcast != NULL) {
        *dialect->has_broadcast = true;
        if (dialect->has_loud_broadcast != NULL && !is_here) {
            *dialect->has_loud_broadcast = true;
        }
    }
    buf_append_text(out, is_here ? "@here" : "@channel");
}

/* Each take_ function returns the end of what it has converted; NULL: the sign is only text. */
static const char *take_reference(struct span span, const char *at, struct buf *out)
{
    const char *end = span.end;
    const char *close = find(at + 1, end, "<>\n");
    if (close == end || *close != '>') {
        return NULL;
    }
    const char *bar = find(++at, close, "|");
    struct bytes target = text_trim(bytes_of(at, bar));
    struct bytes label = text_trim(bytes_of(bar < close ? bar + 1 : close, close));
    const char *colon = find(at, bar, ": ");
    const size_t start = out->size;
    if (bytes_equal(target, bytes_of_text("!here"))) {
        mrkdwn_append_broadcast(span.dialect, true, out);
    } else if (bytes_equal(target, bytes_of_text("!channel")) ||
               bytes_equal(target, bytes_of_text("!everyone"))) {
        mrkdwn_append_broadcast(span.dialect, false, out);
        if (is_from_app(span.dialect) && bytes_equal(target, bytes_of_text("!everyone"))) {
            buf_cut(out, start);
            buf_append_text(out, "@everyone");
        }
    } else if (begins_with(at, bar, "!subteam^")) {
        mrkdwn_append_reference(mrkdwn_dialect_of_group(span.dialect), '@',
                                bytes_of(at + strlen("!subteam^"), bar), label, out);
    } else if (label.size > 0 && (*at == '!' || begins_with(at, bar, "tel:"))) { /* "!date" */
        append_plain(span, label, out);
    } else if (*at == '@' || *at == '#') {
        mrkdwn_append_reference(span.dialect, *at, text_trim(bytes_of(at + 1, bar)), label, out);
    } else if (begins_with(at, bar, "mailto:")) {
        append_link(span, "", text_trim(bytes_of(colon + 1, bar)), label, out);
    } else if (colon > at && begins_with(colon, bar, "://")) {
        append_link(span, "", target, label, out);
    } else if (!span.is_code && is_schemeless_link(at, bar, label.size > 0)) {
        append_link(span, "https://", target, label, out);
    } else {
        return NULL;
    }
    if (!span.is_code && (*at == '@' || *at == '#' || *at == '!') &&
        !begins_with(at, bar, "!date")) {
        markup_wrap(start, DRAFT_SEAM, DRAFT_SEAM, out);
    }
    return close + 1;
}

/* ---- code ---- */

static void append_span(struct span span, bool has_marks, struct buf *out);

static void append_code(struct span span, const char *begin, const char *end, struct buf *out)
{
    span = part_of(span, begin, end);
    span.is_code = true;
    if (is_from_hook(span.dialect)) {
        mrkdwn_unescape(bytes_of(begin, end), out);
    } else {
        append_span(span, false, out);
    }
}

static const char *skip_language(const char *at, const char *end)
{
    const char *next = at;
    while (next < end && next - at < LANGUAGE_BYTES_MAX && isalnum((unsigned char)*next)) {
        next++;
    }
    return next + 1 < end && *next == '\n' ? next : at;
}

/* Slack knows no languages, so any other first word is a part of the code. */
static bool is_common_language(struct bytes name)
{
    static const char *const names[] = {"bash", "c",      "cpp",        "css",  "diff", "go",
                                        "html", "java",   "javascript", "js",   "json", "php",
                                        "py",   "python", "ruby",       "rust", "sh",   "shell",
                                        "sql",  "ts",     "typescript", "xml",  "yaml"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (bytes_equal(name, bytes_of_text(names[i]))) {
            return true;
        }
    }
    return false;
}

/* Slack's fences may stand anywhere in a line, and the web UI's need lines of their own. */
static const char *take_code_block(struct span span, const char *at, struct buf *out)
{
    const char *end = span.end;
    at += FENCE_BYTES;
    const char *close = memmem(at, (size_t)(end - at), FENCE, FENCE_BYTES);
    if (close == NULL) {
        return NULL;
    }
    if (span.keeps_blocks && at < close && *at != '`' && find(at, close, "\n") == close &&
        !is_one_of(close + FENCE_BYTES, end, "`")) {
        append_code(span, at - FENCE_BYTES, close + FENCE_BYTES, out);
        return close + FENCE_BYTES;
    }
    const char *code = skip_language(at, close);
    code = is_from_hook(span.dialect) || is_common_language(bytes_of(at, code)) ? code : at;
    markup_end_line(out);
    buf_printf(out, FENCE "%.*s\n", (int)(code - at), at);
    append_code(span, *code == '\n' ? code + 1 : code, close, out);
    markup_end_line(out);
    buf_append_text(out, FENCE "\n");
    close += FENCE_BYTES;
    return close < end && (*close == '\n' || *close == ' ') ? close + 1 : close;
}

static const char *take_code(struct span span, const char *at, struct buf *out)
{
    const char *end = span.end;
    if (begins_with(at, end, FENCE)) {
        return take_code_block(span, at, out);
    }
    const char *close = find(at + 1, end, "`\n");
    if (close == end || *close != '`' || (close == at + 1 && !span.is_verbatim)) {
        return NULL;
    }
    const size_t start = out->size;
    if (span.is_verbatim) {
        append_code(span, at, close + 1, out);
    } else {
        append_code(span, at + 1, close, out);
        markup_code_apart(start, out);
    }
    return close + 1;
}

/* ---- emphasis ---- */

/* Returns the last colon of a short code at `at`; otherwise the next byte. */
static const char *skip_short_code(struct span span, const char *at)
{
    const char *last = markup_find_short_code_end(span.begin, at, span.end);
    return last != NULL ? last : at + 1;
}

/* Returns the next mark that is outside links, code and words, or where the line's text ends. */
static const char *find_mark(struct span span, const char *at, char mark)
{
    const char signs[] = {mark, '<', '`', ':', '\n', MARKUP_JOINER[0], '\0'};
    while ((at = find(at, span.end, signs)) < span.end) {
        if (*at == '\n' || begins_with(at, span.end, FENCE)) {
            break;
        }
        if (is_joiner(span, at)) {
            (void)find_guarded(span, at, &at);
            continue;
        }
        if (*at == MARKUP_JOINER[0] || *at == ':') {
            at = skip_short_code(span, at);
            continue;
        }
        if (*at != mark) {
            const char *close = find(at + 1, span.end, *at == '<' ? "<>\n" : "`\n");
            at = close < span.end && *close == (*at == '<' ? '>' : '`') ? close : at;
        } else if (mark != '_' || !markup_is_letter_before(span.begin, at) ||
                   !markup_is_letter_at(at + 1)) {
            break;
        }
        at++;
    }
    return at;
}

/* As in count(*) or sum(*), "*" or "*", .*a.* and [a-z]*[0-9]*. These are no emphasis in the web
 * UI, and a program that parses them must get them without joiners. */
static bool are_stars_of_code(struct span span, const char *open, const char *close)
{
    const char *before = open > span.begin ? open - 1 : " ";
    if (!is_from_app(span.dialect) || *open != '*' ||
        (open - span.begin >= (ptrdiff_t)JOINER_BYTES && is_joiner(span, open - JOINER_BYTES))) {
        return false;
    }
    return strchr("),]", open[1]) != NULL ||
           (strchr("\"'", *before) != NULL && open[1] == *before) ||
           (strchr(".)]", *before) != NULL && strchr(".)]", close[-1]) != NULL);
}

/* *bold*, ~struck~ and _italics_. The inner text has no such mark, so the recursion ends at the
 * third level. `searched` has, for each mark, where the last search for it has ended. */
static const char *take_emphasis(struct span span, const char *at, const char *searched[3],
                                 struct buf *out)
{
    const char mark = *at;
    const unsigned char before = at > span.begin ? (unsigned char)at[-1] : ' ';
    if (isalnum(before) || before == '/' || before == '\\' || before == (unsigned char)mark ||
        (mark == '_' && markup_is_letter_before(span.begin, at))) {
        return NULL;
    }
    const char **last = &searched[mark == '*' ? 0 : mark == '~' ? 1 : 2];
    if (at < *last) {
        return NULL;
    }
    const char *close = *last = find_mark(span, at + 1, mark);
    if (close == span.end || *close != mark || close == at + 1 || at[1] == ' ' ||
        close[-1] == ' ' || are_stars_of_code(span, at, close) ||
        (close + 1 < span.end && (isalnum((unsigned char)close[1]) || close[1] == mark))) {
        return NULL;
    }
    const char *marks = mark == '*' ? "**" : mark == '~' ? "~~" : "_";
    buf_append_text(out, DRAFT_OPEN);
    buf_append_text(out, marks);
    append_span(part_of(span, at + 1, close), true, out);
    buf_append_text(out, DRAFT_CLOSE);
    buf_append_text(out, marks);
    return close + 1;
}

/* ---- the text ---- */

static const char *skip_quote_sign(const char *at, const char *end)
{
    return at + (begins_with(at, end, "&gt;") ? strlen("&gt;") : begins_with(at, end, ">"));
}

/* At the start of a line. Three signs quote the rest of the text. */
static const char *take_quote(struct span span, const char *at, struct buf *out)
{
    const char *first = skip_quote_sign(at, span.end);
    const char *second = skip_quote_sign(first, span.end);
    const char *third = skip_quote_sign(second, span.end);
    if (first == at || span.is_inner) {
        return at;
    }
    if (third == second || skip_quote_sign(third, span.end) > third) {
        buf_append_byte(out, '>');
        return first;
    }
    const size_t start = out->size;
    append_span(part_of(span, third + begins_with(third, span.end, " "), span.end), true, out);
    markup_quote(start, out);
    return span.end;
}

/* After take_quote(): further quotations, and the signs of a list item, a heading or a table. */
static const char *take_block_signs(struct span span, const char *at, struct buf *out)
{
    const char *end = span.end;
    const char *sign = skip(at, end, " \t");
    while (skip_quote_sign(sign, end) > sign) {
        sign = skip(skip_quote_sign(sign, end), end, " \t");
    }
    const char *digits = skip(sign, end, "0123456789");
    const char *rule = skip(sign, end, "|-: \t");
    const char *next = digits > sign                 ? digits + is_one_of(digits, end, ".)")
                       : is_one_of(sign, end, "-+*") ? sign + 1
                                                     : skip(sign, end, "#");
    if ((rule == end || *rule == '\n') && find(sign, rule, "|") < rule) {
        sign = rule;
    } else if (next > digits && is_one_of(next, end, " ")) {
        sign = next + 1;
    }
    mrkdwn_unescape(bytes_of(at, sign), out);
    return sign;
}

static bool is_of_identifier(char byte)
{
    return isalnum((uint8_t)byte) || byte == '/' || byte == '\\';
}

/* Skips the known codes that follow each other from `at` on, in either direction. */
static const char *skip_codes(const char *at, const char *limit, ptrdiff_t step)
{
    enum { CODES_MAX = 8, NAME_BYTES_MAX = 64 };
    for (size_t i = 0; i < CODES_MAX && at != limit && *at == ':'; i++) {
        const char *other = at + step;
        while (other != limit && *other != ':' && (other - at) * step < NAME_BYTES_MAX) {
            other += step;
        }
        if (other == limit || *other != ':' ||
            !markup_is_standard_emoji(step > 0 ? bytes_of(at + 1, other)
                                               : bytes_of(other + 1, at))) {
            break;
        }
        at = other + step;
    }
    return at;
}

/* Faces, hands, hearts and cheers. Unlike those of things, their names are rare in identifiers. */
static bool is_gesture(struct bytes emoji)
{
    static const uint32_t ranges[][2] = {{0x2705, 0x2705},   {0x2764, 0x2764},   {0x1f389, 0x1f38a},
                                         {0x1f446, 0x1f450}, {0x1f493, 0x1f49f}, {0x1f600, 0x1f64f},
                                         {0x1f910, 0x1f92f}, {0x1f970, 0x1f97a}};
    const uint32_t point = text_code_point((struct bytes){emoji.data, bytes_utf8_character(emoji)});
    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]); i++) {
        if (point >= ranges[i][0] && point <= ranges[i][1]) {
            return true;
        }
    }
    return false;
}

/* An app reads "thanks🎉" as "thanks:tada:", which the web UI would show as text. That must not
 * affect "std::thread::id", "a:key:b" or "main.c:100:". */
static struct bytes find_attached_emoji(struct span span, const char *at, const char *close)
{
    const bool may_be_code = close < span.end && close - at > 2 && !isdigit((uint8_t)at[1]);
    if (!may_be_code || span.dialect == NULL || !span.dialect->is_from_app) {
        return (struct bytes){0};
    }
    const struct bytes emoji = markup_find_emoji(bytes_of(at + 1, close));
    if (emoji.size == 0) {
        return emoji;
    }
    const char *before = at > span.begin ? skip_codes(at - 1, span.begin, -1) : " ";
    const char *after = skip_codes(close + 1, span.end, 1);
    after = after < span.end ? after : " ";
    const bool is_attached = (at > span.begin && markup_is_letter_before(span.begin, before + 1)) ||
                             markup_is_letter_at(after);
    const bool is_inside =
        *before == ':' || *after == ':' ||
        (is_of_identifier(*before) && is_of_identifier(*after) && !is_gesture(emoji));
    return is_attached && !is_inside ? emoji : (struct bytes){0};
}

/* Returns the emoji of a code that the web UI would misread, such as ":wave::skin-tone-2:". */
static struct bytes find_misread_emoji(struct span span, const char *at, const char **end)
{
    const char *tone = find(at + 1, span.end, ":");
    if (!begins_with(tone, span.end, TONE_PREFIX)) {
        *end = tone + 1;
        return find_attached_emoji(span, at, tone);
    }
    const char *close = find(tone + strlen(TONE_PREFIX), span.end, ":");
    *end = close + 1;
    return close < span.end ? markup_find_emoji(bytes_of(at + 1, close)) : (struct bytes){0};
}

static const char *take_misread_emoji(struct span span, const char *at, struct buf *out)
{
    const char *end = NULL;
    const struct bytes emoji = find_misread_emoji(span, at, &end);
    buf_append(out, emoji.data, emoji.size);
    return end;
}

/* Returns the next sign that may be markup. Those in a bare address or a short code are not. */
static const char *find_sign(struct span span, const char *at)
{
    const char *end;
    while ((at = find(at, span.end, "<`*~_\n:\xe2")) < span.end &&
           (*at == ':' ? find_misread_emoji(span, at, &end).size == 0
                       : *at == MARKUP_JOINER[0] && !is_joiner(span, at))) {
        at = begins_with(at, span.end, "://") ? find(at, span.end, " \t\n<`")
                                              : skip_short_code(span, at);
    }
    return at;
}

static void append_span(struct span span, bool has_marks, struct buf *out)
{
    const char *searched[] = {span.begin, span.begin, span.begin};
    for (const char *at = span.begin; at < span.end;) {
        if (has_marks && (at == span.begin || at[-1] == '\n')) {
            at = take_quote(span, at, out);
            at = span.keeps_blocks && !span.is_inner ? take_block_signs(span, at, out) : at;
        }
        const char *sign = has_marks ? find_sign(span, at) : find(at, span.end, "<");
        append_plain(span, bytes_of(at, sign), out);
        if (sign == span.end) {
            break;
        }
        at = *sign == '<'                ? take_reference(span, sign, out)
             : *sign == '`'              ? take_code(span, sign, out)
             : *sign == ':'              ? take_misread_emoji(span, sign, out)
             : *sign == '\n'             ? NULL
             : *sign == MARKUP_JOINER[0] ? take_joiner(span, sign, out)
                                         : take_emphasis(span, sign, searched, out);
        if (at == NULL) {
            at = sign + 1;
            append_plain(span, bytes_of(sign, at), out);
        }
    }
}

static size_t count_lines_with(const char *text, const char *prefix)
{
    size_t count = 0;
    for (const char *at = text; at != NULL; at = strchr(at, '\n')) {
        at += strspn(at, "\n ");
        count += strncmp(at, prefix, strlen(prefix)) == 0;
    }
    return count;
}

/* True if the text has something that means nothing to Slack, and is hardly there by chance. */
static bool shows_markdown(const char *text)
{
    static const char *const signs[] = {"**",  "~~",   "](http", "``",   "|--", "| --",
                                        "|:-", "| :-", " \\*",   " \\_", "\\@"};
    for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++) {
        const char *found = strstr(text, signs[i]);
        if (found != NULL && !(found[0] == '`' && found[2] == '`')) {
            return true;
        }
    }
    return count_lines_with(text, "##") > 0 || count_lines_with(text, "\\") > 0 ||
           count_lines_with(text, "- ") > 1 || count_lines_with(text, "* ") > 1 ||
           (count_lines_with(text, "1. ") > 0 && count_lines_with(text, "2. ") > 0);
}

void mrkdwn_write(const struct slack_writer *writer, const json_t *value, bool has_marks)
{
    const struct markup_dialect *dialect = writer->dialect;
    if (dialect != NULL && dialect->is_markdown) {
        markup_data(value, writer->out);
        return;
    }
    SCOPED(buf) source = {};
    markup_data(value, &source);
    if (source.size > 0 && !buf_failed(&source)) {
        const char *text = buf_text(&source);
        struct span span = {.begin = text, .end = text + source.size, .dialect = dialect};
        span.is_verbatim =
            has_marks && is_from_hook(dialect) && !writer->is_in_block && shows_markdown(text);
        span.keeps_blocks = is_from_app(dialect) && !writer->is_in_block;
        append_span(span, has_marks, writer->out);
    }
    writer->out->failed |= buf_failed(&source);
}

void mrkdwn_write_markdown(const struct slack_writer *writer, const json_t *value)
{
    if (!is_from_app(writer->dialect)) {
        markup_value(value, writer->out);
        return;
    }
    SCOPED(buf) source = {};
    markup_value(value, &source);
    const char *text = buf_text(&source);
    const struct span span = {
        .begin = text, .end = text + strlen(text), .dialect = writer->dialect, .is_verbatim = true};
    append_span(span, false, writer->out);
    writer->out->failed |= buf_failed(&source);
}

void mrkdwn_write_text(const char *text, struct buf *out)
{
    static const struct markup_dialect dialect = {.is_from_app = true};
    const struct span span = {
        .begin = text, .end = text + strlen(text), .dialect = &dialect, .keeps_blocks = true};
    append_span(span, true, out);
}

void mrkdwn_append(const json_t *value, bool has_marks, const struct markup_dialect *dialect,
                   struct buf *out)
{
    const size_t start = out->size;
    mrkdwn_write(&(struct slack_writer){.dialect = dialect, .out = out}, value, has_marks);
    markup_finish(start, out);
}
