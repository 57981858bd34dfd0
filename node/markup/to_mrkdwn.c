/* The web UI's markup as Slack's ("mrkdwn"). plain.c reads the text, and this writes its tokens.
 *
 * A plain sign may be markup to Slack. Programs compare and split texts, so invisible characters
 * must be rare. A line is therefore written with and without them, and both are read back: it gets
 * them only if they make a difference.
 *
 * Programs often send back what they have read, so mrkdwn.c undoes this conversion. The meaning
 * returns, but not always the spelling: "*italics*" comes back as "_italics_". slack_text_test.c
 * and slack_text_fuzz.c check both directions. */
#include "markup/markup_internal.h"
#include "markup/plain.h"

#include <ctype.h>

#define FENCE "```"
#define MARKS "*_~" /* by enum plain_emphasis */

struct line {
    const char *begin; /* of its tokens */
    const char *end;
    bool keeps_emoji;
    bool has_guards;
    bool could_guard; /* it has a sign that has_guards would change */
    unsigned depth[PLAIN_EMPHASIS_COUNT];
    struct buf *out;
};

static void append_escaped(const char *at, const char *end, struct buf *out)
{
    const char *begin = at;
    for (; at < end; at++) {
        if (*at == '&' || *at == '<' || *at == '>') {
            buf_append(out, begin, (size_t)(at - begin));
            buf_append_text(out, *at == '&' ? "&amp;" : *at == '<' ? "&lt;" : "&gt;");
            begin = at + 1;
        }
    }
    buf_append(out, begin, (size_t)(at - begin));
}

void mrkdwn_escape(struct bytes text, struct buf *out)
{
    append_escaped(text.data, (const char *)text.data + text.size, out);
}

static const char *find_token(const char *at, const char *end, enum plain_token token)
{
    const char *found = memchr(at, (int)token, (size_t)(end - at));
    return found != NULL ? found : end;
}

/* Slack has code in one backtick, which cannot hold another, and in three. */
static void write_code(const char *at, const char *end, struct buf *out)
{
    const size_t count = strspn(at, "`");
    at += count;
    while (end > at && end[-1] == '`') {
        end--;
    }
    const char *marks = count >= 3 || at + strcspn(at, "`") < end ? FENCE : "`";
    buf_append_text(out, marks);
    while (at < end) {
        const char *tick = memchr(at, '`', (size_t)(end - at));
        const char *next = tick != NULL ? tick + 1 : end;
        append_escaped(at, next, out);
        buf_append_text(out, strncmp(next - 1, FENCE, 3) == 0 ? MARKUP_JOINER : "");
        at = next;
    }
    buf_append_text(out, marks);
}

static void write_link(const char *at, const char *end, struct buf *out)
{
    const char *label = find_token(at, end, PLAIN_LABEL);
    if (!markup_is_web_address((struct bytes){at, (size_t)(label - at)})) {
        append_escaped(at, label, out); /* "www." */
        return;
    }
    buf_append_byte(out, '<');
    for (; at < label; at++) {
        if (*at == '|') {
            buf_append_text(out, "%7C");
        } else {
            append_escaped(at, at + 1, out);
        }
    }
    if (label < end) {
        buf_append_byte(out, '|');
        append_escaped(label + 1, end, out);
    }
    buf_append_byte(out, '>');
}

/* A star between these may be read as a part of code: see are_stars_of_code(). */
static bool is_like_code(char before, char after)
{
    return strchr(".)]", before) != NULL || strchr("),]", after) != NULL ||
           (strchr("\"'", before) != NULL && after == before);
}

/* Slack's marks do not count inside a word, and do not nest with their like. */
static void write_emphasis(struct line *line, const char *at)
{
    const bool opens = (uint8_t)*at < PLAIN_CLOSES;
    const unsigned kind = (uint8_t)*at - (unsigned)(opens ? PLAIN_OPENS : PLAIN_CLOSES);
    if (opens ? line->depth[kind]++ > 0 : --line->depth[kind] > 0) {
        return;
    }
    const char *text = buf_text(line->out);
    const char *end = text + (buf_failed(line->out) ? 0 : line->out->size);
    const bool is_touched =
        opens ? end > text && (isalnum((uint8_t)end[-1]) || end[-1] == '/' || end[-1] == '\\' ||
                               end[-1] == MARKS[kind] ||
                               (kind == PLAIN_ITALICS && markup_is_letter_before(text, end)))
              : isalnum((uint8_t)at[1]) || (kind == PLAIN_ITALICS && (uint8_t)at[1] < PLAIN_OPENS &&
                                            markup_is_letter_at(at + 1));
    const bool is_unclear =
        kind == PLAIN_BOLD &&
        is_like_code(*(end > text ? end - 1 : " "), at[1 + ((uint8_t)at[1] == PLAIN_ESCAPE)]);
    buf_append_text(line->out, (is_touched || is_unclear) && opens ? MARKUP_JOINER : "");
    buf_append_byte(line->out, (uint8_t)MARKS[kind]);
    buf_append_text(line->out, is_touched && !opens ? MARKUP_JOINER : "");
}

static bool may_be_markup(const struct line *line, const char *at, bool was_escaped)
{
    const char *mark = *at != '\0' ? strchr(MARKS, *at) : NULL;
    if (mark == NULL) {
        return *at == '`' || (was_escaped && *at != '[' && *at != '(');
    }
    const bool is_alone = (at == line->begin || at[-1] == ' ') && at[1] == ' ';
    const bool is_in_word =
        *at == '_' && at > line->begin && isalnum((uint8_t)at[-1]) && isalnum((uint8_t)at[1]);
    return !is_in_word && (!is_alone || line->depth[mark - MARKS] > 0);
}

