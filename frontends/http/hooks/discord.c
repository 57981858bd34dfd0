/* The body of Discord's Execute Webhook. */
#include "formats.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DIGITS "0123456789"
#define TIME_DIGITS_MAX 11

static const json_t *member(const json_t *object, const char *name)
{
    return json_object_get(object, name);
}

/* Each take_ function returns the end of what it has converted; NULL: the sign is only text. */

/* "<t:SECONDS:STYLE>". Discord shows it in the reader's time zone, which is not known here. */
static const char *take_time(const char *at, struct buf *out)
{
    const size_t digit_count = strncmp(at, "<t:", 3) == 0 ? strspn(at + 3, DIGITS) : 0;
    if (digit_count == 0 || digit_count > TIME_DIGITS_MAX) {
        return NULL;
    }
    const char *end = at + 3 + digit_count;
    end += end[0] == ':' && end[1] != '\0' && strchr("tTdDfFsSR", end[1]) != NULL ? 2 : 0;
    const time_t seconds = (time_t)strtoll(at + 3, NULL, 10);
    struct tm parts;
    char text[64];
    if (*end != '>' || gmtime_r(&seconds, &parts) == NULL) {
        return NULL;
    }
    buf_append(out, text, strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S UTC", &parts));
    return end + 1;
}

/* A custom emoji, "<:name:ID>" or "<a:name:ID>". */
static const char *take_emoji(const char *at, struct buf *out)
{
    const char *name = at + (at[1] == 'a' ? 2 : 1);
    const char *colon = *name == ':' ? name + 1 + strcspn(name + 1, ":<> \n") : name;
    const char *end = *colon == ':' ? colon + 1 + strspn(colon + 1, DIGITS) : colon;
    if (end <= colon + 1 || *end != '>') {
        return NULL;
    }
    buf_append(out, name, (size_t)(colon + 1 - name));
    return end + 1;
}

/* "||text||", which Discord covers until it is clicked. The web UI cannot cover anything. */
static const char *take_spoiler(const char *at, struct buf *out)
{
    const char *end = at[1] == '|' && at[2] != '\0' ? strstr(at + 3, "||") : NULL;
    if (end == NULL) {
        return NULL;
    }
    buf_append_text(out, "(spoiler)");
    return end + 2;
}

static void append_text(const json_t *value, struct buf *out)
{
    SCOPED(buf) source = {};
    markup_data(value, &source);
    for (const char *at = buf_text(&source), *end; *at != '\0'; at = end) {
        end = *at == '<' ? take_time(at, out) : NULL;
        end = *at == '<' && end == NULL ? take_emoji(at, out) : end;
        end = *at == '|' ? take_spoiler(at, out) : end;
        if (end == NULL) {
            end = *at == '`' ? markup_skip_code(at) : at + 1 + strcspn(at + 1, "<`|");
            buf_append(out, at, (size_t)(end - at));
        }
    }
    out->failed |= buf_failed(&source);
}

static void append_line(const json_t *text, struct buf *out)
{
    append_text(text, out);
    markup_end_line(out);
}

static void append_link(const json_t *label, const json_t *url, struct buf *out)
{
    size_t start = out->size;
    markup_phrase(label, out);
    markup_escape(start, MARKUP_PLAIN, out);
    markup_link_to_value(start, url, "", out);
    markup_end_line(out);
}

static void append_embed(const json_t *embed, struct buf *out)
{
    const json_t *author = member(embed, "author");
    const json_t *fields = member(embed, "fields");
    const json_t *image = member(member(embed, "image"), "url");
    const size_t card = out->size;
    append_link(member(author, "name"), member(author, "url"), out);
    size_t start = out->size;
    append_text(member(embed, "title"), out);
    markup_end_title(start, markup_sign_of(member(embed, "color")), member(embed, "url"), out);
    const bool is_titled = out->size > start;
    const size_t body = out->size;
    append_line(member(embed, "description"), out);
    for (size_t i = 0; i < json_array_size(fields); i++) {
        start = out->size;
        append_text(member(json_array_get(fields, i), "name"), out);
        markup_end_field_name(start, out);
        append_line(member(json_array_get(fields, i), "value"), out);
    }
    markup_sign_card(body, is_titled ? NULL : member(embed, "color"), out);
    if (json_string_length(image) > 0) {
        start = out->size;
        buf_append_text(out, "image");
        markup_link_to_value(start, image, "", out);
        markup_end_line(out);
    }
    append_line(member(member(embed, "footer"), "text"), out);
    markup_end_card(card, out);
}

/* Texts, link buttons and media, in rows, sections and containers. json_parse() limits the depth.
 */
static void append_component(const json_t *component, struct buf *out)
{
    for (size_t i = 0; i < json_array_size(component); i++) {
        append_component(json_array_get(component, i), out);
    }
    if (!json_is_object(component)) {
        return;
    }
    append_line(member(component, "content"), out);
    if (json_is_string(member(component, "url"))) {
        append_link(member(component, "label"), member(component, "url"), out);
    }
    if (member(component, "media") != NULL) {
        append_link(member(component, "description"), member(member(component, "media"), "url"),
                    out);
    }
    append_component(member(component, "components"), out);
    append_component(member(component, "items"), out);
    append_component(member(component, "accessory"), out);
}

static void append_poll(const json_t *poll, struct buf *out)
{
    const json_t *answers = member(poll, "answers");
    size_t start = out->size;
    markup_value(member(member(poll, "question"), "text"), out);
    markup_end_title(start, "", NULL, out);
    for (size_t i = 0; i < json_array_size(answers); i++) {
        start = out->size;
        markup_phrase(member(member(json_array_get(answers, i), "poll_media"), "text"), out);
        markup_wrap(start, "- ", "\n", out);
    }
}

/* Other JSON has `components` too, but not with a number for a type. */
static bool has_components(const json_t *root)
{
    return json_is_integer(member(json_array_get(member(root, "components"), 0), "type"));
}

void discord_append(const json_t *root, struct buf *out)
{
    const json_t *embeds = member(root, "embeds");
    markup_end_line(out);
    size_t start = out->size;
    markup_value(member(root, "thread_name"), out);
    markup_end_title(start, "", NULL, out);
    const size_t body = out->size;
    if (!json_equal(member(root, "content"), member(root, "text"))) {
        append_line(member(root, "content"), out);
    }
    for (size_t i = 0; i < json_array_size(embeds); i++) {
        append_embed(json_array_get(embeds, i), out);
    }
    if (has_components(root)) {
        append_component(member(root, "components"), out);
    }
    append_poll(member(root, "poll"), out);
    if (out->size == body) { /* a log record has a thread_name too */
        buf_cut(out, start);
    }
}

bool discord_allows_mentions(const json_t *root, const char *kind)
{
    const json_t *allowed = member(root, "allowed_mentions");
    const json_t *kinds = member(allowed, "parse");
    bool is_allowed = !json_is_object(allowed) || json_array_size(member(allowed, kind)) > 0;
    for (size_t i = 0; i < json_array_size(kinds); i++) {
        is_allowed |= markup_is(json_array_get(kinds, i), kind);
    }
    return is_allowed;
}

bool discord_mentions_everyone(const json_t *root)
{
    const json_t *content = member(root, "content");
    return discord_allows_mentions(root, "everyone") &&
           (markup_has_word(content, "@everyone") || markup_has_word(content, "@here"));
}