static void write_sign(struct line *line, const char *at, bool was_escaped)
{
    const bool is_open = may_be_markup(line, at, was_escaped);
    const bool is_guarded = is_open && line->has_guards;
    line->could_guard |= is_open;
    buf_append_text(line->out, is_guarded ? MARKUP_JOINER : "");
    append_escaped(at, at + 1, line->out);
    buf_append_text(line->out, is_guarded && strchr(MARKS, *at) != NULL ? MARKUP_JOINER : "");
}

/* Neither a token nor a sign that write_sign() may change. */
static bool is_ordinary(char byte)
{
    static const bool is_sign[256] = {['*'] = true, ['_'] = true, ['~'] = true, ['`'] = true,
                                      ['&'] = true, ['<'] = true, ['>'] = true};
    return (uint8_t)byte < PLAIN_OPENS && !is_sign[(uint8_t)byte];
}

static void write_tokens(struct line *line)
{
    const char *at = line->begin;
    if (strspn(at, ">") == 3) { /* to Slack, that quotes the rest of the text */
        buf_append_text(line->out, "&gt; ");
        at++;
    }
    for (; at < line->end; at++) {
        const uint8_t token = (uint8_t)*at;
        if (token == PLAIN_CODE || token == PLAIN_LINK || token == PLAIN_FREE) {
            const char *begin = at + 1;
            at = find_token(begin, line->end, token);
            if (token == PLAIN_FREE) {
                buf_printf(line->out, "<%.*s>", (int)(at - begin), begin);
            } else {
                (token == PLAIN_CODE ? write_code : write_link)(begin, at, line->out);
            }
        } else if (token == PLAIN_ESCAPE) {
            write_sign(line, ++at, true);
        } else if (token >= PLAIN_OPENS && token < PLAIN_ESCAPE) {
            write_emphasis(line, at);
        } else if (is_ordinary(*at)) {
            const char *begin = at;
            while (at + 1 < line->end && is_ordinary(at[1])) {
                at++;
            }
            const struct bytes words = {begin, (size_t)(at + 1 - begin)};
            if (line->keeps_emoji) {
                buf_append(line->out, words.data, words.size);
            } else {
                markup_append_with_codes(words, line->out);
            }
        } else {
            write_sign(line, at, false);
        }
    }
}

static bool read_alike(struct buf *a, struct buf *b)
{
    SCOPED(buf) read_a = {}, read_b = {};
    mrkdwn_write_text(buf_text(a), &read_a);
    mrkdwn_write_text(buf_text(b), &read_b);
    if (!bytes_equal(buf_bytes(&read_a), buf_bytes(&read_b))) { /* equal drafts end up equal */
        markup_finish(0, &read_a);
        markup_finish(0, &read_b);
    }
    return bytes_equal(buf_bytes(&read_a), buf_bytes(&read_b));
}

/* A fence may be closed by one in a later line. */
static bool has_more_fences(struct buf *bare, struct buf *guarded)
{
    return strstr(buf_text(bare), FENCE) != NULL &&
           strstr(buf_text(guarded), MARKUP_JOINER "`" MARKUP_JOINER "`" MARKUP_JOINER "`") != NULL;
}

static void write_line(const char *begin, const char *end, bool keeps_emoji, struct buf *out)
{
    SCOPED(buf) bare = {};
    SCOPED(buf) guarded = {};
    struct line line = {.begin = begin, .end = end, .keeps_emoji = keeps_emoji, .out = &bare};
    write_tokens(&line);
    const struct buf *chosen = &bare;
    if (line.could_guard) {
        write_tokens(&(struct line){.begin = begin,
                                    .end = end,
                                    .keeps_emoji = keeps_emoji,
                                    .has_guards = true,
                                    .out = &guarded});
        chosen =
            has_more_fences(&bare, &guarded) || !read_alike(&bare, &guarded) ? &guarded : &bare;
    }
    buf_append(out, chosen->data, chosen->size);
    out->failed |= buf_failed(&bare) || buf_failed(&guarded);
}

/* Code may have several lines. */
static const char *find_line_end(const char *at, const char *end)
{
    for (bool is_code = false; at < end && (is_code || *at != '\n'); at++) {
        is_code ^= (uint8_t)*at == PLAIN_CODE;
    }
    return at;
}

static bool append_reference(const struct mrkdwn_references *references, char sign,
                             struct bytes name, struct buf *out)
{
    const size_t start = out->size;
    buf_append_byte(out, PLAIN_FREE);
    const bool is_found = references->append(references->context, sign, name, out);
    buf_append_byte(out, PLAIN_FREE);
    if (!is_found) {
        buf_cut(out, start);
    }
    return is_found;
}

static bool append_mention(void *context, struct bytes id, struct buf *out)
{
    return append_reference(context, '@', id, out);
}

static bool append_channel(void *context, struct bytes id, struct buf *out)
{
    return append_reference(context, '#', id, out);
}

void mrkdwn_from_markup(struct bytes text, const struct mrkdwn_references *references,
                        struct buf *out)
{
    struct mrkdwn_references context = *references;
    const struct plain_options options = {
        .append_mention = append_mention, .append_channel = append_channel, .context = &context};
    SCOPED(buf) tokens = {};
    out->failed |= !bytes_is_utf8(text); /* its other bytes would be tokens */
    plain_append_tokens(text, &options, &tokens);
    const char *at = buf_text(&tokens);
    out->failed |= buf_failed(&tokens);
    for (const char *last = buf_failed(out) ? at : at + tokens.size; at < last;) {
        const char *end = find_line_end(at, last);
        write_line(at, end, references->keeps_emoji, out);
        buf_append_text(out, end < last ? "\n" : "");
        at = end < last ? end + 1 : last;
    }
}
